/**
 * Runs the generated scripts of units in a real shell, and checks them against systemd.service(5) and systemd.exec(5).
 */
import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { release } from 'node:os'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { quoteWord } from '../../../../node/dialects/fleet/units/syntax/split-line.ts'
import { cleanUp, newFolder, runUnit, startUnit } from './run-unit.ts'

test.after.each(cleanUp)

const PRINT = '/usr/bin/printf <%%s>'
const DAEMON = 'ExecStart=/bin/sh -c "echo up; exec sleep 300"'
const outcome = async (text: string) => {
  const { code, output } = await runUnit(text)
  return [code, output]
}

test('an environment file overrides Environment for every command, and each command reads it again', async () => {
  const file = `${newFolder()}/env`
  writeFileSync(file, 'MODE=production')
  const unit = startUnit(`Environment=MODE=default "KEPT=a 'b c'"
EnvironmentFile=${file}
ExecStartPre=/bin/sh -c "echo $$MODE; echo MODE=written >${file}"
ExecStart=/bin/sh -c "echo $0 $2; exec sleep 300" \${MODE} $KEPT
ExecStop=${PRINT} \${MODE}
ExecStopPost=${PRINT} $MODE`)
  await unit.started('b c')
  assert.is((await unit.stop()).output, 'production\nwritten b c\n<written><written>')
})

const ASSIGNMENTS = [
  ['V = b ', 'b'],
  ['V=a\\\n b', 'a b'],
  ['V="a \\"b\\" \\n \\$ \\` \\\\"', 'a "b" \\n $ ` \\'],
  ['V=\'a\n\\b\' "c"', 'a\n\\bc'],
  ['V="a\\\nb"', 'ab'],
  ['V=it\'s "x" # no comment', 'it\'s "x" # no comment'],
  ['V=a\\ \\x\r', 'a x'],
  ['V=ä\n# V=b\nexport V=c\nIFS=ä\nPATH=/none\ntutti__text=x', 'ä'],
  ['V=\'"; echo ran; "\'$(echo ran)`echo ran`&', '"; echo ran; "$(echo ran)`echo ran`&'],
] as const

test('the values of an environment file are parsed as systemd parses them', async () => {
  const folder = newFolder()
  const lines = ASSIGNMENTS.map(([text], at) => {
    writeFileSync(`${folder}/${at}`, text.replaceAll('V', `V${at}`))
    return `EnvironmentFile=${folder}/${at}`
  })
  const expected = ASSIGNMENTS.map(([, value]) => `<${value}>`).join('')
  const last = `ExecStart=${PRINT} ${ASSIGNMENTS.map((_, at) => `\${V${at}}`).join(' ')}`
  assert.equal(await outcome([...lines, last].join('\n')), [0, expected])
})

test("a unit's values cannot inject shell code into its script", async () => {
  const folder = newFolder()
  const texts = [
    `'; touch ${folder}/ran; '`,
    `$(touch ${folder}/ran)`,
    `\`touch ${folder}/ran\``,
    '*',
    '\n#',
    '\\',
    '"',
  ]
  const words = texts.map(text => quoteWord(text).replaceAll('$', '$$$$')).join(' ')
  const file = `${folder}/$(touch ran);'x`
  writeFileSync(file, `SPLIT=* $(touch ${folder}/ran) ;`)
  const { output } = await runUnit(`Type=oneshot
WorkingDirectory=-${file}
EnvironmentFile=${file}
ExecStartPre=-eval "touch ${folder}/ran"
ExecStartPre=-A=b touch ${folder}/ran
ExecStart=${PRINT} ${words} $SPLIT \${1} \${9x}
ExecStop=${PRINT} ${words}
[Unit]
ConditionPathExists=${file}`)
  const printed = texts.map(text => `<${text}>`).join('')
  assert.is(output, `${printed}<*><$(touch><${folder}/ran)><;><><>${printed}`)
  assert.not.ok(existsSync(`${folder}/ran`), 'no injected command has run')
  assert.equal(await outcome('ExecStartPre=-exit 3\nExecStart=/bin/echo main'), [0, 'main\n'])
})

