import { type ChildProcess, spawn } from 'node:child_process'
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmdirSync,
  truncateSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { isAlive } from '../../../node/runtime/process/identity.ts'
import { createProcessRuntime } from '../../../node/runtime/process/process.ts'
import type { ContainerKey, Runtime, RuntimeEvent } from '../../../node/runtime/runtime.ts'
import type { PodId } from '../../../scheduler/index.ts'
import { makeProcessSandbox, type ProcessSandbox } from '../../harness/process-sandbox.ts'
import { makeRun, until } from '../runtime-suite.ts'

const OWNER_PROGRAM = fileURLToPath(new URL('./owner.ts', import.meta.url))
const owner = { cluster: 'survival', node: 'ash' }

type Context = {
  sandbox: ProcessSandbox
  directory: string
  daemon: ChildProcess | null
  runtimes: Runtime[]
}
const story = suite<Context>('a process outlives the daemon')

story.before.each(context => {
  context.sandbox = makeProcessSandbox()
  context.directory = context.sandbox.directory
  context.daemon = null
  context.runtimes = []
})

story.after.each(async ({ sandbox, daemon, runtimes }) => {
  daemon?.kill('SIGKILL')
  for (const runtime of runtimes) await runtime.close()
  sandbox.close()
})

const open = (directory: string): Runtime =>
  createProcessRuntime({
    owner,
    directory,
    environment: { PATH: process.env.PATH },
    clock: systemClock(),
    log: silentLog,
  })

/** Starts the command from a separate daemon process, which has its own process group, as a job in a terminal does. */
const startElsewhere = async (context: Context, command: readonly string[]) => {
  const daemon = spawn(process.execPath, [OWNER_PROGRAM, context.directory, ...command], {
    detached: true,
    stdio: ['ignore', 'pipe', 'inherit'],
  })
  context.daemon = daemon
  let output = ''
  daemon.stdout.on('data', chunk => {
    output += chunk
  })
  await until('the daemon to report its container', () => output.endsWith('\n'))
  return { pid: daemon.pid as number, ...(JSON.parse(output) as { key: ContainerKey; runtimeId: string }) }
}

const waitForExit = (daemon: ChildProcess | null): Promise<boolean> =>
  until(
    'the daemon to exit',
    () => daemon !== null && (daemon.exitCode !== null || daemon.signalCode !== null),
  )

const adopt = (context: Context) => {
  const runtime = open(context.directory)
  context.runtimes.push(runtime)
  const events: RuntimeEvent[] = []
  runtime.subscribe(event => events.push(event))
  return { runtime, events }
}

const PRINT_PID = ['sh', '-c', "trap 'exit 7' USR1; while :; do echo $$; sleep 0.05; done"]

story(
  'a process survives kill -9 of the daemon, and the next daemon adopts it and gets its exit code',
  async context => {
    const { runtimeId } = await startElsewhere(context, PRINT_PID)
    context.daemon?.kill('SIGKILL')
    await waitForExit(context.daemon)
    const { runtime, events } = adopt(context)
    const [found] = await runtime.list()
    assert.is(found?.state, 'running')
    assert.is(found?.runtimeId, runtimeId)
    const output = await runtime.exec(found!.key, ['sh', '-c', 'echo $TUTTI_NODE'], { timeoutMs: 5_000 })
    assert.is(output.output.trim(), 'ash')
    // The command has set its trap before it prints its pid.
    const { signal } = new AbortController()
    for await (const { line } of runtime.logs(found!.key, { follow: true, tail: null, signal })) {
      process.kill(Number(line), 'SIGUSR1')
      break
    }
    const exit = await until('the exit', () => events.find(event => event.type === 'exited'))
    assert.is(exit.type === 'exited' ? exit.exitCode : null, 7)
  },
)

story('an open stdin accepts attached input, even after a daemon restart', async context => {
  const run = makeRun(owner, null, ['sh', '-c', 'while read -r line; do echo "got $line"; done'], {
    stdin: 'open',
  })
  const { signal } = new AbortController()
  const type = async ({ runtime }: { readonly runtime: Runtime }, text: string): Promise<void> => {
    const pod = run.key.pod as PodId
    const session = await runtime.open(
      run.key,
      { type: 'attach', pod, container: 'main', fromStart: false },
      { signal },
    )
    const heard = (async () => {
      for await (const frame of session.frames)
        if (frame.type === 'data') return Buffer.from(frame.bytes).toString()
      return 'nothing'
    })()
    await session.write({ type: 'data', stream: 'stdin', bytes: Buffer.from(`${text}\n`) })
    await session.write({ type: 'end', stream: 'stdin' })
    assert.is(await heard, `got ${text}\n`)
    session.close()
  }
  const first = adopt(context)
  await first.runtime.start(run)
  await type(first, 'one')
  await type(first, 'two')
  await first.runtime.close()
  const second = adopt(context)
  assert.is((await second.runtime.list())[0]?.state, 'running', 'stdin is still open')
  await type(second, 'three')
  await second.runtime.remove(run.key)
})

