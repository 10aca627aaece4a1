/**
 * A synthetic Lease for each node, from which clients such as `kubectl describe node` read the node's last heartbeat.
 */
import type { Node, State } from '../../../../../../scheduler/index.ts'
import { forbidden } from '../../../core/errors.ts'
import { changesOfRows, type Kind, type KubernetesDeps } from '../../../core/kind.ts'
import type { KubernetesObject } from '../../../core/object.ts'
import { timeOf, uidOf } from '../../../core/row-metadata.ts'
import { unreadySinceMs } from './conditions.ts'

export const LEASE_NAMESPACE = 'kube-node-lease'

/** The kubelet's default lease duration. Tutti's own failure detector is faster. */
const SECONDS = 40

/** Formats a `MicroTime`, which has microsecond precision. */
const preciseTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, -1)}000Z`

/** Returns null if the node has left the cluster. */
const leaseOf = (state: State, node: Node, nowMs: number): KubernetesObject | null => {
  if (node.state === 'left') return null
  const { id, name, joinedIndex, joinedAtMs } = node
  const row = { createdIndex: joinedIndex }
  return {
    apiVersion: 'coordination.k8s.io/v1',
    kind: 'Lease',
    metadata: {
      name,
      namespace: LEASE_NAMESPACE,
      uid: uidOf(state, row, `leases ${id}`),
      resourceVersion: String(node.modifiedIndex),
      creationTimestamp: timeOf(joinedAtMs ?? state.cluster?.createdAtMs ?? 0),
      ownerReferences: [{ apiVersion: 'v1', kind: 'Node', name, uid: uidOf(state, row, `nodes ${id}`) }],
    },
    spec: {
      holderIdentity: name,
      leaseDurationSeconds: SECONDS,
      renewTime: preciseTime(unreadySinceMs(node) ?? nowMs),
    },
  }
}

/** Adds the node leases to `written`, the kind for the leases that clients store. */
export const withNodeLeases = (
  { clock, gateway }: Pick<KubernetesDeps, 'clock' | 'gateway'>,
  written: Kind,
): Kind => {
  const leasesOf = (state: State): readonly KubernetesObject[] =>
    [...state.nodes.values()]
      .flatMap(node => leaseOf(state, node, clock.wallMs()) ?? [])
      .filter(({ metadata }) => written.get(state, LEASE_NAMESPACE, metadata.name) === null)
  return {
    ...written,
    *list(state, namespace) {
      yield* written.list(state, namespace)
      if (namespace === null || namespace === LEASE_NAMESPACE) yield* leasesOf(state)
    },
    get(state, namespace, name) {
      const own = written.get(state, namespace, name)
      if (own !== null || namespace !== LEASE_NAMESPACE) return own
      return leasesOf(state).find(({ metadata }) => metadata.name === name) ?? null
    },
    *changes(state, entry) {
      yield* written.changes(state, entry)
      yield* changesOfRows(entry, 'node', node => leaseOf(state, node, clock.wallMs()))
    },
    put(input) {
      const { namespace = '', name } = input.document.metadata
      // A node's synthetic lease has no row to lock, so its first write is a create.
      const isImplied = input.before !== null && written.get(gateway.state(), namespace, name) === null
      return written.put!(isImplied ? { ...input, before: null, lock: 0 } : input)
    },
    async remove(input) {
      const { namespace = '', name } = input.object.metadata
      if (written.get(gateway.state(), namespace, name) !== null) return written.remove!(input)
      throw forbidden(written, name, 'the node still belongs to the cluster')
    },
  }
}
