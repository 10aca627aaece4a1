// The doctor's connectivity checks: blocked paths between nodes, and paths that drop large messages.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  checkMtu,
  checkReach,
  type NodeConnectivity,
} from '../../../../node/api/operations/doctor/connectivity.ts'

const view = (
  from: string,
  node: string,
  sight: Partial<NodeConnectivity['sights'][number]> = {},
  mtu = 1_500,
): NodeConnectivity => ({
  from,
  mtu,
  sights: [{ node, tookMs: 1, passesLarge: true, why: null, ...sight }],
})
const unreachable = { tookMs: null, passesLarge: null, why: 'node cedar does not answer' } as const

test('when all nodes reach each other, the slowest path is reported', () => {
  const found = checkReach([view('ash', 'birch'), view('birch', 'ash', { tookMs: 80.5 })])
  assert.equal(
    [found.state, found.text],
    ['ok', 'all 2 paths are open; the slowest is from birch to ash, with a round trip of 80.5 ms'],
  )
  assert.is(checkReach([{ from: 'ash', mtu: null, sights: [] }]).text, 'no other node to reach')
})

test('a blocked path between two other nodes is reported with its direction', () => {
  const found = checkReach([
    view('ash', 'cedar'),
    view('birch', 'cedar', unreachable),
    view('cedar', 'birch'),
  ])
  assert.is(found.state, 'warning')
  assert.is(found.text, 'birch does not reach cedar (node cedar does not answer)')
  assert.match(found.try ?? '', /7701/)
})

test('only the first few of many blocked paths are listed', () => {
  const found = checkReach(Array.from({ length: 40 }, (_, at) => view(`n${at}`, 'cedar', unreachable)))
  assert.match(found.text, /n4 does not reach cedar .*; and 35 more$/)
})

test('a path that loses only large messages is a failure', () => {
  const found = checkMtu([view('ash', 'birch', { passesLarge: false }), view('birch', 'ash')])
  assert.equal(
    [found.state, found.text],
    ['failure', 'small messages pass and large ones are lost from ash to birch'],
  )
})

test('different MTUs are a warning, except for loopback and unknown ones', () => {
  const found = checkMtu([view('ash', 'b', {}, 9_000), view('birch', 'a'), view('cedar', 'a')])
  assert.is(found.state, 'warning')
  assert.match(found.text, /\(birch, cedar 1500, ash 9000\)/)
  assert.is(checkMtu([view('ash', 'b', {}, 65_536), { ...view('birch', 'a'), mtu: null }]).state, 'ok')
})

test('an unreachable node is not reported as an MTU problem', () => {
  assert.is(checkMtu([view('ash', 'birch', unreachable)]).state, 'ok')
})

test('a large message that times out on an overloaded node is no MTU failure', () => {
  const [sender, receiver] = [view('ash', 'birch', { passesLarge: false }), view('birch', 'ash')]
  for (const views of [
    [{ ...sender, lagMs: 900 }, receiver],
    [sender, { ...receiver, lagMs: 900 }],
    [sender, view('cedar', 'birch', { tookMs: 700 })],
  ]) {
    const { state, text } = checkMtu(views)
    assert.is(state, 'warning')
    assert.match(text, 'no response in time to a large message from ash to birch')
  }
  assert.is(checkMtu([sender, receiver, { ...view('cedar', 'ash'), lagMs: 900 }]).state, 'failure')
})

test.run()
