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
const story = suite<Context>('all that a command starts ends with it')
const owner = { cluster: 'family', node: 'ash' }
const GRACE_MS = 10_000

/** Says when it is up, and takes a moment to say goodbye. `$1` names its file. */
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

const said = (path: string): string => {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    return ''
  }
}

const runningWith = (text: string): string[] =>
  readdirSync('/proc').filter(name => {
    if (!/^\d+$/.test(name)) return false
    return said(`/proc/${name}/cmdline`).includes(text) && !/\) Z /.test(said(`/proc/${name}/stat`))
  })

type Started = { readonly run: ContainerRun; readonly file: string }
let fileCount = 0

const start = async (context: Context, runtime: Runtime, line: string): Promise<Started> => {
  const file = join(context.sandbox.directory, `goodbye-${++fileCount}`)
  const run = makeRun(owner, null, ['sh', '-c', line.replaceAll('PROGRAM', `sh ${context.program} ${file}`)])
  await runtime.start(run)
  await until('the program is up', () => said(file) === 'up\n')
  return { run, file }
}

/** Below a shell; in a session of its own; there with nobody left who started it; and without its environment as well. */
const LINES = [
  'PROGRAM; echo over',
  'setsid PROGRAM & wait',
  '(setsid PROGRAM &) ; exec sleep 1000',
  '(env -i setsid PROGRAM &) ; exec sleep 1000',
]

const stopAll = async (context: Context, runtime: Runtime, started: readonly Started[]): Promise<void> => {
  await Promise.all(started.map(({ run }) => runtime.stop(run.key, GRACE_MS)))
  assert.equal(
    started.map(({ file }) => said(file)),
    LINES.map(() => 'up\nfinished\n'),
  )
  assert.equal(runningWith(context.program), [])
  assert.equal(
    (await runtime.list()).map(({ state }) => state),
    LINES.map(() => 'exited'),
  )
}

story('each has the grace to end, below a shell and in whatever session', async context => {
  const runtime = open(context)
  await stopAll(context, runtime, await Promise.all(LINES.map(line => start(context, runtime, line))))
})

story('each has the grace to end when another node program stops it', async context => {
  const first = open(context)
  const started = await Promise.all(LINES.map(line => start(context, first, line)))
  await first.close()
  await stopAll(context, open(context), started)
})

story('what refuses to end is killed, in whatever session it is', async context => {
  const runtime = open(context)
  writeFileSync(context.program, `trap '' TERM; echo up > "$1"; while :; do sleep 0.05; done`)
  const lines = ['setsid PROGRAM & wait', 'env -i PATH="$PATH" setsid PROGRAM & wait']
  for (const { run } of await Promise.all(lines.map(line => start(context, runtime, line))))
    await runtime.stop(run.key, 200)
  assert.equal(runningWith(context.program), [])
})

story('what a command leaves behind in another session ends with it', async context => {
  const runtime = open(context)
  await start(context, runtime, 'setsid PROGRAM & sleep 0.5')
  await until('it is gone', () => runningWith(context.program).length === 0)
})

story('what was left behind while no node was there ends when one is back', async context => {
  const first = open(context)
  const { run } = await start(context, first, '(setsid PROGRAM &); sleep 0.5')
  await first.close()
  const exitFile = join(context.sandbox.directory, 'pods', run.key.pod, run.key.container, 'exit')
  await until('the command has ended', () => said(exitFile) !== '')
  assert.ok(runningWith(context.program).length > 0, 'nobody has ended it')
  await open(context).list()
  await until('it is gone', () => runningWith(context.program).length === 0)
})

story('the programs of other containers run on', async context => {
  const runtime = open(context)
  const { run } = await start(context, runtime, 'PROGRAM')
  const other = makeRun(owner, null, ['sleep', '1000'])
  await runtime.start(other)
  await runtime.stop(run.key, GRACE_MS)
  const found = (await runtime.list()).find(({ key }) => key.pod === other.key.pod)
  assert.is(found?.state, 'running')
})

story('programs that got the number of an ended command later run on', async context => {
  const runtime = open(context)
  const run = makeRun(owner, null, ['true'])
  await runtime.start(run)
  await until('it has ended', async () => (await runtime.list())[0]?.state === 'exited')
  writeFileSync(context.program, 'while :; do sleep 0.05; done')
  const stranger = spawn('sh', ['-c', `sh ${context.program} & read line`], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  const leader = Number(stranger.pid)
  try {
    await until('it is up', () => runningWith(`sh\0${context.program}`).length > 0)
    const identity = said(`/proc/${leader}/stat`)
    stranger.stdin.end()
    await until('nobody leads its session', () => said(`/proc/${leader}/stat`) === '')
    // Not before: as long as the stranger lives, the runtime would take it for the command itself.
    const started = join(context.sandbox.directory, 'pods', run.key.pod, run.key.container, 'started')
    writeFileSync(started, identity)
    await runtime.remove(run.key)
    // Each of its commands is a copy of the shell at first.
    assert.ok(runningWith(`sh\0${context.program}`).length > 0, 'it runs on')
  } finally {
    process.kill(-leader, 'SIGKILL')
  }
})

story.run()
