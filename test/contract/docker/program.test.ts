/** The pod helper binary: it holds a pod's namespaces, and passes environment variables to commands. */
import { spawn, spawnSync } from 'node:child_process'
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { PROGRAMS } from '../../../node/runtime/docker/pod/program.ts'
import { NETWORK_TOOLS } from '../../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../../harness/prerequisites/prerequisite.ts'

const story = suite<{ directory: string; program: string; variables: string }>('the pod helper binary')

story.before(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-program-'))
  context.program = join(context.directory, 'pod')
  context.variables = join(context.directory, 'variables')
  const bytes = PROGRAMS[process.arch as keyof typeof PROGRAMS]
  writeFileSync(context.program, Buffer.from(bytes, 'base64'), { mode: 0o755 })
  writeFileSync(context.variables, 'KEY=secret\0LINES=one\ntwo=2\0')
})

story.after(({ directory }) => rmSync(directory, { recursive: true, force: true }))

story(
  'variables from the file are added to the environment of a command, and override it',
  ({ program, variables }) => {
    const env = { KEY: 'public', KEYS: 'many', PATH: '/nowhere:/usr/bin:/bin' }
    const { stdout } = spawnSync(program, [variables, 'env', '-0'], { env, encoding: 'utf8' })
    const expected = ['KEY=secret', 'KEYS=many', 'LINES=one\ntwo=2', `PATH=${env.PATH}`]
    assert.equal(stdout.split('\0').filter(Boolean).sort(), expected)
  },
)

story('commands are looked up as in a shell, including scripts without a shebang', context => {
  const { directory, program, variables } = context
  const script = join(directory, 'greet-them')
  writeFileSync(script, 'echo "$KEY $1"')
  const run = (...argv: string[]) => {
    const options = { env: { PATH: `${directory}:/bin:/usr/bin` }, encoding: 'utf8' } as const
    const { status, stdout, stderr } = spawnSync(program, [variables, ...argv], options)
    return [status, stdout.trim(), stderr.trim()]
  }
  assert.equal(run('greet-them', 'a b'), [126, '', 'greet-them: cannot be executed'])
  chmodSync(script, 0o755)
  assert.equal(run('greet-them', 'a b'), [0, 'secret a b', ''])
  assert.equal(run(script, 'c'), [0, 'secret c', ''])
  assert.equal(run('no-such-command'), [127, '', 'no-such-command: not found'])
})

story('as PID 1 it reaps orphans, and exits on SIGTERM', async ({ program }) => {
  needRoot()
  need(NETWORK_TOOLS)
  const args = ['--pid', '--fork', '--kill-child=KILL', '--mount-proc', program]
  const outer = spawn('unshare', args, { stdio: 'ignore' })
  const ended = new Promise<number | null>(resolve => outer.once('exit', resolve))
  const children = (pid: number | undefined): readonly number[] =>
    spawnSync('pgrep', ['-P', String(pid)], { encoding: 'utf8' })
      .stdout.split('\n')
      .filter(Boolean)
      .map(Number)
  while (children(outer.pid).length === 0) await pause(10)
  const [first] = children(outer.pid)
  while (spawnSync('cat', [`/proc/${first}/comm`], { encoding: 'utf8' }).stdout !== 'pod\n') await pause(10)
  // The shell exits immediately, so PID 1 adopts its child.
  const leave = ['--target', String(first), '--pid', 'sh', '-c', 'sleep 1000 & exit 0']
  spawnSync('nsenter', leave, { stdio: 'ignore' })
  const [orphan] = children(first)
  process.kill(orphan ?? 0, 'SIGKILL')
  while (children(first).length > 0) await pause(10)
  process.kill(first ?? 0, 'SIGTERM')
  assert.is(await ended, 0)
})

story.run()
