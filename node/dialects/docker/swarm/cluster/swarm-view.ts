/** The cluster as `docker info` and `docker swarm` show it. Pure. */
import { ENDED_KEPT_PER_SLOT, type NodeId, type State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import type { ViewInput } from '../../../../api/operations/view-input.ts'
import { presentNodes } from '../view-nodes.ts'

const ID_DIGITS = 25

/** Settings of a swarm. Those that Tutti has are fixed, and the others are left out. */
const SWARM_SPEC = {
  Name: 'default',
  Labels: {},
  Orchestration: { TaskHistoryRetentionLimit: ENDED_KEPT_PER_SLOT },
  Raft: {},
  Dispatcher: {},
  CAConfig: {},
  TaskDefaults: {},
  EncryptionConfig: { AutoLockManagers: false },
} as const satisfies JsonMap

export const clusterInfoOf = ({ cluster }: State): JsonMap => {
  const time = new Date(cluster?.createdAtMs ?? 0).toISOString()
  return {
    ID: (cluster?.id ?? '').replaceAll('-', '').slice(0, ID_DIGITS),
    Version: { Index: 1 },
    CreatedAt: time,
    UpdatedAt: time,
    Spec: SWARM_SPEC,
    TLSInfo: {},
    RootRotationInProgress: false,
    ...(cluster?.network === undefined ? {} : { DefaultAddrPool: [cluster.network.pods], SubnetSize: 24 }),
  }
}

/** The part `Swarm` of `GET /info`. `isBound`: the caller sees one namespace only, and nothing about the nodes. */
export const swarmInfoOf = ({ state, self, status }: ViewInput, isBound: boolean): object => {
  const voters = status.voters.flatMap(id => state.nodes.get(id as NodeId) ?? [])
  const nodes = presentNodes(state)
  const isInCharge = !isBound && status.hasQuorum
  return {
    NodeID: self.id,
    NodeAddr: state.nodes.get(self.id as NodeId)?.address ?? '',
    LocalNodeState: 'active',
    ControlAvailable: status.hasQuorum,
    Error: '',
    RemoteManagers: isBound ? null : voters.map(({ id, peerAddress }) => ({ NodeID: id, Addr: peerAddress })),
    Nodes: isBound ? 0 : nodes.length,
    Managers: isBound ? 0 : voters.length,
    ...(isInCharge ? { Cluster: clusterInfoOf(state) } : {}),
  }
}

/**
 * docker-compose 1 warns before each `up` that a swarm would run everything on one node, which is wrong here. It knows servers for which
 * that is wrong by the beginning of their version.
 */
export const versionFor = (version: string, userAgent = ''): string =>
  userAgent.startsWith('docker-compose/1.') ? `ucp/${version}` : version