story('the exit code is known even if the process exited while the daemon was down', async context => {
  const { runtimeId } = await startElsewhere(context, ['sh', '-c', 'sleep 0.7; exit 6'])
  context.daemon?.kill('SIGKILL')
  await waitForExit(context.daemon)
  const [pid = 0, startTicks = 0] = runtimeId.split('-').map(Number)
  await until('the process to exit', () => !isAlive({ pid, startTicks }))
  const { runtime } = adopt(context)
  const [found] = await runtime.list()
  assert.is(found?.state, 'exited')
  assert.is(found?.exitCode, 6)
})

story('Ctrl-C in the daemon’s terminal does not reach the process', async context => {
  const { pid, runtimeId } = await startElsewhere(context, PRINT_PID)
  process.kill(-pid, 'SIGINT')
  await waitForExit(context.daemon)
  const { runtime } = adopt(context)
  const [found] = await runtime.list()
  assert.is(found?.state, 'running')
  assert.is(found?.runtimeId, runtimeId)
})

story('when the supervisor is killed, its command is stopped and the exit is reported', async context => {
  const { runtimeId } = await startElsewhere(context, PRINT_PID)
  context.daemon?.kill('SIGKILL')
  await waitForExit(context.daemon)
  const { runtime, events } = adopt(context)
  await runtime.list()
  const commands = commandsOf(runtimeId)
  assert.ok(commands.length > 0)
  process.kill(Number(runtimeId.split('-')[0]), 'SIGKILL')
  const exit = await until('the exit', () => events.find(event => event.type === 'exited'))
  assert.is(exit.type === 'exited' ? exit.exitCode : 0, null)
  await until('the commands to exit', () => commandsOf(runtimeId).length === 0)
})

story('a corrupt record or a stray file is ignored in the listing', async context => {
  const { key, runtimeId } = await startElsewhere(context, PRINT_PID)
  const folder = join(context.directory, 'pods', key.pod, key.container)
  const { runtime } = adopt(context)
  assert.is((await runtime.list()).length, 1)
  truncateSync(join(folder, 'run.json'), 10)
  assert.is((await runtime.list()).length, 0)
  writeFileSync(join(context.directory, 'pods', 'stray'), '')
  assert.is((await runtime.list()).length, 0)
  process.kill(-Number(runtimeId.split('-')[0]), 'SIGKILL')
})

/** The pids in a process group, without its leader. */
const commandsOf = (runtimeId: string): number[] => {
  const leader = Number(runtimeId.split('-')[0])
  return readdirSync('/proc')
    .filter(name => /^\d+$/.test(name))
    .map(Number)
    .filter(pid => pid !== leader && groupIn(pid) === leader)
}

const groupIn = (pid: number): number | null => {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = line
      .slice(line.lastIndexOf(')') + 1)
      .trim()
      .split(' ')
    return fields[0] === 'Z' ? null : Number(fields[2])
  } catch {
    return null
  }
}

story('a process is killed even if its exit code cannot be written', async context => {
  const { key, pid } = await startElsewhere(context, ['sleep', '60'])
  process.kill(pid, 'SIGKILL')
  await waitForExit(context.daemon)
  const { runtime } = adopt(context)
  const [found] = await runtime.list()
  assert.is(found?.state, 'running')
  // The exit file cannot be created, as on a full disk.
  mkdirSync(join(context.directory, 'pods', key.pod, key.container, 'exit'))
  await runtime.stop(key, 0)
  assert.is((await runtime.list())[0]?.state, 'exited')
})

story('a temporarily unreadable record is an error, not a missing container', async context => {
  const { key, pid } = await startElsewhere(context, ['sleep', '60'])
  process.kill(pid, 'SIGKILL')
  await waitForExit(context.daemon)
  const { runtime } = adopt(context)
  const record = join(context.directory, 'pods', key.pod, key.container, 'run.json')
  renameSync(record, `${record}.away`)
  mkdirSync(record)
  const failure = await runtime.list().then(
    () => null,
    thrown => thrown,
  )
  assert.is(failure?.code, 'E_RUNTIME_UNAVAILABLE')
  rmdirSync(record)
  renameSync(`${record}.away`, record)
  assert.is((await runtime.list())[0]?.state, 'running')
  await runtime.stop(key, 0)
})

story.run()
