/** Builders for the API views that a node sends to the dashboard. */

import type {
  NodeView,
  PodView,
  StatusView,
  WorkloadView,
} from '../../../../node/dialects/native/schema/api.ts'
import type { LiveUpdate } from '../../../../node/dialects/native/schema/live.ts'
import { spec } from '../../../harness/api/world.ts'

export const live = (changes: Partial<LiveUpdate> = {}): LiveUpdate => ({
  isWhole: true,
  status: status(),
  nodes: [node()],
  workloads: {},
  removed: [],
  ...changes,
})

export const status = (changes: Partial<StatusView> = {}): StatusView => ({
  cluster: 'trio',
  clusterId: 'c',
  node: 'ash',
  nodeId: 'peer-ash',
  leader: 'ash',
  term: 1,
  index: 1,
  voters: ['ash'],
  hasQuorum: true,
  toleratesCount: 0,
  ageMs: 0,
  lastWriteMs: null,
  usualWriteMs: null,
  worstWriteMs: null,
  unfit: null,
  nodes: { alive: 1, total: 1 },
  pods: { healthy: 1, wanted: 1 },
  version: '0.1.0',
  runtime: 'fake',
  uptimeMs: 0,
  ...changes,
})

export const node = (changes: Partial<NodeView> = {}): NodeView => ({
  id: 'peer-ash',
  name: 'ash',
  address: '127.0.0.1',
  peerAddress: '127.0.0.1:7701',
  apiAddress: '127.0.0.1:7700',
  state: 'alive',
  role: 'leader',
  schedulable: true,
  runtime: 'fake',
  labels: {},
  capacity: { cpuMillis: 4_000, memoryBytes: 8 * 1024 ** 3 },
  reserved: { cpuMillis: 0, memoryBytes: 0 },
  pods: 1,
  version: '0.1.0',
  ...changes,
})

export const pod = (changes: Partial<PodView> = {}): PodView => ({
  id: 'p1',
  name: 'web.1',
  workload: 'web',
  slot: 1,
  node: 'ash',
  address: '127.0.0.1',
  state: 'running',
  health: 'none',
  restarts: 0,
  reason: null,
  generation: 1,
  ports: [],
  containers: [],
  ageMs: 0,
  ...changes,
})

export const workload = (changes: Partial<WorkloadView> = {}): WorkloadView => ({
  name: 'web',
  kind: 'service',
  wanted: 1,
  running: 1,
  healthy: 1,
  failed: 0,
  stopped: false,
  generation: 1,
  isConverged: true,
  pending: [],
  spec: spec('web'),
  modifiedIndex: 1,
  ...changes,
})
