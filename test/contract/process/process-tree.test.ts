import { spawn } from 'node:child_process'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import { makeProcessSandbox, type ProcessSandbox } from '../../harness/process-sandbox.ts'
import { makeRun, until } from '../runtime-suite.ts'

type Context = { sandbox: ProcessSandbox; program: string; runtimes: Runtime[] }
const story = suite<Context>('stopping a command stops its whole process tree')
const owner = { cluster: 'family', node: 'ash' }
const GRACE_MS = 10_000

/** A script that writes to the file `$1` when it is up, and takes a moment to exit after SIGTERM. */
const PROGRAM = `
trap 'sleep 0.4; echo finished >> "$1"; exit 0' TERM
echo up > "$1"
while :; do sleep 0.05; done
`

story.before.each(context => {
  context.sandbox = makeProcessSandbox()
  context.program = join(context.sandbox.directory, 'slow-goodbye')
  writeFileSync(context.program, PROGRAM)
  context.runtimes = []
})

story.after.each(async ({ sandbox, runtimes }) => {
  const latest = runtimes.at(-1)
  await Promise.all(((await latest?.list()) ?? []).map(({ key }) => latest?.remove(key)))
  for (const runtime of runtimes) await runtime.close()
  sandbox.close()
})

const open = ({ sandbox, runtimes }: Context): Runtime => {
  const runtime = createProcessRuntime({
    owner,
    directory: sandbox.directory,
    environment: { PATH: process.env.PATH },
    clock: systemClock(),
    log: silentLog,
  })
  runtimes.push(runtime)
  return runtime
}

const readOrEmpty = (path: string): string => {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

const runningWith = (text: string): string[] =>
  readdirSync('/proc').filter(name => {
    if (!/^\d+$/.test(name)) return false
    return (
      readOrEmpty(`/proc/${name}/cmdline`).includes(text) && !/\) Z /.test(readOrEmpty(`/proc/${name}/stat`))
    )
  })

type Started = { readonly run: ContainerRun; readonly file: string }
let fileCount = 0

const start = async (context: Context, runtime: Runtime, line: string): Promise<Started> => {
  const file = join(context.sandbox.directory, `goodbye-${++fileCount}`)
  const run = makeRun(owner, null, ['sh', '-c', line.replaceAll('PROGRAM', `sh ${context.program} ${file}`)])
  await runtime.start(run)
  await until('the script to start', () => readOrEmpty(file) === 'up\n')
  return { run, file }
}

/**
 * The script runs as a child of a shell; in its own session; there as an orphan; and as an orphan with an empty
 * environment.
 */
const LINES = [
  'PROGRAM; echo over',
  'setsid PROGRAM & wait',
  '(setsid PROGRAM &) ; exec sleep 1000',
  '(env -i setsid PROGRAM &) ; exec sleep 1000',
]

const stopAll = async (context: Context, runtime: Runtime, started: readonly Started[]): Promise<void> => {
  await Promise.all(started.map(({ run }) => runtime.stop(run.key, GRACE_MS)))
  assert.equal(
    started.map(({ file }) => readOrEmpty(file)),
    LINES.map(() => 'up\nfinished\n'),
  )
  assert.equal(runningWith(context.program), [])
  assert.equal(
    (await runtime.list()).map(({ state }) => state),
    LINES.map(() => 'exited'),
  )
}

story('every descendant gets the grace period, in any session', async context => {
  const runtime = open(context)
  await stopAll(context, runtime, await Promise.all(LINES.map(line => start(context, runtime, line))))
})

story('every descendant gets the grace period when a restarted daemon stops the command', async context => {
  const first = open(context)
  const started = await Promise.all(LINES.map(line => start(context, first, line)))
  await first.close()
  await stopAll(context, open(context), started)
})

story('a descendant that ignores SIGTERM is killed, in any session', async context => {
  const runtime = open(context)
  writeFileSync(context.program, `trap '' TERM; echo up > "$1"; while :; do sleep 0.05; done`)
  const lines = ['setsid PROGRAM & wait', 'env -i PATH="$PATH" setsid PROGRAM & wait']
  for (const { run } of await Promise.all(lines.map(line => start(context, runtime, line))))
    await runtime.stop(run.key, 200)
  assert.equal(runningWith(context.program), [])
})

const releaseFile = ({ sandbox }: Context): string => join(sandbox.directory, 'release')
const waitForRelease = (context: Context): string =>
  `until [ -e ${releaseFile(context)} ]; do sleep 0.05; done`
const release = (context: Context): void => writeFileSync(releaseFile(context), '')

story('a descendant in another session is stopped when the command exits', async context => {
  const runtime = open(context)
  await start(context, runtime, `setsid PROGRAM & ${waitForRelease(context)}`)
  release(context)
  await until('the descendant to exit', () => runningWith(context.program).length === 0)
})

story('orphans left while the daemon was down are stopped when it restarts', async context => {
  const first = open(context)
  const { run } = await start(context, first, `(setsid PROGRAM &); ${waitForRelease(context)}`)
  await first.close()
  release(context)
  const exitFile = join(context.sandbox.directory, 'pods', run.key.pod, run.key.container, 'exit')
  await until('the command to exit', () => readOrEmpty(exitFile) !== '')
  assert.ok(runningWith(context.program).length > 0, 'the orphan still runs')
  await open(context).list()
  await until('the orphan to exit', () => runningWith(context.program).length === 0)
})

story('the processes of other containers keep running', async context => {
  const runtime = open(context)
  const { run } = await start(context, runtime, 'PROGRAM')
  const other = makeRun(owner, null, ['sleep', '1000'])
  await runtime.start(other)
  await runtime.stop(run.key, GRACE_MS)
  const found = (await runtime.list()).find(({ key }) => key.pod === other.key.pod)
  assert.is(found?.state, 'running')
})

story('processes that reuse the pid of an exited command are not killed', async context => {
  const runtime = open(context)
  const run = makeRun(owner, null, ['true'])
  await runtime.start(run)
  await until('the command to exit', async () => (await runtime.list())[0]?.state === 'exited')
  writeFileSync(context.program, 'while :; do sleep 0.05; done')
  const unrelated = spawn('sh', ['-c', `sh ${context.program} & read line`], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const leader = Number(unrelated.pid)
  try {
    await until('the unrelated process to start', () => runningWith(`sh\0${context.program}`).length > 0)
    const identity = readOrEmpty(`/proc/${leader}/stat`)
    unrelated.stdin.end()
    await until('the session leader to exit', () => readOrEmpty(`/proc/${leader}/stat`) === '')
    // Written only now: while the session leader lived, the runtime would have mistaken it for the command.
    const started = join(context.sandbox.directory, 'pods', run.key.pod, run.key.container, 'started')
    writeFileSync(started, identity)
    await runtime.remove(run.key)
    // There may be several matches, because each fork of the shell has the shell's command line until it execs.
    assert.ok(runningWith(`sh\0${context.program}`).length > 0, 'the unrelated process still runs')
  } finally {
    process.kill(-leader, 'SIGKILL')
  }
})

story.run()