test('a oneshot with RemainAfterExit runs ExecStartPost after its command, and ExecStop when stopped', async () => {
  const unit = startUnit(`Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/echo start
ExecStartPost=/bin/echo post
ExecStop=/bin/echo stop`)
  await unit.started('post')
  assert.equal([unit.spec.kind, unit.isRunning()], ['service', true])
  assert.equal(await unit.stop(), { code: 0, output: 'start\npost\nstop\n', errors: '' })
})

test('a unit may have ExecStop without ExecStart', async () => {
  const unit = startUnit('RemainAfterExit=yes\nExecStop=/bin/echo stop')
  await unit.started()
  assert.is((await unit.stop()).output, 'stop\n')
})

test('ExecStop runs after the main process exits, but not after a failed start', async () => {
  const end = `ExecStop=/bin/echo stop $MAINPID\nExecStopPost=/bin/echo $SERVICE_RESULT $EXIT_STATUS`
  assert.equal(await outcome(`ExecStart=/bin/sh -c "exit 3"\n${end}`), [3, 'stop\nexit-code 3\n'])
  assert.equal(await outcome(`Type=oneshot\nExecStart=/bin/true\n${end}`), [0, 'stop\nsuccess 0\n'])
  assert.equal(await outcome(`ExecStartPre=/bin/false\n${DAEMON}\n${end}`), [1, 'exit-code 1\n'])
})

test('all ExecStop and ExecStopPost lines run once, even if the first kills the main process', async () => {
  const unit = startUnit(`${DAEMON}
ExecStop=/bin/sh -c "kill $$MAINPID; while kill -0 $$MAINPID 2>/dev/null; do sleep 0.02; done"
ExecStop=/bin/echo second
ExecStopPost=/bin/echo post
ExecStartPost=/bin/true`)
  await unit.started('up')
  assert.is((await unit.stop()).output, 'up\nsecond\npost\n')
})

for (const [line, signal] of [
  ['ExecStop=/bin/kill -USR1 $MAINPID', 'USR1'],
  [`ExecStop=/bin/kill -s QUIT \${MAINPID}`, 'QUIT'],
  ['KillSignal=SIGINT\nExecStopPost=/bin/true', 'INT'],
] as const)
  test(`the main process gets SIG${signal} with ${line.split('\n')[0]}`, async () => {
    const program = `trap 'echo graceful; exit' ${signal}; echo up; sleep 300 & wait`
    const unit = startUnit(`ExecStart=/bin/sh -c "${program}"\nExecStartPost=/bin/true\n${line}`)
    await unit.started('up')
    assert.is((await unit.stop()).output, 'up\ngraceful\n')
  })

test('a failure is ignored only with the - prefix', async () => {
  const unit = startUnit(
    `${DAEMON}\nExecStartPost=-/bin/false\nWorkingDirectory=-/missing\nExecStop=-/bin/false\nExecStop=/bin/pwd`,
  )
  await unit.started('up')
  assert.is((await unit.stop()).output, 'up\n/\n')
  // A process that was only just forked may miss the stop signal.
  assert.is((await runUnit(`ExecStart=/bin/sleep 300\nExecStartPost=/bin/false\nTimeoutStopSec=1`)).code, 1)
})

test('after a failed ExecStartPost, a main process that ignores the stop signal is killed after TimeoutStopSec', async () => {
  const file = `${newFolder()}/ignores`
  const { code, output } = await runUnit(`TimeoutStopSec=200ms
ExecStart=/bin/sh -c "trap '' TERM; : >${file}; sleep 30; echo survived"
ExecStartPost=/bin/sh -c "until [ -e ${file} ]; do sleep 0.02; done; exit 7"`)
  assert.equal([code, output], [7, ''])
})

test('a command starts in the root directory, with system and node specifiers expanded', async () => {
  assert.equal(await outcome('ExecStart=/bin/pwd'), [0, '/\n'])
  const boot = readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim().replaceAll('-', '')
  assert.equal(await outcome('ExecStart=/bin/echo %h %u %U %g %G %s %f %l %b %v'), [
    0,
    `/root root 0 root 0 /bin/sh /a/b ash ${boot} ${release()}\n`,
  ])
})

