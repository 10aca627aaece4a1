/** A peer with a stolen node key or a key of its own, which tests use to send arbitrary messages to real nodes. */
import { systemClock } from '../../../node/async/clock.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { generateIdentity, loadIdentity } from '../../../node/transport/identity.ts'
import { createLibp2pTransport, type Libp2pTransport } from '../../../node/transport/libp2p.ts'
import type { LocalCluster } from '../../harness/local-cluster.ts'

/** Returns the transport unstarted, so that the caller can set handlers first. */
export const createIntruder = async (options: {
  /** `HOST:PORT` */
  readonly listen: string
  /** The data directory of the stopped node whose key is used. Null generates a non-member key. */
  readonly stolenFrom: string | null
}): Promise<Libp2pTransport> => {
  const { listen, stolenFrom } = options
  const { privateKey } = await (stolenFrom === null ? generateIdentity() : loadIdentity(stolenFrom))
  return createLibp2pTransport({ privateKey, listen, clock: systemClock(), log: silentLog })
}

/** Admits the cluster's live nodes to the transport, and resolves with their ids by name. */
export const introduceTo = async (
  transport: Libp2pTransport,
  cluster: LocalCluster,
): Promise<ReadonlyMap<string, string>> => {
  const nodes = await cluster.node(0).client(AbortSignal.timeout(20_000)).nodes()
  const others = nodes.filter(node => node.state === 'alive' && node.id !== transport.self)
  transport.admit(new Set(others.map(node => node.id)))
  for (const { id, peerAddress } of others) transport.setAddresses(id, [peerAddress])
  return new Map(others.map(node => [node.name, node.id]))
}
