/** The cluster as `docker info` and `docker swarm` show it. Pure. */
import { ENDED_KEPT_PER_SLOT, type NodeId, type State } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import type { ViewInput } from '../../../../api/operations/view-input.ts'
import { memberNodes } from './view-nodes.ts'

const ID_DIGITS = 25

/** The swarm's settings. Those that apply to Tutti are constant, and the others are omitted. */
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

/**
 * Builds the `Swarm` field of `GET /info`. `isScoped` is set for a namespace-scoped caller, who may not see the nodes.
 */
export const swarmInfoOf = ({ state, self, status }: ViewInput, isScoped: boolean): object => {
  const voters = status.voters.flatMap(id => state.nodes.get(id as NodeId) ?? [])
  const nodes = memberNodes(state)
  const showsCluster = !isScoped && status.hasQuorum
  return {
    NodeID: self.id,
    NodeAddr: state.nodes.get(self.id as NodeId)?.address ?? '',
    LocalNodeState: 'active',
    ControlAvailable: status.hasQuorum,
    Error: '',
    RemoteManagers: isScoped
      ? null
      : voters.map(({ id, peerAddress }) => ({ NodeID: id, Addr: peerAddress })),
    Nodes: isScoped ? 0 : nodes.length,
    Managers: isScoped ? 0 : voters.length,
    ...(showsCluster ? { Cluster: clusterInfoOf(state) } : {}),
  }
}

/**
 * docker-compose 1 warns before each `up` that it deploys to only one node of a swarm, which is untrue here. It skips
 * the warning if the server's version starts with `ucp`.
 */
export const versionFor = (version: string, userAgent = ''): string =>
  userAgent.startsWith('docker-compose/1.') ? `ucp/${version}` : version
