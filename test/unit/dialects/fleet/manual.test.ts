/** Unit behaviour as the manuals of fleet and systemd describe it, with our own examples. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { parseUnit, translateUnits, type Unit } from '../../../../node/dialects/fleet/units/files.ts'
import { parseUnitName } from '../../../../node/dialects/fleet/units/syntax/names.ts'
import { writeWords } from '../../../../node/dialects/fleet/units/syntax/words.ts'

const triggered = (...units: Parameters<typeof translateUnits>) => translateUnits(...units).spec

/** Returns the error's message and hint. */
const refusalOf = (read: () => unknown): string => {
  try {
    read()
  } catch (thrown) {
    if (thrown instanceof Failure) return `${thrown.message}; ${thrown.hint ?? ''}`
    throw thrown
  }
  return 'none'
}

const unit = (name: string, text: string): Unit => parseUnit(parseUnitName(name), text)
const SERVICE = '[Service]\nExecStart=/usr/bin/sweep'
/** Translates the service `sweep` with timers or sockets that have these lines. */
const withTrigger = (type: 'timer' | 'socket', ...texts: readonly string[]) =>
  triggered(
    unit('sweep.service', SERVICE),
    texts.map((text, at) =>
      unit(`sweep-${at}.${type}`, `[${type === 'timer' ? 'Timer' : 'Socket'}]\n${text}`),
    ),
  )
const portsOf = (...texts: readonly string[]) =>
  withTrigger('socket', ...texts).pod.containers[0]!.ports.map(({ host, hostAddress }) =>
    hostAddress === undefined ? host : `${hostAddress} ${host}`,
  )

test('a service gets the sockets of all its socket units', () => {
  assert.equal(portsOf('ListenStream=7001\nListenStream=127.0.0.1:7002', 'ListenStream=[::1]:7003'), [
    7001,
    '127.0.0.1 7002',
    '::1 7003',
  ])
  assert.equal(portsOf('ListenStream=7001\nListenStream=\nListenStream=[::]:7002'), [7002])
  assert.equal(portsOf('ListenStream=7001\nAccept=false\nKeepAlive=true'), [7001])
})

const INVALID_SOCKETS = [
  ['ListenStream=vsock:3:7001', /ListenStream=vsock.*a port/],
  ['ListenStream=70001', /ListenStream=70001.*from 1 to 65535/],
  ['ListenStream=0', /from 1 to 65535/],
  ['ListenStream=300.0.0.1:7001', /300\.0\.0\.1/],
  ['ListenStream=localhost:7001', /ListenStream=localhost:7001.*127\.0\.0\.1:/],
  ['ListenNetlink=audit', /ListenNetlink/],
  ['Backlog=9', /needs ListenStream/],
] as const

for (const [text, expected] of INVALID_SOCKETS)
  test(`a socket with ${text.replace('\n', ' and ')} is rejected with a hint`, () => {
    assert.match(
      refusalOf(() => portsOf(text)),
      expected,
    )
  })

test('specifiers are expanded in timer and socket units', () => {
  const service = unit('sweep@7001.service', SERVICE)
  const socket = unit('sweep@7001.socket', '[Socket]\nListenStream=%i')
  assert.is(triggered(service, [socket]).pod.containers[0]!.ports[0]!.host, 7001)
  assert.is(
    unit('night@a.timer', '[Timer]\nOnCalendar=daily\nUnit=sweep@%i.service').starts,
    'sweep@a.service',
  )
  assert.is(unit('night.timer', '[Timer]\nUnit=a.service\nUnit=b.service').starts, 'b.service')
  assert.match(
    refusalOf(() => unit('night.timer', '[Timer]\nUnit=sweep.target')),
    /a service, got sweep\.target/,
  )
})

const readUnit = (name: string, text: string) => triggered(unit(name, text), [])
const commandOf = (text: string, name = 'sweep@a-b.service'): readonly string[] =>
  readUnit(name, `[Service]\n${text}`).pod.containers[0]!.command

