/**
 * The cluster under fuzzing: three voters and a learner in virtual time, with the real Raft and gossip code, on a
 * network that records their messages. The learner sends the malformed messages. It is a member, so the others process
 * all that it sends.
 */
import { type Fact, lan, type Member } from '../../../gossip/index.ts'
import { encodeRequest } from '../../../node/consensus/request.ts'
import { SWIM_SPAWN, swimActor } from '../../../node/membership/swim.actor.ts'
import type { MemoryTransport } from '../../../node/transport/memory/transport.ts'
import type { Channel } from '../../../node/transport/transport.ts'
import { type Command, type NodeId, snapshotOf } from '../../../scheduler/index.ts'
import { createCluster, tokenCommand, type World } from '../../unit/consensus/world.ts'

export type MessageKind = Channel | 'rumors'
export type Recorded = ReadonlyMap<MessageKind, readonly unknown[]>

export type FuzzCluster = {
  readonly recorded: Recorded
  /** Sends a message from the learner to all voters. */
  send(kind: MessageKind, message: unknown): void
  pass(ms: number): Promise<void>
  /** Serializes what must not change: the replicated state, the Raft configuration and the membership views. */
  snapshot(): string
  /** Whether a write still succeeds and all members are alive. */
  isHealthy(): Promise<boolean>
}

const VOTERS = ['a', 'b', 'c'] as const
const LIAR = 'd'
const RECORDED_MAX = 400

export const createFuzzCluster = async (): Promise<FuzzCluster> => {
  const world = await createCluster(VOTERS)
  const liar = await world.start(LIAR)
  const { consensus } = world.leader()
  await world.settle(consensus.changeConfiguration({ voters: VOTERS, learners: [LIAR] }))
  const recorded = new Map<MessageKind, unknown[]>()
  for (const { transport } of world.nodes.values()) recordTraffic(transport, recorded)
  const views = new Map([...world.nodes.keys()].map(id => [id, startGossip(world, id)]))
  for (let count = 0; count < 20; count++) await world.settle(submit(world))
  await world.pass(20_000)
  const alive = () =>
    VOTERS.flatMap(id => (views.get(id)?.() ?? []).map(member => `${id} ${member.id} ${member.state}`))
  recorded.set('propose', [...withForbidden(recorded.get('propose') ?? [])])
  return {
    recorded,
    send(kind, message) {
      if (kind === 'rumors') liar.transport.publish('rumors', message)
      else for (const id of VOTERS) liar.transport.send(id, kind, message)
    },
    pass: ms => world.pass(ms),
    snapshot: () =>
      JSON.stringify([
        VOTERS.map(id => {
          const node = world.nodes.get(id)
          const status = node?.consensus.status()
          // Any member can trigger an election, which changes only the index and the term, so ignore those.
          const state =
            node === undefined ? null : { ...snapshotOf(node.consensus.state()), index: 0, term: 0 }
          return [state, status?.voters, status?.learners]
        }),
        alive(),
      ]),
    async isHealthy() {
      const outcome = await world.settle(submit(world))
      await world.pass(1_000)
      return outcome.ok && alive().every(line => line.endsWith(' alive'))
    },
  }
}

/** Submits a write through a follower, which forwards it to the leader. */
const submit = (world: World) => {
  const follower = [...world.nodes.values()].find(({ id }) => id !== LIAR && id !== world.leader().id)
  if (follower === undefined) throw new Error('there is no follower')
  return follower.consensus.submit(tokenCommand(), { timeoutMs: 20_000 })
}

/** Commands that an ordinary member may not propose. No mutation of them may be accepted. */
const FORBIDDEN: readonly Command[] = [
  { type: 'node/Verdict', atMs: 1, id: 'b' as NodeId, state: 'dead', reason: 'so I say' },
  { type: 'plan/Apply', atMs: 1, plan: { basedOnIndex: 1, changes: [] } },
]

const withForbidden = (proposals: readonly unknown[]): readonly unknown[] =>
  proposals.map((proposal, at) => {
    const command = FORBIDDEN[at % FORBIDDEN.length] as Command
    return { ...(proposal as object), data: encodeRequest({ requestId: `forged ${at}`, command }) }
  })

const recordTraffic = (transport: MemoryTransport, recorded: Map<MessageKind, unknown[]>): void => {
  const record = (kind: MessageKind, message: unknown): void => {
    const messages = recorded.get(kind) ?? []
    recorded.set(kind, messages)
    if (messages.length < RECORDED_MAX) messages.push(structuredClone(message))
  }
  const send = transport.send.bind(transport)
  const publish = transport.publish.bind(transport)
  transport.send = (to, channel, message) => {
    record(channel, message)
    return send(to, channel, message)
  }
  transport.publish = (topic, message) => {
    record(topic, message)
    publish(topic, message)
  }
}

/** Starts the node's failure detector. The returned function gives the node's membership view. */
const startGossip = (world: World, id: string): (() => readonly Member[]) => {
  const node = world.nodes.get(id)
  if (node === undefined) throw new Error(`there is no node ${id}`)
  const memberOf = (name: string): Member => ({
    id: name,
    incarnation: 0,
    state: 'alive',
    addresses: [`10.0.0.${1 + ['a', 'b', 'c', 'd'].indexOf(name)}:7701`],
    metadata: { name },
  })
  let members: readonly Member[] = []
  const others = [...world.nodes.keys()].filter(name => name !== id).map(memberOf)
  const swim = swimActor({
    options: lan,
    transport: node.transport,
    self: () => memberOf(id),
    roster: () => others.map(other => ({ ...other, isAdmitted: true })),
    known: () => [],
    takeHeard: () => new Map(),
    listener: (membership, _facts: readonly Fact[]) => {
      members = membership.members
    },
  })
  swim.listen(node.system.spawn('swim', swim.create, SWIM_SPAWN), node.transport)
  return () => members
}
