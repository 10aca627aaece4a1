import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import type { ClusterEvent, Pod } from '../../../../scheduler/index.ts'
import { AT_MS, apiWorld, spec } from '../../../harness/api/world.ts'
import { fakeLog } from '../../../harness/fake-consensus.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const gatewayOf = (log = fakeLog()) => {
  const world = apiWorld(['ash'], log)
  const { consensus } = world.deps('ash')
  const clock = virtualClock(AT_MS)
  return { world, consensus, clock, gateway: createGateway({ consensus, clock }) }
}

const failureOf = (work: Promise<unknown>): Promise<Failure> =>
  work.then(
    () => assert.unreachable('it should fail') as never,
    (thrown: unknown) => thrown as Failure,
  )

const write = { requestId: 'r1', timeoutMs: 1_000, by: { who: 'local', from: null } }

test('a command is applied once, however often it is retried', async () => {
  const { gateway } = gatewayOf()
  const intent = { type: 'workload/Apply', spec: spec('web'), checkIndex: null } as const
  const first = await gateway.submit(intent, write)
  assert.is(await gateway.submit(intent, write), first)
  assert.is(gateway.state().workloads.get('web')?.createdIndex, first)
})

test('steps after a commit in a transaction are numbered, so a retry that skips one repeats none', async () => {
  const { world, gateway } = gatewayOf()
  for (const name of ['web', 'db']) world.apply(spec(name))
  const scale = (name: string, count: number) =>
    gateway.submit({ type: 'workload/Scale', name, count }, write)
  const counts = () => ['web', 'db'].map(name => gateway.state().workloads.get(name)?.spec.count)
  await gateway.transaction(write, async () => {
    await scale('web', 2)
    await gateway.commit()
    await scale('web', 3)
    await scale('web', 4)
  })
  assert.equal(counts(), [4, 1], 'no step is mistaken for a retry of another')
  await gateway.transaction(write, async () => {
    await gateway.commit()
    await scale('db', 2)
    await scale('web', 3)
    await gateway.transaction(write, () => scale('db', 5))
  })
  assert.equal(counts(), [4, 5], 'the new steps apply, and the repeated one does not')
})

test('a not-found error suggests a similar name', async () => {
  const { world, gateway } = gatewayOf()
  world.apply(spec('web'))
  const failure = await failureOf(gateway.submit({ type: 'workload/Scale', name: 'wbe', count: 2 }, write))
  assert.is(failure.code, 'E_NOT_FOUND')
  assert.is(failure.facts.guess, 'web')
  assert.match(failure.hint ?? '', 'web')
  const strange = await failureOf(
    gateway.submit({ type: 'workload/Stop', name: 'zzz' }, { ...write, requestId: 'r2' }),
  )
  assert.is(strange.hint, 'tutti workloads')
})

test('a command that an older member does not support is rejected, naming that member', async () => {
  const { consensus, clock } = gatewayOf()
  const state = consensus.state()
  const [node] = state.nodes.values()
  const nodes = new Map([[node!.id, { ...node!, protocol: 3 }]])
  const gateway = createGateway({ consensus: { ...consensus, state: () => ({ ...state, nodes }) }, clock })
  const apply = { type: 'workload/Apply', spec: spec('web'), checkIndex: null } as const
  const group = { type: 'group/Apply', commands: [apply] } as const
  const failure = await failureOf(gateway.submit(group, { ...write, requestId: 'group' }))
  assert.is(failure.code, 'E_VERSION')
  assert.match(failure.message, 'node ash does not understand')
  await gateway.submit(apply, write)
})

test('a consensus error says what still works and what to try', async () => {
  const { consensus, gateway } = gatewayOf()
  consensus.fail(new Failure('E_NO_LEADER', 'no leader'))
  const failure = await failureOf(gateway.submit({ type: 'workload/Stop', name: 'web' }, write))
  assert.is(failure.code, 'E_NO_LEADER')
  assert.match(failure.why ?? '', /reads still work/)
  assert.ok(failure.hint)
  assert.is((await failureOf(gateway.read('linear', 10))).code, 'E_NO_LEADER')
  assert.is(await gateway.read('local', 10), gateway.state())
})

