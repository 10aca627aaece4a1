// Election timeouts and check-quorum grow by the stalls that nodes announce.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultOptions } from '../../../raft/index.ts'
import { Subject, saved } from '../../harness/raft/subject.ts'

const { electionTicksMin: MIN, electionTicksMax: MAX, stallTicksMax } = defaultOptions(50)
const HEARTBEAT = { type: 'heartbeat', term: 1, commit: 1, round: 1 } as const

const stalls = (stallTicks: number) => ({ type: 'stalls', stallTicks }) as const

/** Ticks until the node leaves its role. */
const ticksInRole = (subject: Subject): number => {
  const { role } = subject.raft.status()
  for (let ticks = 1; ticks <= 2 * stallTicksMax; ticks++)
    if (subject.tick(1).raft.status().role !== role) return ticks
  throw new Error(`the node stays ${role}`)
}

const follow = (stallTicks: number): Subject => new Subject(saved()).hear('b', { ...HEARTBEAT, stallTicks })

test('a follower waits for the longer of its own stalls and those of its leader, up to a limit', () => {
  assert.is(ticksInRole(follow(30)), MIN + 30)
  assert.is(ticksInRole(follow(30).step(stalls(40))), MIN + 40)
  assert.is(ticksInRole(follow(1_000_000)), MIN + stallTicksMax)
  assert.is(ticksInRole(follow(30).hear('b', HEARTBEAT)), MIN, 'the leader has recovered')
  const append = { type: 'append', term: 2, prevIndex: 1, prevTerm: 1, entries: [], commit: 1 } as const
  assert.is(ticksInRole(follow(30).hear('c', append)), MIN, 'a new leader has announced nothing')
})

test("pre-votes are refused for the leader's stalls, but not for the voter's own", () => {
  const isGranted = (subject: Subject): boolean => {
    subject.hear('c', { type: 'preVote', term: 2, lastIndex: 9, lastTerm: 1 })
    const message = subject.ready.sendNow[0]?.message
    return message?.type === 'preVoteResult' && message.granted
  }
  assert.not(isGranted(follow(30).tick(MIN + 29)), 'the leader may still be stalled')
  assert.ok(isGranted(follow(0).step(stalls(30)).tick(MIN)), 'a healthy leader would have been heard')
})

test('a reset connection starts a campaign at once, whatever the stalls', () => {
  const reset = { type: 'peerDisconnected', peer: 'b' } as const
  assert.is(follow(30).step(stalls(30)).step(reset).raft.status().role, 'preCandidate')
  const reluctant = follow(30).step(stalls(30)).step({ type: 'reluctance', isReluctant: true })
  assert.ok(ticksInRole(reluctant.step(reset)) < MIN, 'a reluctant node defers only briefly')
})

test('an overloaded candidate waits longer for votes, unless one was rejected', () => {
  const candidate = (): Subject => new Subject(saved()).campaign().persist().step(stalls(30))
  assert.is(ticksInRole(candidate()), MIN + 30)
  assert.is(ticksInRole(candidate().hear('b', { type: 'voteResult', term: 2, granted: false })), MIN)
})

test('a leader waits for the stalls of its quorum before it steps down', () => {
  const leader = (): Subject => new Subject(saved()).leadFully()
  assert.is(ticksInRole(leader()), MAX)
  assert.is(ticksInRole(leader().step(stalls(30))), MAX + 30)
  const response = { type: 'heartbeatResult', term: 2, round: 0, stallTicks: 40 } as const
  assert.is(ticksInRole(leader().hear('b', response)), MAX + 40)
})

test('heartbeats and their responses announce stalls, and have no such field on a healthy node', () => {
  const announced = ({ ready }: Subject): unknown => Reflect.get(ready.sendNow[0]!.message, 'stallTicks')
  assert.is(announced(new Subject(saved()).step(stalls(7)).hear('b', HEARTBEAT)), 7)
  assert.is(announced(follow(7)), undefined)
  assert.is(announced(new Subject(saved()).leadFully().step(stalls(7)).tick(2)), 7)
})

test.run()
