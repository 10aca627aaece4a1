import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createLogsOf } from '../../../node/agent/logs.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { ContainerState, LogLine, Runtime } from '../../../node/runtime/runtime.ts'
import { emptyState, type Pod, type PodId, type State } from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const POD = 'p1' as PodId
type LogOptions = Parameters<Runtime['logs']>[1]

const container = (name: string, runtimeId: string): ContainerState => ({
  key: { cluster: 'c', node: 'n', pod: POD, podName: 'web.1', container: name },
  runtimeId,
  state: 'running',
  exitCode: null,
  outOfMemory: false,
  startedAtMs: 0,
  probe: { address: '', ports: {} },
})

const stateWith = (over: Partial<Pod> | null): State => {
  const pods =
    over === null
      ? []
      : [[POD, { id: POD, state: 'running', containers: [], ...over } as unknown as Pod] as const]
  return { ...emptyState(), pods: new Map(pods) }
}

const lines = (...all: [atMs: number, line: string][]): LogLine[] =>
  all.map(([atMs, line]) => ({ atMs, stream: 'stdout', line }))

/**
 * `outputs` has the lines of each run, oldest first. A run is named `CONTAINER` or `CONTAINER#NUMBER`, and the last run
 * of each container is the current one.
 */
const world = (outputs: Record<string, LogLine[]>) => {
  const clock = virtualClock()
  const runsOf = (name: string) => Object.keys(outputs).filter(run => run.split('#')[0] === name)
  const names = [...new Set(Object.keys(outputs).map(run => run.split('#')[0] ?? run))]
  const containers = names.map(name => container(name, runsOf(name).at(-1) ?? name))
  const fake = { state: stateWith({}), containers, requests: [] as LogOptions[] }
  const runtime: Pick<Runtime, 'list' | 'runs' | 'logs'> = {
    list: async () => fake.containers,
    runs: async key => {
      const current = fake.containers.find(other => other.key.container === key.container)
      const runs = runsOf(key.container)
      return current === undefined || runs.includes(current.runtimeId) ? runs : [...runs, current.runtimeId]
    },
    async *logs(_key, options) {
      fake.requests.push(options)
      const lines = outputs[options.run ?? ''] ?? []
      yield* options.tail === null ? lines : lines.slice(Math.max(0, lines.length - options.tail))
    },
  }
  return { clock, fake, logsOf: createLogsOf({ runtime, clock, state: () => fake.state }) }
}

const signal = new AbortController().signal
const past = { follow: false, tail: null, signal }

const read = async (source: AsyncIterable<{ container: string; line: string }>): Promise<string[]> => {
  const all: string[] = []
  for await (const { container: name, line } of source) all.push(`${name} ${line}`)
  return all
}

test("the logs of a pod's containers are merged by time", async () => {
  const { logsOf } = world({ main: lines([1, 'a'], [4, 'd'], [5, 'e']), side: lines([2, 'b'], [3, 'c']) })
  assert.equal(await read(logsOf(POD, null, past)), ['main a', 'side b', 'side c', 'main d', 'main e'])
})

test('one container can be selected, and the options are passed to the runtime', async () => {
  const { logsOf, fake } = world({ main: lines([1, 'a']), side: lines([2, 'b']) })
  assert.equal(await read(logsOf(POD, 'side', { ...past, tail: 7 })), ['side b'])
  assert.equal(
    fake.requests.map(({ tail, follow }) => [tail, follow]),
    [[7, false]],
  )
})

test('an unknown pod or container fails with E_NOT_FOUND', async () => {
  const { logsOf, fake } = world({ main: [] })
  const failureOf = async (source: AsyncIterable<unknown>): Promise<Failure> => {
    try {
      for await (const _ of source);
    } catch (thrown) {
      return thrown as Failure
    }
    throw new Error('it should have failed')
  }
  const wrong = await failureOf(logsOf(POD, 'nobody', past))
  assert.is(wrong.code, 'E_NOT_FOUND')
  assert.is(wrong.hint, 'one of main')
  fake.containers = []
  fake.state = stateWith(null)
  assert.instance(await failureOf(logsOf(POD, null, past)), Failure)
})

test('following continues with the next run of a container, and stops when the pod terminates', async () => {
  const { logsOf, fake, clock } = world({ 'main#1': lines([1, 'first']) })
  const outputs = read(logsOf(POD, null, { follow: true, tail: 1, signal }))
  const turn = async () => {
    for (let n = 0; n < 5; n++) await new Promise(resolve => setImmediate(resolve))
    clock.advance(600)
  }
  await turn()
  await turn()
  fake.containers = [container('main', 'main#2')]
  await turn()
  await turn()
  fake.state = stateWith({ state: 'failed' })
  await turn()
  assert.equal(await outputs, ['main first'])
  assert.equal(
    fake.requests.map(({ tail }) => tail),
    [1, null],
  )
})

const twoRuns = {
  'main#1': lines([1, 'a'], [2, 'b'], [3, 'c']),
  'main#2': lines([4, 'd']),
  side: lines([2, 'x']),
}

test('the logs of earlier runs come before those of the current run', async () => {
  const { logsOf } = world(twoRuns)
  assert.equal(await read(logsOf(POD, 'main', past)), ['main a', 'main b', 'main c', 'main d'])
})

test('tail counts lines across all runs', async () => {
  for (const [tail, expected] of [
    [0, []],
    [1, ['main d']],
    [3, ['main b', 'main c', 'main d']],
    [9, ['main a', 'main b', 'main c', 'main d']],
  ] as const) {
    const { logsOf } = world(twoRuns)
    assert.equal(await read(logsOf(POD, 'main', { ...past, tail })), [...expected])
  }
})

test('isPrevious returns only the last run that has exited', async () => {
  const { logsOf, fake } = world(twoRuns)
  const previous = { ...past, isPrevious: true }
  assert.equal(await read(logsOf(POD, null, previous)), ['main a', 'main b', 'main c'])
  assert.equal(await read(logsOf(POD, null, { ...previous, tail: 1 })), ['main c'])
  fake.containers = fake.containers.map(each => ({ ...each, state: 'exited' }))
  assert.equal(
    await read(logsOf(POD, 'main', previous)),
    ['main d'],
    'a crashed container that waits for its restart',
  )
})

test('isPrevious fails with E_NOT_FOUND if no container has restarted', async () => {
  const { logsOf } = world({ main: lines([1, 'a']) })
  const failure = await read(logsOf(POD, null, { ...past, isPrevious: true })).catch(thrown => thrown)
  assert.is(failure.code, 'E_NOT_FOUND')
})

test('following a pod without containers waits, and can be aborted', async () => {
  const { logsOf, fake } = world({})
  const abort = new AbortController()
  const outputs = read(logsOf(POD, null, { follow: true, tail: null, signal: abort.signal }))
  await new Promise(resolve => setImmediate(resolve))
  abort.abort()
  assert.equal(await outputs, [])
  assert.equal(fake.requests, [])
})

test.run()
