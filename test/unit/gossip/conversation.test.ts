/**
 * Compares complete message exchanges with recorded transcripts. Record them with `RECORD=1 node
 * test/unit/gossip/conversation.test.ts`.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Fact, lan, type Message, type NodeId, type Rumor } from '../../../gossip/index.ts'
import { Cluster } from './cluster.ts'

const formatRumor = ({ member, by, isRefused }: Rumor): string =>
  `${member.id} ${member.state} ${member.incarnation}${by === member.id ? '' : ` by ${by}`}${isRefused ? ', connection refused' : ''}`

function formatSync({ wantsReply, parts, told }: Message & { type: 'sync' }): string {
  if (parts === undefined) return wantsReply ? 'request for the whole view' : 'whole view'
  if (parts.some(([path]) => path === '')) return 'hash of the whole view'
  if (told !== undefined && told.length > 0) return 'members of parts that differ'
  return parts.length > 0 ? 'hashes of parts' : 'members of a part'
}

function formatMessage(message: Message): string {
  const rumors = message.rumors.length === 0 ? '' : `  (${message.rumors.map(formatRumor).join(', ')})`
  switch (message.type) {
    case 'ping-request':
      return `ping-request ${message.target}${rumors}`
    case 'sync':
      return `sync: ${formatSync(message)}${rumors}`
    case 'ping':
    case 'ack':
    case 'nack':
    case 'gossip':
      return `${message.type}${rumors}`
  }
}

function formatFact(fact: Fact): string {
  switch (fact.type) {
    case 'member-alive':
      return `${fact.member.id} is alive (was ${fact.before ?? 'unknown'})`
    case 'member-changed':
      return `${fact.member.id} has changed`
    case 'member-suspect':
      return `${fact.member.id} is suspect, accused by ${fact.confirmedBy.join(', ') || 'others'}`
    case 'suspicion-confirmed':
      return `${fact.member.id} is accused by ${fact.confirmedBy.join(', ')}`
    case 'member-dead':
      return `${fact.member.id} is dead, accused by ${fact.confirmedBy.join(', ') || 'others'}`
    case 'member-left':
      return `${fact.member.id} has left`
    case 'self-refuted':
      return `refutes that it is ${fact.claim}: incarnation ${fact.incarnation}`
    case 'probe-failed':
      return `no answer from ${fact.id}, helpers: ${fact.helpers.join(', ') || 'none'}`
    case 'awareness-changed':
      return `local health score ${fact.score}`
    case 'joined':
      return `joined through ${fact.through}`
    case 'stalled':
      return `was stalled for ${Math.round(fact.lateMs)} ms`
    case 'member-expelled':
      return `${fact.id} is removed`
    case 'self-expelled':
      return 'is removed itself'
    case 'unconfirmed-member':
      return `${fact.by} reports the unknown member ${fact.unconfirmed.id}`
  }
}

/** Runs `act` on an idle cluster, and returns its messages and facts from then on. */
function transcript(act: (cluster: Cluster) => void, ids: readonly NodeId[] = ['a', 'b', 'c']): string {
  const lines: string[] = []
  const cluster = new Cluster(1, { ...lan(ids.length), syncIntervalMs: 60_000 })
  cluster.startAll(ids)
  cluster.run(4_000)
  const startMs = cluster.nowMs
  const note = (line: string) =>
    lines.push(`${String(Math.round(cluster.nowMs - startMs)).padStart(5)}  ${line}`)
  cluster.onSend = (from, to, message) => note(`${from} → ${to}  ${formatMessage(message)}`)
  cluster.onFact = (by, fact) => note(`${by}: ${formatFact(fact)}`)
  act(cluster)
  return `${lines.join('\n')}\n`
}

function assertRecorded(name: string, text: string): void {
  const path = fileURLToPath(new URL(`./transcripts/${name}.txt`, import.meta.url))
  if (process.env.RECORD !== undefined) {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
  }
  assert.fixture(text, readFileSync(path, 'utf8'))
}

