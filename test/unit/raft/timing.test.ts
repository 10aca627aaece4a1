// Rules that depend on ticks: when a node campaigns, votes for others, or aborts a snapshot.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { defaultOptions, emptyConfiguration } from '../../../raft/index.ts'
import { prng } from '../../harness/prng.ts'
import { propose, Subject, saved } from '../../harness/raft/subject.ts'

const OPTIONS = defaultOptions(50)

/** Ticks until the node campaigns. */
const ticksToCampaign = (subject: Subject): number => {
  for (let ticks = 1; ticks <= 2 * OPTIONS.electionTicksMax; ticks++)
    if (subject.tick(1).raft.status().role !== 'follower') return ticks
  throw new Error('the node never campaigns')
}

test('election timeouts use the whole range, and are drawn again in each new term', () => {
  const rng = prng(1, 'timeouts')
  const drawn = new Set<number>()
  for (let round = 0; round < 300; round++) {
    const subject = new Subject(saved(), {}, rng.random)
    for (let term = 2; term < 4; term++) {
      subject.hear('b', { type: 'vote', term, lastIndex: 0, lastTerm: 0, isTransfer: false })
      drawn.add(ticksToCampaign(subject))
    }
  }
  const { electionTicksMin: min, electionTicksMax: max } = OPTIONS
  const all = Array.from({ length: max - min + 1 }, (_, position) => min + position)
  assert.equal(
    [...drawn].sort((a, b) => a - b),
    all,
  )
})

test("a leader's message restarts the election timer, and so does a granted vote", () => {
  const subject = new Subject(saved())
  for (let round = 0; round < 5; round++) {
    subject.tick(OPTIONS.electionTicksMin - 1)
    subject.hear('b', { type: 'heartbeat', term: 1, commit: 1, round })
  }
  assert.is(subject.raft.status().role, 'follower')
  subject.tick(OPTIONS.electionTicksMin - 1)
  subject.hear('c', { type: 'vote', term: 2, lastIndex: 1, lastTerm: 1, isTransfer: true })
  assert.is(subject.raft.status().vote, 'c')
  assert.is(ticksToCampaign(subject), OPTIONS.electionTicksMin)
})

test('quietTicks extends the election timeout, at most to twice its length', () => {
  const { electionTicksMin: min } = OPTIONS
  const heartbeat = { type: 'heartbeat', term: 1, commit: 1, round: 1 } as const
  const timeoutAfter = (quietTicks: number): number =>
    ticksToCampaign(new Subject(saved()).hear('b', { ...heartbeat, quietTicks }))
  assert.is(timeoutAfter(5), min + 5)
  assert.is(timeoutAfter(10 * min), 2 * min)
  const restless = new Subject(saved()).hear('b', { ...heartbeat, quietTicks: 5 }).hear('b', heartbeat)
  assert.is(ticksToCampaign(restless), min, 'the latest heartbeat takes precedence')
})

test('pre-votes are refused while the leader is as quiet as announced', () => {
  const subject = new Subject(saved())
  subject.hear('b', { type: 'heartbeat', term: 1, commit: 1, round: 1, quietTicks: 5 })
  const isGrantedAfter = (ticks: number): boolean => {
    subject.tick(ticks).hear('c', { type: 'preVote', term: 2, lastIndex: 9, lastTerm: 1 })
    const [response] = subject.ready.sendNow.map(({ message }) => message)
    return response?.type === 'preVoteResult' && response.granted
  }
  assert.not(isGrantedAfter(OPTIONS.electionTicksMin + 4))
  assert.ok(isGrantedAfter(1))
})

test('a reluctant node campaigns one election timeout later', () => {
  const { electionTicksMin: min, electionTicksMax: max } = OPTIONS
  const reluctance = (isReluctant: boolean) => ({ type: 'reluctance', isReluctant }) as const
  assert.is(ticksToCampaign(new Subject(saved()).step(reluctance(true))), min + max)
  assert.is(ticksToCampaign(new Subject(saved()).step(reluctance(true)).step(reluctance(true))), min + max)
  assert.is(ticksToCampaign(new Subject(saved()).step(reluctance(true)).step(reluctance(false))), min)
  const late = new Subject(saved()).tick(min - 1).step(reluctance(true))
  assert.is(ticksToCampaign(late), max + 1, 'the ticks that have already elapsed count')
})

