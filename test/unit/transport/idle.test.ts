/** Connections to non-persistent peers are closed when idle, and never while in use. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { IDLE_MS_MAX, IdleConnections, RESTING_MS } from '../../../node/transport/idle.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const CHECK_MS = 20_000

const idleOf = (...peers: readonly string[]) => {
  const clock = virtualClock()
  const open = new Map(peers.map(peer => [peer, { peer, callCount: 0 }]))
  const closed: string[] = []
  const idle = new IdleConnections({
    clock,
    connections: () => open.values(),
    close: ({ peer }) => {
      closed.push(peer)
      open.delete(peer)
    },
  })
  return { clock, open, closed, idle }
}

test('a small cluster keeps all connections and needs no timer', () => {
  const { clock, open, closed, idle } = idleOf('oak')
  idle.keep(null)
  clock.advance(10 * IDLE_MS_MAX)
  assert.equal(closed, [])
  assert.not(idle.isResting(open.get('oak')!))
})

test('the connection to a peer that is not persistent closes when it is idle', () => {
  const { clock, closed, idle } = idleOf('oak', 'elm', 'fir')
  idle.keep(new Set(['oak']))
  for (let passedMs = 0; passedMs < IDLE_MS_MAX; passedMs += CHECK_MS) {
    idle.used('elm')
    clock.advance(CHECK_MS)
  }
  assert.equal(closed, ['fir'])
  clock.advance(IDLE_MS_MAX)
  assert.equal(closed, ['fir', 'elm'])
})

test('a running call keeps its connection, and the idle time begins at its end', () => {
  const { clock, open, closed, idle } = idleOf('elm')
  idle.keep(new Set())
  open.get('elm')!.callCount = 1
  clock.advance(10 * IDLE_MS_MAX)
  open.get('elm')!.callCount = 0
  clock.advance(IDLE_MS_MAX - CHECK_MS)
  assert.equal(closed, [])
  clock.advance(2 * CHECK_MS)
  assert.equal(closed, ['elm'])
})

test('a close is expected after a long idle time, and never from a persistent peer', () => {
  const { clock, open, idle } = idleOf('oak', 'elm')
  idle.keep(new Set(['oak']))
  idle.used('elm')
  clock.advance(RESTING_MS - 1)
  assert.not(idle.isResting(open.get('elm')!))
  clock.advance(1)
  assert.ok(idle.isResting(open.get('elm')!))
  assert.not(idle.isResting(open.get('oak')!))
})

test('a cluster that shrinks keeps all its connections again', () => {
  const { clock, closed, idle } = idleOf('elm')
  idle.keep(new Set())
  clock.advance(IDLE_MS_MAX - CHECK_MS)
  idle.keep(null)
  clock.advance(10 * IDLE_MS_MAX)
  assert.equal(closed, [])
})

test.run()