test('specifiers are expanded in every line of a service', () => {
  const { dependsOn, place, pod } = readUnit(
    'herald@2.service',
    `[Unit]
BindsTo=shop@%i.service
After=shop@%i.service
[Service]
User=shop%i
WorkingDirectory=/srv/%p/%i
Environment=WHO=%p "SHARE=5%%"
ExecStart=/usr/bin/herald %I
[X-Fleet]
MachineOf=shop@%i.service`,
  )
  const { user, workingDir, env, command } = pod.containers[0]!
  assert.equal(dependsOn, ['shop@2'])
  assert.equal(place.podAffinity?.[0]?.selector, [
    { attribute: 'pod.workload', operator: '==', values: ['shop@2'], hard: true, weight: 1 },
  ])
  assert.equal([user, workingDir, env], ['shop2', '/srv/herald/2', { WHO: 'herald', SHARE: '5%' }])
  assert.equal(command, ['/usr/bin/herald', '2'])
})

test("an environment variable may be the node's name, but only as its entire value", () => {
  const { containers } = readUnit(
    'sweep.service',
    '[Service]\nEnvironment=WHERE=%H SHARE=%%H\nExecStart=/bin/a $WHERE $SHARE',
  ).pod
  assert.equal(containers[0]!.envFrom?.at(-1), { name: 'WHERE', podInfo: 'node.name' })
  assert.equal(containers[0]!.env, { SHARE: '%H' })
  assert.equal(containers[0]!.command.at(-1), `exec /bin/a "${'$'}{TUTTI_NODE}" %H`)
  assert.match(
    refusalOf(() => commandOf('Environment=WHERE=a-%H\nExecStart=/bin/a')),
    /Environment.*%H only as a whole value.*WHERE=%H/,
  )
})

test('%I unescapes the instance name, and %% is a literal percent sign', () => {
  assert.equal(commandOf('ExecStart=/bin/ls /%I %i %j %t/x %S %%i %%p'), [
    '/bin/ls',
    '/a/b',
    'a-b',
    'sweep',
    '/run/x',
    '/var/lib',
    '%i',
    '%p',
  ])
})

test("MachineOf with the service's own socket adds no affinity", () => {
  const { place } = readUnit('sweep.service', `${SERVICE}\n[X-Fleet]\nMachineOf=%p.socket`)
  assert.is(place.podAffinity, undefined)
})

test('a semicolon separates commands, unless it is escaped or quoted', () => {
  const [, , script] = commandOf('Type=oneshot\nExecStart=/bin/a 1 ; /bin/b "x ; y" \\; z')
  assert.is(script, "/bin/a 1 || exit\nexec /bin/b 'x ; y' ';' z")
})

const WORDS = [
  ['a\\tb "c\\x20d" \\x2d\\055', ['a\tb', 'c d', '--']],
  ["e\\sf 'g\\\\d\\'' \\\\ \\d", ['e f', "g\\d'", '\\', '\\d']],
  ['\\u00e4 \\xc3\\xa4 \\U0001f600 "\\n"', ['ä', 'ä', '😀', '\n']],
  ['"" --x="a b" c\\;', ['', '--x=a b', 'c\\;']],
] as const

for (const [text, words] of WORDS)
  test(`a command supports C escapes: ${text}`, () => {
    assert.equal(commandOf(`ExecStart=/bin/a ${text}`), ['/bin/a', ...words])
    assert.equal(
      commandOf(`ExecStart=/bin/a ${writeWords(words)}`),
      ['/bin/a', ...words],
      'the arguments round-trip',
    )
  })

