/** The Lease of each node, by which clients such as `kubectl describe node` read when the node was last there. */
import type { Node, State } from '../../../../../../scheduler/index.ts'
import type { KubernetesDeps } from '../../../core/deps.ts'
import { forbidden } from '../../../core/errors.ts'
import { changesOfRows, type Kind } from '../../../core/kind.ts'
import type { KubernetesObject } from '../../../core/object.ts'
import { timeOf, uidOf } from '../../../core/row-metadata.ts'
import { unreadySinceMs } from './conditions.ts'

export const LEASE_NAMESPACE = 'kube-node-lease'

/** As in the original server. Members of the cluster find out sooner. */
const SECONDS = 40

/** With microseconds. */
const preciseTime = (ms: number): string => `${new Date(ms).toISOString().slice(0, -1)}000Z`

/** Null: the node has left. */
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

/** `written`: the leases of clients. */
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
      // That of a node has no row that a lock could be about.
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
