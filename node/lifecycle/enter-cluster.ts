/** At its start a node resumes the cluster of its data directory, joins one, or creates one. */
import { randomInt } from 'node:crypto'
import type { NodeRegistration } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { NodeConfig } from '../config.ts'
import type { NodeRecord } from '../data-directory/node-record.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { AddressBook } from '../membership/address-book.ts'
import { generateCluster } from '../membership/generate-cluster.ts'
import { joinCluster } from '../membership/join.ts'
import { persistentPeersOf } from '../membership/persistent-peers.ts'
import type { PeerAddresses } from '../membership/roster.ts'
import type { Network } from '../network/network.ts'
import type { Transport } from '../transport/transport.ts'

export type InitialMembership = {
  readonly how: 'created' | 'joined' | 'resumed'
  readonly record: NodeRecord
  /** Known members, for the time before the log has them. */
  readonly peers: PeerAddresses
}

type StartInput = {
  readonly config: NodeConfig
  /** Of the data directory; null: it is unused. */
  readonly record: NodeRecord | null
  readonly facts: NodeRegistration
  readonly transport: Transport
  readonly book: AddressBook
  readonly clock: Clock
  /** Throws when this machine can't have these ranges. */
  readonly checkRanges: Network['check']
}

/** Attempts to find a free name, if the machine's name is taken and the user chose none. */
const NAME_TRIES_MAX = 8

/** Throws Failure. A token is only used up when this resolves. */
export const enterCluster = async (input: StartInput): Promise<InitialMembership> => {
  const { config, facts, book, clock, record } = input
  if (record !== null) return resume(input, record, book)
  if (config.join.length > 0) return joinAs(input, config.name, 1)
  await input.checkRanges(config.ranges, { isFounder: true })
  const cluster = { ...generateCluster(clock.wallMs()), network: config.ranges }
  return {
    how: 'created',
    record: {
      name: config.name,
      clusterId: cluster.id,
      clusterName: cluster.name,
      founded: cluster,
      runtime: facts.runtime,
      peerAddress: facts.peerAddress,
      hasLog: false,
    },
    peers: new Map(),
  }
}

/** Ignores seeds and the token: a member knows its peers. */
const resume = ({ config, facts }: StartInput, record: NodeRecord, book: AddressBook): InitialMembership => {
  const { runtime, peerAddress } = facts
  const name = config.isNameChosen ? config.name : record.name
  return { how: 'resumed', record: { ...record, name, runtime, peerAddress }, peers: book.peers() }
}

const joinAs = async (input: StartInput, name: string, tries: number): Promise<InitialMembership> => {
  const { config, facts, transport, clock } = input
  try {
    const joined = await joinCluster({
      transport,
      clock,
      seeds: config.join,
      token: config.token as string,
      checkRanges: ranges => input.checkRanges(ranges, { isFounder: false }),
      facts: { ...facts, name },
    })
    const peers = new Map(joined.members.map(member => [member.id, member.addresses]))
    expectMembers(transport, peers)
    return {
      how: 'joined',
      record: {
        name,
        clusterId: joined.clusterId,
        clusterName: joined.clusterName,
        founded: null,
        runtime: facts.runtime,
        peerAddress: facts.peerAddress,
        hasLog: false,
      },
      peers,
    }
  } catch (thrown) {
    const isNameTaken = thrown instanceof Failure && thrown.code === 'E_NAME_TAKEN'
    if (!isNameTaken || config.isNameChosen || tries >= NAME_TRIES_MAX) throw thrown
    return joinAs(input, `${config.name.slice(0, 56)}-${randomInt(36 ** 4).toString(36)}`, tries + 1)
  }
}

/** The members connect as soon as this node has joined, so their connections must be accepted now. */
const expectMembers = (transport: Transport, peers: PeerAddresses): void => {
  transport.setPersistentPeers(
    persistentPeersOf({ self: transport.self, peers: peers.keys(), membership: null, voters: [] }),
  )
  for (const [peer, addresses] of peers) transport.setAddresses(peer, addresses)
  transport.admit(new Set(peers.keys()))
}
