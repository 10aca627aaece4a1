/** The contract of node/runtime/runtime.ts, as one suite that runs against every runtime. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../node/diagnostics/errors.ts'
import type {
  ContainerKey,
  ContainerRun,
  LogLine,
  Runtime,
  RuntimeEvent,
} from '../../node/runtime/runtime.ts'
import type { ContainerSpec, PodPort } from '../../scheduler/index.ts'

/** One machine with one runtime. Each `open` returns the handle that one run of a daemon would have. */
export type RuntimeFixture = {
  open(owner: { readonly cluster: string; readonly node: string }): Promise<Runtime>
  /** Null if commands run without an image. */
  readonly image: string | null
  close(): Promise<void>
}

const CLUSTER = 'contract'
const GRACE_MS = 5_000
const EVENT_DEADLINE_MS = 60_000

/** A shell step that waits for one `COMMANDS.proceed`. Only that orders the lines of different streams. */
export const WAIT_STEP = 'until [ -s proceed ]; do sleep 0.05; done; rm proceed'

/** Commands that every implementation supports: real runtimes run them, and the fake host simulates them. */
export const COMMANDS = {
  sleep: ['sleep', '1000'],
  exitThree: ['sh', '-c', 'exit 3'],
  stubborn: ['sh', '-c', "trap '' TERM; echo trapped; while :; do sleep 0.1; done"],
  talk: ['sh', '-c', `echo one; ${WAIT_STEP}; echo two >&2; ${WAIT_STEP}; echo three; exec sleep 1000`],
  proceed: ['sh', '-c', 'echo > proceed'],
  talkAndEnd: ['sh', '-c', 'echo one; sleep 1; echo two'],
  missing: ['no-such-command-anywhere', '--help'],
  echoOut: ['sh', '-c', 'echo out; exit 5'],
  leaveBehind: ['sh', '-c', 'sleep 1000 & echo checked'],
  flood: ['sh', '-c', 'head -c 100000 /dev/zero | tr "\\0" x'],
} as const

export type RuntimeSuite = ReturnType<typeof suite<RuntimeContext>>

export type RuntimeContext = {
  fixture: RuntimeFixture
  runtime: Runtime
  events: RuntimeEvent[]
  /** Builds the run of a new pod. */
  make(command: readonly string[], over?: Partial<ContainerSpec>, ports?: readonly PodPort[]): ContainerRun
}

let podCount = 0

type Seen<T> = T | undefined | null | false

export const until = async <T>(what: string, check: () => Seen<T> | Promise<Seen<T>>): Promise<T> => {
  const deadlineMs = performance.now() + EVENT_DEADLINE_MS
  for (;;) {
    const seen = await check()
    if (seen) return seen
    if (performance.now() > deadlineMs) throw new Error(`waited ${EVENT_DEADLINE_MS} ms for ${what}`)
    await new Promise(resolve => setTimeout(resolve, 10))
  }
}

export const prepared = async (runtime: Runtime, run: ContainerRun): Promise<ContainerRun> => {
  await runtime.prepare(run, { signal: new AbortController().signal, progress() {} })
  return run
}

export const failureFrom = async (work: Promise<unknown>): Promise<Failure> => {
  try {
    await work
  } catch (thrown) {
    assert.instance(thrown, Failure)
    return thrown as Failure
  }
  throw new Error('expected a failure')
}

const collect = async (lines: AsyncIterable<LogLine>): Promise<LogLine[]> => {
  const all: LogLine[] = []
  for await (const line of lines) all.push(line)
  return all
}

export const makeRun = (
  owner: { readonly cluster: string; readonly node: string },
  image: string | null,
  command: readonly string[],
  over: Partial<ContainerSpec> = {},
  ports: readonly PodPort[] = [],
): ContainerRun => {
  const pod = `pod${String(++podCount).padStart(5, '0')}${process.pid}`
  const spec: ContainerSpec = {
    name: 'main',
    image,
    command,
    env: {},
    ports: [],
    resources: { cpuMillis: 0, memoryBytes: 0 },
    health: null,
    ...over,
  }
  const key: ContainerKey = { ...owner, pod, podName: `story.${podCount}`, container: spec.name }
  return {
    key,
    spec,
    ports,
    address: '127.0.0.1',
    pod: { firstContainer: spec.name, ports },
    env: { TUTTI_NODE: owner.node },
  }
}

