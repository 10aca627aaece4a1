import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { createReadLogs } from '../../../../node/api/operations/logs.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import type { LogView } from '../../../../node/dialects/native/schema/api.ts'
import { podTarget } from '../../../../node/dialects/native/views/target.ts'
import type { LocalLogLine, LocalLogs } from '../../../../node/peers/local-logs.ts'
import type { PeerApi } from '../../../../node/peers/peer-api.ts'
import { AT_MS, apiWorld, spec } from '../../../harness/api/world.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

type Source = (options: {
  follow: boolean
  tail: number | null
  signal: AbortSignal
}) => AsyncIterable<LocalLogLine>

const line = (atMs: number, text: string): LocalLogLine => ({
  container: 'main',
  atMs: AT_MS + atMs,
  stream: 'stdout',
  line: text,
})

const finite = (...lines: readonly LocalLogLine[]): Source =>
  async function* ({ tail }) {
    yield* tail === null ? lines : lines.slice(Math.max(0, lines.length - tail))
  }

const fail = (failure: Failure): Source =>
  // biome-ignore lint/correctness/useYield: a source that fails before its first line
  async function* () {
    throw failure
  }

/** A source that yields its lines, and then stays open until it is aborted. */
const endlessAfter = (...lines: readonly LocalLogLine[]): Source =>
  async function* ({ signal, tail }) {
    yield* tail === null ? lines : lines.slice(Math.max(0, lines.length - tail))
    await new Promise<void>(resolve => {
      if (signal.aborted) resolve()
      signal.addEventListener('abort', () => resolve())
    })
  }

/**
 * Sets up logs of a workload `web` with `count` pods. `sources` has, for each slot, what its node returns on each
 * attempt.
 */
const logsOf = (count: number, sources: Record<number, Source[]>) => {
  const world = apiWorld(['ash', 'birch', 'cedar'])
  world.apply(spec('web', { count }))
  world.settle()
  const clock = virtualClock(AT_MS)
  const gateway = createGateway({ consensus: world.deps('ash').consensus, clock })
  const opened: { podId: string; slot: number; where: 'here' | 'there'; tail: number | null }[] = []
  const open = (podId: string, where: 'here' | 'there', options: Parameters<LocalLogs>[2]) => {
    const slot = world.log.state.pods.get(podId as never)?.slot ?? 0
    opened.push({ podId, slot, where, tail: options.tail })
    const next = sources[slot]?.shift()
    if (next === undefined) throw new Failure('E_NOT_FOUND', 'no logs are kept')
    return next(options)
  }
  async function* guarded(podId: string, where: 'here' | 'there', options: Parameters<LocalLogs>[2]) {
    yield* open(podId, where, options)
  }
  const localLogs: LocalLogs = (podId, _container, options) => guarded(podId, 'here', options)
  const peers: Pick<PeerApi, 'logs'> = {
    logs: (_peer, podId, _container, options) => guarded(podId, 'there', options),
  }
  const readLogs = createReadLogs({ gateway, peers, localLogs, selfId: 'peer-ash', clock })
  const abort = new AbortController()
  const read = (
    text: string,
    options: { follow?: boolean; tail?: number | null; isPrevious?: boolean; sinceMs?: number } = {},
  ): AsyncIterable<LogView> =>
    readLogs({
      target: podTarget(world.log.state, text),
      container: null,
      follow: options.follow ?? false,
      tail: options.tail ?? null,
      isPrevious: options.isPrevious ?? false,
      sinceMs: options.sinceMs ?? 0,
      signal: abort.signal,
    })
  return { world, clock, read, opened, abort }
}

const textsOf = async (views: AsyncIterable<LogView>): Promise<string[]> => {
  const all: string[] = []
  for await (const view of views) all.push(`${view.pod} ${view.stream === 'gap' ? 'GAP ' : ''}${view.line}`)
  return all
}

const flushMicrotasks = async (): Promise<void> => {
  for (let turn = 0; turn < 200; turn++) await Promise.resolve()
}

test('lines of several pods are fetched from their nodes and merged by time', async () => {
  const { read, opened } = logsOf(3, {
    1: [finite(line(1, 'a'), line(5, 'e'))],
    2: [finite(line(2, 'b'))],
    3: [finite(line(3, 'c'), line(4, 'd'))],
  })
  assert.equal(await textsOf(read('web')), ['web.1 a', 'web.2 b', 'web.3 c', 'web.3 d', 'web.1 e'])
  assert.is(opened.filter(({ where }) => where === 'here').length, 1)
  assert.is(opened.filter(({ where }) => where === 'there').length, 2)
})

test('tail applies to each pod', async () => {
  const { read } = logsOf(1, { 1: [finite(line(1, 'a'), line(2, 'b'), line(3, 'c'))] })
  assert.equal(await textsOf(read('web', { tail: 2 })), ['web.1 b', 'web.1 c'])
})

test('an unreachable node causes a gap, and the other nodes are still read', async () => {
  const unreachable = fail(new Failure('E_UNREACHABLE', 'node birch does not answer'))
  const { read } = logsOf(2, { 1: [unreachable], 2: [finite(line(1, 'b'))] })
  const texts = await textsOf(read('web'))
  assert.equal(texts.sort(), ['web.1 GAP node birch does not answer', 'web.2 b'])
})

test('the previous logs of a new pod are those of the failed pod in its slot', async () => {
  const { world, read, opened } = logsOf(1, { 1: [finite(line(1, 'a'))] })
  const [failed] = world.log.state.pods.values()
  world.report({ id: failed!.id, state: 'failed' })
  world.log.commit({ type: 'workload/Restart', name: 'web', atMs: AT_MS })
  world.settle()
  const pods = [...world.log.state.pods.values()]
  assert.equal(
    pods.map(({ state }) => state),
    ['failed', 'running'],
  )
  assert.equal(await textsOf(read('web', { isPrevious: true })), ['web.1 a'])
  assert.equal(
    opened.map(({ podId }) => podId),
    [failed!.id],
  )
})