/** A leader that sends c a snapshot of entry 2, because it has compacted the entries that c needs. */
const sendingSnapshot = (): Subject => {
  const subject = new Subject(saved()).leadFully()
  subject.step({ type: 'applied', index: 2 }).step({ type: 'compact', index: 2, trailing: 0 }).persist()
  subject.hear('c', { type: 'appendRejected', term: 2, prevIndex: 1, hintIndex: 0, hintTerm: 0 })
  const [read] = subject.ready.snapshotReads
  assert.is(read?.to, 'c')
  assert.is(read?.snapshot.index, 2)
  return subject
}

const peer = (subject: Subject, id: string) => subject.raft.status().peers.find(one => one.id === id)

/** Time passes while all peers respond. */
const wait = (subject: Subject, ticks: number): void => {
  for (let tick = 0; tick < ticks; tick++) {
    subject.hear('b', { type: 'heartbeatResult', term: 2, round: 0 })
    subject.hear('c', { type: 'heartbeatResult', term: 2, round: 0 }).tick(1)
  }
}

test('an unreadable snapshot is aborted after a while, and the peer is probed again', () => {
  const subject = sendingSnapshot()
  subject.step({ type: 'snapshotReadFailed', to: 'c', index: 2 })
  wait(subject, OPTIONS.electionTicksMin - 1)
  assert.is(peer(subject, 'c')?.state, 'snapshot', 'a failed read is not retried at once')
  subject.hear('c', { type: 'heartbeatResult', term: 2, round: 0 }).tick(1)
  assert.ok(subject.ready.facts.some(fact => fact.type === 'snapshotAborted' && fact.to === 'c'))
  assert.is(peer(subject, 'c')?.state, 'probe')
})

test('a peer gets no appends during a snapshot, and the later entries afterwards', () => {
  const subject = sendingSnapshot()
  subject.step(propose(1))
  assert.equal(
    subject.ready.sendNow.map(({ to }) => to),
    ['b'],
  )
  const data = new Uint8Array(4)
  subject.step({ type: 'snapshotBytes', to: 'c', index: 2, offset: 0, data, isLast: true })
  subject.hear('c', { type: 'appended', term: 2, match: 2 })
  const [append] = subject.ready.sendNow.map(({ message }) => message)
  assert.is(append?.type === 'append' && append.entries[0]?.index, 3)
  assert.is(peer(subject, 'c')?.state, 'replicate')
})

test('a peer that was silent for an election timeout gets no snapshot', () => {
  const subject = new Subject(saved()).leadFully()
  for (let tick = 0; tick < OPTIONS.electionTicksMax; tick++)
    subject.hear('b', { type: 'heartbeatResult', term: 2, round: 0 }).tick(1)
  subject.step({ type: 'applied', index: 2 }).step({ type: 'compact', index: 2, trailing: 0 }).persist()
  subject.step(propose(1))
  assert.equal(subject.ready.snapshotReads, [])
})

test("a new node with the cluster's configuration waits until it becomes a voter", () => {
  const configuration = { ...emptyConfiguration, voters: ['b', 'c'], learners: ['a'] }
  const learner = new Subject({
    hardState: { term: 1, vote: null, commit: 1 },
    snapshot: null,
    entries: [{ type: 'configuration', index: 1, term: 1, configuration }],
  })
  assert.throws(() => ticksToCampaign(learner), /never campaigns/)
  learner.hear('b', { type: 'timeoutNow', term: 1 })
  assert.is(learner.raft.status().role, 'follower', 'a learner ignores timeoutNow')
})

test('snapshotReceived refers to the complete snapshot, not to a newer one in progress', () => {
  const configuration = { ...emptyConfiguration, voters: ['a', 'b', 'c'] }
  const snapshot = { index: 9, term: 1, configuration }
  const chunk = (term: number, isLast: boolean) =>
    ({ type: 'installSnapshot', term, snapshot, offset: 0, data: new Uint8Array(4), isLast }) as const
  const subject = new Subject(saved()).hear('b', chunk(2, true)).hear('c', chunk(3, false))
  subject.step({ type: 'snapshotReceived', index: 9 })
  assert.is(subject.ready.install, null)
  subject.hear('c', { ...chunk(3, true), offset: 4 }).step({ type: 'snapshotReceived', index: 9 })
  assert.is(subject.ready.install?.index, 9)
})

