import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { encodeRequest, parseRequest } from '../../../node/consensus/request.ts'
import { encode } from '../../../node/encoding/codec.ts'
import type { Command } from '../../../scheduler/index.ts'
import { World } from '../scheduler/fixtures.ts'

const port = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const

/** A plan that starts pods of several workloads, with and without ports, between changes of other types. */
const mixedPlan = (): Command => {
  const world = new World().init('ash', 'birch').apply({ name: 'old', count: 3 }).settle()
  world.ok({ type: 'workload/Stop', name: 'old' }).apply({ name: 'plain', count: 40 })
  const { pod } = world.state.workloads.get('plain')!.spec
  const [main] = pod.containers
  world.apply({ name: 'open', count: 5, pod: { ...pod, containers: [{ ...main!, ports: [port] }] } })
  const plan = world.nextPlan()!
  const types = new Set(plan.changes.map(({ type }) => type))
  assert.ok(types.has('start') && types.has('stop'))
  const [first, ...others] = plan.changes
  return { type: 'plan/Apply', atMs: 5, plan: { ...plan, changes: [...others, first!] } }
}

test('a plan survives a round trip through the compact encoding, in the same order', () => {
  const request = { requestId: 'r', command: mixedPlan() }
  assert.equal(parseRequest(encodeRequest(request, 4)), request)
  assert.equal(parseRequest(encodeRequest(request, 3)), request, 'protocol 3 uses the uncompacted encoding')
})

test('a thousand identical pods encode to under 100 bytes each, and share common fields when decoded', () => {
  const { plan, ...command } = mixedPlan() as Extract<Command, { type: 'plan/Apply' }>
  const like = plan.changes.find(change => change.type === 'start')!
  const changes = Array.from({ length: 1_000 }, (_, slot) => ({
    ...like,
    pod: { ...like.pod, id: `${slot}`.padStart(20, '0') as typeof like.pod.id, slot, ports: [] },
  }))
  const bytes = encodeRequest({ requestId: 'r', command: { ...command, plan: { ...plan, changes } } }, 4)
  assert.ok(bytes.byteLength < 100 * changes.length, `${bytes.byteLength} bytes`)
  const read = parseRequest(bytes)?.command
  assert.ok(read?.type === 'plan/Apply')
  const [a, b] = read.plan.changes
  assert.ok(a?.type === 'start' && b?.type === 'start' && a.pod.decision === b.pod.decision)
})

test('a compact plan with an out-of-range index or a missing column is rejected', () => {
  const starts = { type: 'starts', kinds: [{}], nodes: ['ash'], kind: [0], id: ['p'], slot: [1], node: [0] }
  const requestOf = (change: object): Uint8Array =>
    encode({
      requestId: 'r',
      command: { type: 'plan/Apply', atMs: 1, plan: { basedOnIndex: 1, changes: [change] } },
    })
  assert.ok(parseRequest(requestOf(starts)) !== null)
  for (const bad of [{ kind: [1] }, { node: [-1] }, { slot: [] }, { nodes: null }, { kinds: [] }])
    assert.is(parseRequest(requestOf({ ...starts, ...bad })), null, JSON.stringify(bad))
})

test.run()