test('a slot target reads only that slot', async () => {
  const { read } = logsOf(2, { 1: [finite(line(1, 'a'))], 2: [finite(line(2, 'b'))] })
  assert.equal(await textsOf(read('web.2')), ['web.2 b'])
})

test('a new pod is followed from its first line', async () => {
  const { world, read, clock, opened, abort } = logsOf(1, {
    1: [endlessAfter(line(1, 'old'), line(1, 'a'))],
    2: [endlessAfter(line(2, 'b'))],
  })
  const texts = textsOf(read('web', { follow: true, tail: 0 }))
  await flushMicrotasks()
  world.log.commit({ type: 'workload/Scale', name: 'web', count: 2, atMs: AT_MS })
  world.settle()
  await flushMicrotasks()
  clock.advance(1_500)
  await flushMicrotasks()
  abort.abort()
  assert.equal(await texts, ['web.2 b'])
  assert.equal(
    opened.map(({ slot, tail }) => [slot, tail]),
    [
      [1, 0],
      [2, null],
    ],
  )
})

test('an interruption causes one gap, and no line is repeated', async () => {
  const cut: Source = async function* () {
    yield line(1, 'a')
    yield line(2, 'b')
    throw new Failure('E_UNREACHABLE', 'node birch does not answer')
  }
  const still = fail(new Failure('E_UNREACHABLE', 'node birch does not answer'))
  const back = endlessAfter(line(1, 'a'), line(2, 'b'), line(3, 'c'))
  const { read, clock, abort } = logsOf(1, { 1: [cut, still, back] })
  const texts = textsOf(read('web', { follow: true }))
  for (let round = 0; round < 3; round++) {
    await flushMicrotasks()
    clock.advance(2_000)
  }
  await flushMicrotasks()
  abort.abort()
  assert.equal(await texts, ['web.1 a', 'web.1 b', 'web.1 GAP node birch does not answer', 'web.1 c'])
})

test('followed lines are ordered by time, but an idle pod delays the others only briefly', async () => {
  const { read, clock, abort } = logsOf(3, {
    1: [endlessAfter(line(1, 'a'), line(4, 'd'))],
    2: [endlessAfter(line(2, 'b'), line(3, 'c'), line(5, 'e'))],
    3: [endlessAfter()],
  })
  const seen: string[] = []
  const reading = (async () => {
    for await (const view of read('web', { follow: true })) seen.push(view.line)
  })()
  await flushMicrotasks()
  assert.equal(seen, [], 'the third pod may still send an earlier line')
  for (let round = 0; round < 3; round++) {
    clock.advance(1_500)
    await flushMicrotasks()
  }
  assert.equal(seen, ['a', 'b', 'c', 'd', 'e'])
  abort.abort()
  await reading
})

test('after an interruption each line is sent exactly once, even with equal timestamps', async () => {
  const cut = (...lines: readonly LocalLogLine[]): Source =>
    async function* () {
      yield* lines
      throw new Failure('E_UNREACHABLE', 'node birch does not answer')
    }
  const error = { ...line(7, 'error'), stream: 'stderr' } as const
  const { read, clock, abort } = logsOf(1, {
    1: [
      cut(line(1, 'a'), line(7, 'x'), line(7, 'x')),
      endlessAfter(line(1, 'a'), error, line(7, 'x'), line(7, 'x'), line(7, 'x'), line(8, 'y')),
    ],
  })
  const texts = textsOf(read('web', { follow: true }))
  await flushMicrotasks()
  clock.advance(2_000)
  await flushMicrotasks()
  abort.abort()
  const gap = 'web.1 GAP node birch does not answer'
  assert.equal(await texts, ['web.1 a', 'web.1 x', 'web.1 x', gap, 'web.1 error', 'web.1 x', 'web.1 y'])
})

test('following a pod by id ends when the pod terminates', async () => {
  const { world, read } = logsOf(1, { 1: [finite(line(1, 'a'))] })
  const [pod] = world.log.state.pods.values()
  world.report({ id: pod!.id, state: 'stopped' })
  assert.equal(await textsOf(read(pod!.id, { follow: true })), ['web.1 a'])
})

test('a pod that has not started yet causes no gap', async () => {
  const { read, clock, abort } = logsOf(1, {
    1: [fail(new Failure('E_NOT_FOUND', 'not started')), endlessAfter(line(1, 'a'))],
  })
  const texts = textsOf(read('web', { follow: true }))
  await flushMicrotasks()
  clock.advance(2_000)
  await flushMicrotasks()
  abort.abort()
  assert.equal(await texts, ['web.1 a'])
})

test('a slow reader applies backpressure to the nodes', async () => {
  let givenCount = 0
  const endless: Source = async function* () {
    for (;;) yield line(++givenCount, 'x')
  }
  const { read, abort } = logsOf(1, { 1: [endless] })
  const views = read('web', { follow: true })[Symbol.asyncIterator]()
  await views.next()
  await flushMicrotasks()
  assert.ok(givenCount <= 3, `${givenCount} lines were read ahead of the reader`)
  abort.abort()
  await views.return?.()
})

test('a request for too many pods is rejected immediately', () => {
  const { read } = logsOf(101, {})
  assert.throws(
    () => read('web'),
    (thrown: unknown) => thrown instanceof Failure && thrown.code === 'E_INVALID',
  )
})

test.run()