test('a leader without a commit in its own term does not make followers up to date', () => {
  const subject = new Subject(saved(1, 1))
  const ageAfter = (ticks: number): number => subject.tick(ticks).raft.status().ticksSinceCommitHeard
  const append = { type: 'append', term: 1, prevIndex: 3, prevTerm: 1, entries: [], commit: 2 } as const
  subject.hear('b', append)
  assert.is(ageAfter(2), 2)
  subject.hear('c', { ...append, term: 2 })
  assert.is(ageAfter(1), 3, 'entry 3 may have been committed by the previous leader')
  const noop = { type: 'noop', index: 4, term: 2 } as const
  subject.hear('c', { ...append, term: 2, entries: [noop], commit: 4 })
  assert.is(ageAfter(0), 0)
  subject.tick(1).hear('c', { type: 'heartbeat', term: 2, commit: 4, commitBeyond: 9, round: 1 })
  assert.is(ageAfter(0), 1, 'a follower behind the commit index is not up to date')
  assert.is(subject.raft.status().commitHeard, 9)
})

test('a snapshot chunk proves that the leader is active, but not what is committed', () => {
  const subject = new Subject(saved(1)).hear('b', { type: 'heartbeat', term: 1, commit: 2, round: 1 }).tick(2)
  const configuration = { ...emptyConfiguration, voters: ['a', 'b', 'c'] }
  const snapshot = { index: 9, term: 1, configuration }
  subject.hear('b', {
    type: 'installSnapshot',
    term: 1,
    snapshot,
    offset: 0,
    data: new Uint8Array(1),
    isLast: false,
  })
  assert.is(subject.raft.status().ticksSinceLeader, 0)
  assert.is(subject.raft.status().ticksSinceCommitHeard, 2)
})

test('the age of a quorum is that of its oldest member, in a joint phase of both quorums', () => {
  const subject = new Subject(saved(1)).leadFully()
  const ageAfter = (ticks: number): number => subject.tick(ticks).raft.status().ticksSinceQuorum
  assert.is(ageAfter(3), 3, 'b was heard last')
  subject.hear('c', { type: 'heartbeatResult', term: 2, round: 0 })
  assert.is(ageAfter(0), 0)
  const changes = [
    { node: 'd', role: 'voter' },
    { node: 'e', role: 'voter' },
    { node: 'b', role: 'removed' },
  ] as const
  subject.step({ type: 'proposeConfiguration', key: 'joint', changes, autoLeave: false })
  assert.is(ageAfter(2), 2)
  subject.hear('d', { type: 'heartbeatResult', term: 2, round: 0 })
  assert.is(ageAfter(0), 2, 'd is not in the outgoing quorum')
  subject.hear('c', { type: 'heartbeatResult', term: 2, round: 0 })
  assert.is(ageAfter(0), 0)
})

test("idle ticks end with the next heartbeat of a leader, or when a follower's leader is overdue", () => {
  const leader = new Subject(saved(), { heartbeatTicks: 4 }).leadFully()
  wait(leader, 1)
  const rests = Array.from({ length: 8 }, () => {
    wait(leader, 1)
    return leader.raft.idleTicks()
  })
  assert.equal(rests.toSorted(), [0, 0, 1, 1, 2, 2, 3, 3])
  leader.step({ type: 'read', key: 'one' })
  assert.is(leader.raft.idleTicks(), 0)

  const follower = new Subject(saved(), { heartbeatTicks: 4 })
  assert.is(follower.raft.idleTicks(), 0, 'the follower knows no leader')
  follower.hear('b', { type: 'heartbeat', term: 1, commit: 1, round: 1 })
  assert.is(follower.raft.idleTicks(), 7)
  assert.is(follower.tick(7).raft.idleTicks(), 0)
  assert.is(follower.tick(1).raft.idleTicks(), 0)
})

test.run()