/** Registers the contract tests. The caller adds runtime-specific tests and runs the suite. */
export const runtimeContract = (name: string, setUp: () => Promise<RuntimeFixture>): RuntimeSuite => {
  const contract = suite<RuntimeContext>(`runtime contract: ${name}`)
  const owner = { cluster: CLUSTER, node: 'ash' }
  const own = async (runtime: Runtime, run: ContainerRun) =>
    (await runtime.list()).filter(({ key }) => key.pod === run.key.pod)

  contract.before(async context => {
    context.fixture = await setUp()
    context.make = (command, over, ports) => makeRun(owner, context.fixture.image, command, over, ports)
  })

  contract.before.each(async context => {
    context.runtime = await context.fixture.open(owner)
    const events: RuntimeEvent[] = []
    context.events = events
    context.runtime.subscribe(event => events.push(event))
  })

  contract.after.each(async ({ runtime }) => {
    for (const { key } of await runtime.list()) await runtime.remove(key)
    await runtime.close()
  })

  contract.after(async ({ fixture }) => fixture?.close())

  const exitOf = (events: readonly RuntimeEvent[], run: ContainerRun) =>
    until(`the exit of ${run.key.podName}`, () =>
      events.find(event => event.type === 'exited' && event.key.pod === run.key.pod),
    ) as Promise<RuntimeEvent & { type: 'exited' }>

  contract('capacity reports CPU and memory', async ({ runtime }) => {
    const { cpuMillis, memoryBytes } = await runtime.capacity()
    assert.ok(cpuMillis >= 1_000)
    assert.ok(memoryBytes > 0)
  })

  contract('a started container runs and is listed with its key', async ({ runtime, make }) => {
    const run = await prepared(runtime, make(COMMANDS.sleep))
    const state = await runtime.start(run)
    assert.is(state.state, 'running')
    assert.equal(state.key, run.key)
    assert.equal(await own(runtime, run), [
      { ...state, startedAtMs: (await own(runtime, run))[0]?.startedAtMs },
    ])
  })

  contract('start is idempotent for a running container', async ({ runtime, make }) => {
    const run = await prepared(runtime, make(COMMANDS.sleep))
    const [first, second] = await Promise.all([runtime.start(run), runtime.start(run)])
    const third = await runtime.start(run)
    assert.is(second.runtimeId, first.runtimeId)
    assert.is(third.runtimeId, first.runtimeId)
    assert.is((await own(runtime, run)).length, 1)
  })

  contract('an exit code is reported once, and stays listed', async ({ runtime, make, events }) => {
    const run = await prepared(runtime, make(COMMANDS.exitThree))
    const { runtimeId } = await runtime.start(run)
    const exit = await exitOf(events, run)
    assert.equal(exit, { type: 'exited', key: run.key, runtimeId, exitCode: 3, outOfMemory: false })
    const [listed] = await own(runtime, run)
    assert.is(listed?.state, 'exited')
    assert.is(listed?.exitCode, 3)
    assert.is(listed?.runtimeId, runtimeId)
    assert.is(events.filter(event => event.type === 'exited' && event.key.pod === run.key.pod).length, 1)
  })

  contract(
    'starting an exited container creates a new run that replaces the previous one',
    async ({ runtime, make, events }) => {
      const run = await prepared(runtime, make(COMMANDS.exitThree))
      const first = await runtime.start(run)
      await exitOf(events, run)
      const again: ContainerRun = { ...run, spec: { ...run.spec, command: COMMANDS.sleep } }
      const second = await runtime.start(again)
      assert.is.not(second.runtimeId, first.runtimeId)
      const listed = await own(runtime, run)
      assert.equal(
        listed.map(state => [state.runtimeId, state.state]),
        [[second.runtimeId, 'running']],
      )
    },
  )

  contract('stop sends SIGTERM, and returns on exit', async ({ runtime, make, events }) => {
    const run = await prepared(runtime, make(COMMANDS.sleep))
    await runtime.start(run)
    const beganMs = performance.now()
    await runtime.stop(run.key, GRACE_MS)
    assert.ok(performance.now() - beganMs < GRACE_MS)
    assert.is((await own(runtime, run))[0]?.state, 'exited')
    assert.is((await exitOf(events, run)).exitCode, 143)
  })

  contract('stop sends SIGKILL after the grace period', async ({ runtime, make, events }) => {
    const run = await prepared(runtime, make(COMMANDS.stubborn))
    await runtime.start(run)
    const signal = AbortSignal.timeout(EVENT_DEADLINE_MS)
    for await (const _trapped of runtime.logs(run.key, { follow: true, tail: null, signal })) break
    const beganMs = performance.now()
    await runtime.stop(run.key, 1_000)
    const tookMs = performance.now() - beganMs
    assert.ok(tookMs > 900 && tookMs < GRACE_MS, `it took ${tookMs} ms`)
    assert.is((await exitOf(events, run)).exitCode, 137)
  })

  contract('stopping or removing an unknown container succeeds', async ({ runtime, make }) => {
    const run = make(COMMANDS.sleep)
    await runtime.stop(run.key, 100)
    await runtime.remove(run.key)
    await runtime.remove(run.key)
  })

  contract('remove kills a running container and unlists it', async ({ runtime, make, events }) => {
    const run = await prepared(runtime, make(COMMANDS.sleep))
    await runtime.start(run)
    await runtime.remove(run.key)
    assert.equal(await own(runtime, run), [])
    assert.is((await exitOf(events, run)).exitCode, 137)
  })

  contract(
    'a restarted node finds running containers, and receives their exit events',
    async ({ runtime, make, fixture, events }) => {
      const run = await prepared(runtime, make(COMMANDS.sleep))
      const state = await runtime.start(run)
      const laterEvents: RuntimeEvent[] = []
      const later = await fixture.open(owner)
      try {
        later.subscribe(event => laterEvents.push(event))
        const [found] = await own(later, run)
        assert.is(found?.runtimeId, state.runtimeId)
        assert.equal(found?.probe, state.probe)
        assert.is((await later.start(run)).runtimeId, state.runtimeId)
        // Stopping through the first handle simulates a container crash for the second.
        await runtime.stop(run.key, GRACE_MS)
        assert.is((await exitOf(laterEvents, run)).runtimeId, state.runtimeId)
        assert.is((await exitOf(events, run)).runtimeId, state.runtimeId)
      } finally {
        await later.close()
      }
    },
  )

  contract('an unobserved exit is listed with its exit code', async ({ runtime, make, fixture }) => {
    const run = await prepared(runtime, make(['sh', '-c', 'sleep 0.5; exit 4']))
    const early = await fixture.open(owner)
    await early.start(run)
    await early.close()
    const found = await until('the exit', async () =>
      (await own(runtime, run)).find(one => one.state === 'exited'),
    )
    assert.is(found.exitCode, 4)
  })

  contract('containers of other nodes and clusters are not listed', async ({ runtime, make, fixture }) => {
    const run = await prepared(runtime, make(COMMANDS.sleep))
    await runtime.start(run)
    for (const other of [
      { cluster: CLUSTER, node: 'elm' },
      { cluster: 'elsewhere', node: 'ash' },
    ]) {
      const foreign = await fixture.open(other)
      assert.equal(await own(foreign, run), [])
      await foreign.close()
    }
  })

  contract('a missing command fails to start, and leaves no container', async ({ runtime, make }) => {
    const run = make(COMMANDS.missing)
    const failure = await failureFrom(prepared(runtime, run).then(() => runtime.start(run)))
    assert.is(failure.code, 'E_COMMAND_INVALID')
    assert.match(failure.message, /no-such-command-anywhere/)
    assert.equal(await own(runtime, run), [])
  })

  contract('a missing image fails with E_IMAGE_MISSING', async ({ runtime, make }) => {
    const run = make(COMMANDS.sleep, { image: 'registry.invalid/nothing:1' })
    const failure = await failureFrom(prepared(runtime, run))
    assert.is(failure.code, 'E_IMAGE_MISSING')
    assert.match(failure.message, /registry\.invalid\/nothing:1/)
  })

  contract('exec returns the exit code and the output, truncated to 4 KiB', async ({ runtime, make }) => {
    const run = await prepared(runtime, make(COMMANDS.sleep))
    await runtime.start(run)
    const result = await runtime.exec(run.key, COMMANDS.echoOut, { timeoutMs: 5_000 })
    assert.is(result.exitCode, 5)
    assert.is(result.output.trim(), 'out')
    const flood = await runtime.exec(run.key, COMMANDS.flood, { timeoutMs: 5_000 })
    assert.is(flood.exitCode, 0)
    assert.is(flood.output.length, 4_096)
  })

  contract('an exec that hangs times out', async ({ runtime, make }) => {
    const run = await prepared(runtime, make(COMMANDS.sleep))
    await runtime.start(run)
    const beganMs = performance.now()
    const failure = await failureFrom(runtime.exec(run.key, COMMANDS.sleep, { timeoutMs: 500 }))
    assert.is(failure.code, 'E_TIMEOUT')
    assert.ok(performance.now() - beganMs < 3_000)
  })

  contract('an exec that leaves a background process returns its own exit code', async context => {
    const { runtime, make } = context
    const run = await prepared(runtime, make(COMMANDS.sleep))
    await runtime.start(run)
    const result = await runtime.exec(run.key, COMMANDS.leaveBehind, { timeoutMs: 5_000 })
    assert.equal([result.exitCode, result.output.trim()], [0, 'checked'])
  })

  contract('exec fails in a container that is not running', async ({ runtime, make }) => {
    const failure = await failureFrom(
      runtime.exec(make(COMMANDS.sleep).key, COMMANDS.echoOut, { timeoutMs: 500 }),
    )
    assert.is(failure.code, 'E_NOT_FOUND')
  })

  contract('logs are read in full or by tail', async ({ runtime, make, events }) => {
    const run = await prepared(runtime, make(COMMANDS.talkAndEnd))
    const beganMs = Date.now()
    await runtime.start(run)
    await exitOf(events, run)
    const signal = new AbortController().signal
    const all = await collect(runtime.logs(run.key, { follow: false, tail: null, signal }))
    assert.equal(
      all.map(({ line }) => line),
      ['one', 'two'],
    )
    for (const { atMs } of all) assert.ok(Math.abs(atMs - beganMs) < 60_000)
    const last = await collect(runtime.logs(run.key, { follow: false, tail: 1, signal }))
    assert.equal(
      last.map(({ line }) => line),
      ['two'],
    )
  })

  contract('following logs stops when the container exits', async ({ runtime, make }) => {
    const run = await prepared(runtime, make(COMMANDS.talkAndEnd))
    await runtime.start(run)
    const signal = new AbortController().signal
    const lines = await collect(runtime.logs(run.key, { follow: true, tail: null, signal }))
    assert.equal(
      lines.map(({ line }) => line),
      ['one', 'two'],
    )
  })

  contract('logs of previous runs are retained until removal', async ({ runtime, make, events }) => {
    const run = await prepared(runtime, make(COMMANDS.talkAndEnd))
    const first = await runtime.start(run)
    await exitOf(events, run)
    const second = await runtime.start({ ...run, spec: { ...run.spec, command: COMMANDS.sleep } })
    assert.equal(await runtime.runs(run.key), [first.runtimeId, second.runtimeId])
    const how = { follow: false, tail: null, signal: new AbortController().signal }
    const linesOf = async (id: string) =>
      (await collect(runtime.logs(run.key, { ...how, run: id }))).map(({ line }) => line)
    assert.equal(await linesOf(first.runtimeId), ['one', 'two'])
    await runtime.remove(run.key)
    assert.equal(await runtime.runs(run.key), [])
    assert.equal(await linesOf(first.runtimeId), [])
  })

  contract('logs of an unknown container are empty', async ({ runtime, make }) => {
    const signal = new AbortController().signal
    assert.equal(await collect(runtime.logs(make([]).key, { follow: true, tail: 5, signal })), [])
  })

  return contract
}