test('calm: every member is probed in turn and responds', () => {
  assertRecorded(
    'calm',
    transcript(cluster => cluster.run(1_000)),
  )
})

test('silent death: direct probe, helpers, suspicion, confirmation, death', () => {
  assertRecorded(
    'silent-death',
    transcript(cluster => {
      cluster.kill('c')
      cluster.run(2_500)
    }),
  )
})

test('crash: refused connections leave only a short time to refute', () => {
  assertRecorded(
    'crash',
    transcript(cluster => {
      cluster.crash('c')
      cluster.run(1_000)
    }),
  )
})

test('refutation: a suspect learns of the suspicion, and raises its incarnation', () => {
  assertRecorded(
    'refutation',
    transcript(cluster => {
      cluster.mayPass = (_from, to) => to !== 'c'
      cluster.run(1_200)
      cluster.mayPass = () => true
      cluster.run(500)
    }),
  )
})

test('leave: a member that leaves is not probed', () => {
  assertRecorded(
    'leave',
    transcript(cluster => {
      cluster.step('c', { type: 'leave' })
      cluster.run(500)
    }),
  )
})

test('many eyes: each confirmation shortens the suspicion', () => {
  assertRecorded(
    'many-eyes',
    transcript(
      cluster => {
        cluster.kill('c')
        cluster.run(2_000)
      },
      ['a', 'b', 'c', 'd', 'e'],
    ),
  )
})

test('deaf: a node that receives no responses lengthens its own timeouts', () => {
  assertRecorded(
    'deaf',
    transcript(cluster => {
      cluster.mayPass = (_from, to) => to !== 'c'
      cluster.run(1_300)
      cluster.mayPass = () => true
      cluster.run(1_500)
    }),
  )
})

test('buddy: without pub/sub, a suspect learns of the suspicion from the next message', () => {
  assertRecorded(
    'buddy',
    transcript(cluster => {
      cluster.hasPubSub = false
      cluster.mayPass = (from, to) => !(from === 'c' || to === 'c')
      cluster.run(1_000)
      cluster.mayPass = () => true
      cluster.run(400)
    }),
  )
})

test('through a helper: a broken link between two members causes no suspicion', () => {
  assertRecorded(
    'through-a-helper',
    transcript(cluster => {
      cluster.mayPass = (from, to) => !(['a', 'c'].includes(from) && ['a', 'c'].includes(to))
      cluster.run(1_000)
    }),
  )
})

test('hearsay: after a single accusation the other members probe the suspect', () => {
  assertRecorded(
    'hearsay',
    transcript(cluster => {
      const member = { ...cluster.node('c').swim.status().self, state: 'dead' } as const
      const message = { type: 'gossip', rumors: [{ member, by: 'b' }] } as const
      cluster.step('a', { type: 'receive', from: 'b', message })
      cluster.run(400)
    }),
  )
})

test('reclaim: a dead member restarts without its incarnation, and exceeds the old one', () => {
  assertRecorded(
    'reclaim',
    transcript(cluster => {
      cluster.kill('c')
      cluster.run(1_600)
      cluster.restart('c')
      cluster.run(300)
    }),
  )
})

test('hint: a closed connection only causes a probe', () => {
  assertRecorded(
    'hint',
    transcript(cluster => {
      cluster.step('a', { type: 'peerDisconnected', id: 'c' })
      cluster.run(200)
    }),
  )
})

test('partition: each side declares the other dead, and both sync their views after it heals', () => {
  assertRecorded(
    'partition',
    transcript(cluster => {
      cluster.mayPass = (from, to) => (from === 'c') === (to === 'c')
      cluster.run(3_000)
      cluster.mayPass = () => true
      cluster.run(2_500)
    }),
  )
})

test('return: a node that left comes back with a higher incarnation', () => {
  assertRecorded(
    'return',
    transcript(cluster => {
      cluster.step('c', { type: 'leave' })
      cluster.run(300)
      cluster.step('c', { type: 'start' })
      cluster.run(200)
    }),
  )
})

test.run()