test('the : prefix disables variable expansion', () => {
  const lines = 'Environment=A=1\nExecStart='
  const inBraces = `${'$'}{A}`
  assert.equal(commandOf(`${lines}:/bin/a $A \${A} $$ %i`), ['/bin/a', '$A', inBraces, '$$', 'a-b'])
  assert.equal(commandOf(`${lines}/bin/a $A \${A} $$ %i`), ['/bin/a', '1', '1', '$', 'a-b'])
  assert.equal(commandOf(`${lines}-:/bin/a $A`).at(-1), "/bin/a '$A' || :")
  const docker = unit(
    'sweep.service',
    `[Service]\nExecStart=:/usr/bin/docker run -e A=$A sweep:1 ${inBraces}`,
  )
  const { env, command } = triggered(docker, []).pod.containers[0]!
  assert.equal([env, command], [{ A: '$A' }, [inBraces]])
})

test('splitting a variable into arguments honours quotes', () => {
  const lines = `Environment="A=one 'two three'"\nExecStart=/bin/a`
  assert.equal(commandOf(`${lines} $A`), ['/bin/a', 'one', 'two three'])
  assert.equal(commandOf(`${lines} \${A}`), ['/bin/a', "one 'two three'"])
})

test('an unlimited stop timeout becomes one day', () => {
  const graceOf = (text: string) => readUnit('sweep.service', `${SERVICE}\n${text}`).pod.stopGraceMs
  assert.is(graceOf('TimeoutStopSec=infinity'), 86_400_000)
  assert.is(graceOf('TimeoutStopSec=0'), 86_400_000)
  assert.is(graceOf('TimeoutSec=7'), 7_000)
  assert.is(graceOf('TimeoutSec=7\nTimeoutStopSec=8'), 8_000)
})

test('limits accept units, and WorkingDirectory must be a path', () => {
  const [container] = readUnit(
    'sweep.service',
    `${SERVICE}\nLimitFSIZE=2K:1M\nCPUQuota=7.5%\nWorkingDirectory=/srv/sweep`,
  ).pod.containers
  assert.equal(container!.ulimits, { fsize: [2_048, 1_048_576] })
  assert.is(container!.limits?.cpuMillis, 75)
  assert.is(container!.workingDir, '/srv/sweep')
  assert.match(
    refusalOf(() => readUnit('sweep.service', `${SERVICE}\nWorkingDirectory=~`)),
    /WorkingDirectory=~.*a path/,
  )
  assert.match(
    refusalOf(() => readUnit('sweep.service', `${SERVICE}\nMemoryMax=20%`)),
    /MemoryMax must be/,
  )
})

test('Type=forking and unknown types are rejected with a hint', () => {
  assert.match(
    refusalOf(() => commandOf('Type=forking\nExecStart=/usr/sbin/sweepd')),
    /Type=forking.*foreground/,
  )
  assert.match(
    refusalOf(() => commandOf('Type=simpel\nExecStart=/usr/sbin/sweepd')),
    /Type must be one of simple/,
  )
})

test('an EnvironmentFile is parsed as by systemd, and nothing in it is executed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'units-'))
  writeFileSync(
    join(folder, 'sweep-1.env'),
    `# A comment
; another
OPTIONS=-v --name two
QUOTED="with  blanks" \nSINGLE='$HOME'
PLAIN=$(touch ${folder}/ran)
  INDENTED=yes
EMPTY=
no assignment`,
  )
  writeFileSync(join(folder, 'sweep-2.env'), 'INDENTED=again')
  const [program, ...args] = commandOf(
    `EnvironmentFile=${folder}/%p-*.env
EnvironmentFile=-${folder}/missing
ExecStart=/usr/bin/printf <%%s> $OPTIONS \${OPTIONS} \${QUOTED} \${SINGLE} \${PLAIN} \${INDENTED} $EMPTY .`,
  )
  const text = execFileSync(program!, args, { encoding: 'utf8' })
  assert.is(text, `<-v><--name><two><-v --name two><with  blanks><$HOME><$(touch ${folder}/ran)><again><.>`)
  assert.equal(readdirSync(folder).length, 2)
  const missing = commandOf(`EnvironmentFile=${folder}/missing\nExecStart=/bin/true`)
  assert.throws(() => execFileSync(missing[0]!, missing.slice(1), { stdio: 'pipe' }))
  rmSync(folder, { recursive: true })
})

test.run()
