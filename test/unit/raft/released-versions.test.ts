// Compatibility with the messages that released versions send and expect, for mixed-version clusters.
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Message } from '../../../raft/index.ts'
import { Subject, saved } from '../../harness/raft/subject.ts'

test('a follower promises no lease, so a leader of a released version asks a quorum for each read', () => {
  const { ready } = new Subject(saved()).hear('b', { type: 'heartbeat', term: 1, commit: 1, round: 7 })
  assert.equal(ready.sendNow, [
    { from: 'a', to: 'b', message: { type: 'heartbeatResult', term: 1, round: 7 } },
  ])
})

test('a lease promise of a released version counts as a plain heartbeat response', () => {
  const leader = new Subject(saved()).leadFully().step({ type: 'applied', index: 2 })
  leader.step({ type: 'read', key: 'read' })
  assert.equal(leader.ready.reads, [], 'a leader reads only after a quorum has responded')
  const [heartbeat] = leader.ready.sendNow.map(({ message }) => message)
  assert.ok(heartbeat?.type === 'heartbeat', 'the leader sends a heartbeat at once')
  const response = { type: 'heartbeatResult', term: 2, round: heartbeat.round, keepsLease: true }
  leader.hear('b', response as Message)
  assert.equal(leader.ready.reads, [{ type: 'granted', key: 'read', index: 2 }])
  leader.step({ type: 'read', key: 'next' })
  assert.equal(leader.ready.reads, [], 'the promise does not grant the next read')
})

test.run()
