// When the leader probes a node's machine, and what it concludes from the responses.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { NodeObservation } from '../../../node/control/node-lifecycle.ts'
import { PROBE_INTERVAL_MS, PROBES_MAX, SILENT_PROBES_MAX, Stalls } from '../../../node/control/stalls.ts'
import type { HostResponse } from '../../../node/transport/transport.ts'

const TIMEOUT_MS = 60_000

const suspect = (facts: Partial<NodeObservation> = {}): NodeObservation => ({
  id: 'ash',
  name: 'ash',
  region: null,
  zone: null,
  state: 'alive',
  gossip: 'suspect',
  accusers: [],
  suspectedMs: 0,
  contactMs: 500,
  contactEveryMs: 0,
  ...facts,
})

const at = (nowMs: number) => ({ timeoutMs: TIMEOUT_MS, nowMs })

/** Gives one response each probe interval, and returns the conclusion after the last. */
const conclude = (responses: readonly HostResponse[], node = suspect()) => {
  const stalls = new Stalls()
  let nowMs = -PROBE_INTERVAL_MS
  for (const response of responses) {
    nowMs += PROBE_INTERVAL_MS
    stalls.noteResponse(stalls.check([node], at(nowMs))[0]!, response, nowMs)
  }
  return stalls.of(node.id, nowMs)
}

test('only a suspected node without Raft contact is probed, and none with a timeout of 0', () => {
  const others: readonly Partial<NodeObservation>[] = [
    { gossip: 'alive' },
    { gossip: 'left' },
    { contactMs: 0 },
    { state: 'dead' },
    { isStopped: true },
  ]
  for (const facts of others) assert.equal(new Stalls().check([suspect(facts)], at(0)), [])
  assert.equal(new Stalls().check([suspect()], { timeoutMs: 0, nowMs: 0 }), [])
  const stalls = new Stalls()
  assert.is(stalls.check([suspect()], at(0)).length, 1)
  assert.equal(stalls.check([suspect()], at(5_000)), [], 'one probe is in flight')
  assert.equal(stalls.of('ash', 5_000), { type: 'unknown' })
})

test('the first failed probe is enough, unless the machine was up: then a few may be lost', () => {
  const silent = Array.from({ length: SILENT_PROBES_MAX }, () => 'silent' as const)
  assert.is(conclude(['silent']).type, 'none')
  assert.is(conclude(['refused']).type, 'none')
  assert.is(conclude(['silent', 'accepted']).type, 'stalled')
  assert.is(conclude(['accepted', 'refused']).type, 'none')
  assert.is(conclude(['accepted', ...silent.slice(1), 'accepted', ...silent.slice(1)]).type, 'stalled')
  assert.is(conclude(['accepted', ...silent]).type, 'none')
})

test('the timeout counts from the first probe, or from the suspicion of a leader that never had contact', () => {
  assert.equal(conclude(['accepted', 'accepted']), {
    type: 'stalled',
    leftMs: TIMEOUT_MS - PROBE_INTERVAL_MS,
  })
  const inherited = suspect({ contactMs: null, suspectedMs: 2 * TIMEOUT_MS })
  assert.equal(conclude(['accepted'], inherited), { type: 'stalled', leftMs: 0 })
})

test('a response from an earlier outage proves nothing', () => {
  const stalls = new Stalls()
  const [old] = stalls.check([suspect()], at(0))
  stalls.check([suspect({ contactMs: 0 })], at(100))
  stalls.check([suspect()], at(200))
  assert.not.ok(stalls.noteResponse(old!, 'accepted', 300))
  assert.equal(stalls.of('ash', 300), { type: 'unknown' })
})

test('the probes in flight are limited, and no node waits behind a repeated probe', () => {
  const stalls = new Stalls()
  const nodes = Array.from({ length: PROBES_MAX + 1 }, (_, number) => suspect({ id: `n${number}` }))
  const first = stalls.check(nodes, at(0))
  assert.is(first.length, PROBES_MAX)
  stalls.noteResponse(first[0]!, 'silent', 400)
  assert.equal(
    stalls.check(nodes, at(5_000)).map(({ id }) => id),
    [`n${PROBES_MAX}`],
  )
})

test.run()
