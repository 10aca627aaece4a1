/**
 * Starts the membership services of a running node: multicast discovery, the join service, and the check whether this
 * node was removed from the cluster.
 */
import type { NodeId } from '../../scheduler/index.ts'
import { startDiscovery } from '../membership/discovery.ts'
import { type RefusedJoin, serveJoins } from '../membership/join-service.ts'
import { multicast } from '../membership/multicast.ts'
import { watchForRemoval } from '../membership/removal-check.ts'
import { peerAddressesOf } from '../presence/facts.ts'
import type { AssembledNode } from './node-parts.ts'
import type { NodeResources } from './open-resources.ts'

export const startMembership = (
  { config, clock, log, opened, transport, entry, facts, book }: NodeResources,
  node: AssembledNode,
  onRefused: (refused: RefusedJoin) => void,
): void => {
  const discovery = startDiscovery({
    clusterId: entry.record.clusterId,
    self: facts.id,
    multicast: multicast(config.listen.host),
    addresses: () => peerAddressesOf(config, facts),
    isMember: id => node.consensus.state().nodes.has(id as NodeId) || entry.peers.has(id),
    known: id => book.peers().get(id) ?? [],
    transport,
    clock,
    log,
  })
  opened.push(() => discovery.stop())
  serveJoins({ transport, consensus: node.consensus, clock, log, onRefused })
  const removalWatch = watchForRemoval({
    transport,
    consensus: node.consensus,
    peers: () => book.peers(),
    clock,
    log,
    onLeft: node.removed,
  })
  opened.push(() => removalWatch.stop())
}