test('SuccessExitStatus adds successful exit codes for the main process', async () => {
  for (const type of ['simple', 'oneshot'])
    for (const [code, expected] of [
      [75, 0],
      [3, 0],
      [4, 4],
    ])
      assert.is(
        (await runUnit(`Type=${type}\nSuccessExitStatus=3 TEMPFAIL\nExecStart=/bin/sh -c "exit ${code}"`))
          .code,
        expected,
      )
})

test('a failed condition skips the unit, and a failed assertion fails it', async () => {
  for (const [lines, code, output] of [
    ['ExecCondition=/bin/false', 0, ''],
    ['ExecCondition=/bin/sh -c "exit 255"', 255, ''],
    ['ExecCondition=/bin/true', 0, 'ran\n'],
    ['[Unit]\nConditionPathExists=/missing', 0, ''],
    ['[Unit]\nConditionPathExists=!/missing\nConditionPathExistsGlob=/bi*', 0, 'ran\n'],
    ['[Unit]\nConditionPathExists=|/missing\nConditionDirectoryNotEmpty=|/bin', 0, 'ran\n'],
    ['[Unit]\nAssertFileNotEmpty=/bin', 1, ''],
  ] as const)
    assert.equal(await outcome(`ExecStart=/bin/echo ran\n${lines}`), [code, output], lines)
})

test('TimeoutStartSec aborts a slow start', async () => {
  for (const lines of [
    'Type=oneshot\nExecStart=/bin/sleep 300',
    'ExecStartPre=/bin/sleep 300\nExecStart=/bin/true',
  ])
    assert.is((await runUnit(`TimeoutStartSec=50ms\n${lines}`)).code, 124)
})

test('Restart=on-abort restarts after a crash, and not after an exit code', async () => {
  const file = `${newFolder()}/crashed`
  const unit = startUnit(`Restart=on-abort
ExecStart=/bin/sh -c "echo run; [ -e ${file} ] && exit 1; : >${file}; kill -KILL $$$$"`)
  const { code, output } = await unit.ended
  assert.equal([unit.spec.restart.policy, code, output], ['never', 1, 'run\nrun\n'])
})

test("StandardOutput writes to the named file, with the unit's umask", async () => {
  const file = `${newFolder()}/log`
  const lines = `UMask=0077\nStandardOutput=append:${file}\nExecStart=/bin/sh -c "umask; echo error >&2"`
  for (const _ of [1, 2]) assert.equal(await outcome(lines), [0, ''])
  assert.equal(
    [readFileSync(file, 'utf8'), statSync(file).mode & 0o777],
    ['0077\nerror\n0077\nerror\n', 0o600],
  )
})

test('NoNewPrivileges is enforced by the kernel', async () => {
  const { output } = await runUnit('NoNewPrivileges=yes\nExecStart=/bin/grep NoNewPrivs /proc/self/status')
  assert.match(output, /NoNewPrivs:\s+1/)
})

test('directories are created with their mode, RuntimeDirectory is removed on exit, and symlinks are not followed', async () => {
  const root = newFolder()
  // Redirects the real directories, which only root may write to.
  const moved = (word: string): string => word.replace(/(?<=[ =])\/(?:run|var\/lib)\b/g, root)
  const lines = `RuntimeDirectory=run\nRuntimeDirectoryMode=0700\nStateDirectory=state/a`
  const { output } = await runUnit(
    `${lines}\nExecStart=/bin/sh -c "stat -c %%a $$RUNTIME_DIRECTORY $$STATE_DIRECTORY"`,
    moved,
  )
  assert.equal(
    [output, existsSync(`${root}/run`), existsSync(`${root}/state/a`)],
    ['700\n755\n', false, true],
  )
  mkdirSync(`${root}/other`, { mode: 0o700 })
  symlinkSync(`${root}/other`, `${root}/state/b`)
  assert.is((await runUnit('StateDirectory=state/b\nExecStart=/bin/true', moved)).code, 1)
  assert.is(statSync(`${root}/other`).mode & 0o777, 0o700)
})

test.run()