test('a bounded read contacts the leader only if the last confirmation is too old', async () => {
  const { consensus, clock, gateway } = gatewayOf()
  const bounded = { ageMsMax: 500 }
  consensus.pretend({ ageMs: 9_000 })
  await gateway.read(bounded, 10)
  assert.is(gateway.status().ageMs, 0, 'the reported age is the confirmed one')
  consensus.fail(new Failure('E_NO_QUORUM', 'no quorum'))
  clock.advance(500)
  assert.is(await gateway.read(bounded, 10), gateway.state())
  assert.is(gateway.status().ageMs, 500)
  clock.advance(1)
  const failure = await failureOf(gateway.read(bounded, 10))
  assert.is(failure.code, 'E_NO_QUORUM')
  assert.match(failure.message, 'no bounded:500ms read is possible now: no quorum')
  assert.match(failure.why ?? '', 'confirmation from it: 501 ms ago')
  assert.match(failure.hint ?? '', 'local')
  consensus.fail(null)
  await gateway.read(bounded, 10)
  assert.is(gateway.status().ageMs, 0)
})

const { signal: never } = new AbortController()

test('row changes start at the requested index, and have the rows before and after', async () => {
  const { world, gateway } = gatewayOf()
  world.apply(spec('web'))
  const created = gateway.state().index
  const scaled = world.log.commit({ type: 'workload/Scale', name: 'web', count: 7, atMs: AT_MS })
  const read = async (fromIndex: number) => {
    const counts: string[] = []
    for await (const item of gateway.changes({ fromIndex, follow: false, signal: never })) {
      assert.ok(!('type' in item) && item.table === 'workload', 'only the workload has changed')
      counts.push(`${item.index}: ${item.before?.spec.count} to ${item.after?.spec.count}`)
    }
    return counts
  }
  assert.equal(await read(created), [`${created}: undefined to 1`, `${scaled}: 1 to 7`])
  assert.equal(await read(scaled), [`${scaled}: 1 to 7`])
  assert.equal(await read(scaled + 1), [])
})

test('a watch from a future index waits for it', async () => {
  const { world, gateway } = gatewayOf()
  const fromIndex = gateway.state().index + 2
  const watched = gateway.changes({ fromIndex, follow: true, signal: never })[Symbol.asyncIterator]()
  const first = watched.next()
  world.apply(spec('early'))
  await Promise.resolve()
  world.apply(spec('web'))
  const { value } = await first
  assert.is('type' in value ? 'gap' : value.index, fromIndex)
  await watched.return?.()
})

test('a watch from a compacted index starts with a gap, but a watch from 0 does not', async () => {
  const { world, gateway } = gatewayOf(fakeLog({ changesKeptMax: 3 }))
  for (const name of ['a', 'b', 'c', 'd', 'e']) world.apply(spec(name))
  const { index } = gateway.state()
  const read = async (fromIndex: number) => {
    const items: (string | number)[] = []
    for await (const item of gateway.changes({ fromIndex, follow: false, signal: never }))
      items.push('type' in item ? `gap ${item.fromIndex}` : item.index)
    return items
  }
  assert.equal(await read(2), ['gap 2', index - 2, index - 1, index])
  assert.equal(await read(0), [index - 2, index - 1, index])
  assert.equal(await read(index - 2), [index - 2, index - 1, index])
})

test('a malformed row does not end an event stream', async () => {
  const { world, gateway, consensus } = gatewayOf()
  const command = { type: 'workload/Stop', name: 'web', atMs: AT_MS } as const
  const pod = { workload: 'web', slot: 1 } as Pod
  const index = gateway.state().index + 1
  const change = { index, atMs: AT_MS, table: 'pod', before: null, after: pod } as const
  consensus.changes().add({ index, command, changes: [change] }, 0)
  world.apply(spec('api'))
  const subjects: string[] = []
  for await (const item of gateway.events({ fromIndex: index, follow: false, signal: never }))
    subjects.push('type' in item ? item.type : item.subject)
  assert.equal(subjects, ['workload/api'])
})

test('events are human-readable descriptions of row changes', async () => {
  const { world, gateway } = gatewayOf()
  const fromIndex = gateway.state().index + 1
  world.apply(spec('web'))
  const events: ClusterEvent[] = []
  for await (const item of gateway.events({ fromIndex, follow: false, signal: never }))
    if (!('type' in item)) events.push(item)
  assert.equal(events, [
    { index: fromIndex, atMs: AT_MS, subject: 'workload/web', verb: 'created', text: 'service, 1 desired' },
  ])
})

test.run()
