/** Renders each revision of a Deployment as a ReplicaSet, which `kubectl rollout history` and `undo` read. */
import { namespaceOf, type Pod, type State, type Workload } from '../../../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../../../api/manifests/json.ts'
import { apiVersionOf } from '../../../core/kind.ts'
import type { KubernetesObject, Metadata } from '../../../core/object.ts'
import { timeOf, versionOf } from '../../../core/row-metadata.ts'
import { type Removals, removalsOf } from '../../workloads/removals.ts'
import { documentOf, hashOfPod, type Revision, revisionsOf } from '../../workloads/revisions.ts'
import { DEPLOYMENT, REVISION } from '../deployments/kind.ts'
import { countPods, livePodsOf } from '../pod-counts.ts'
import { replicaSetNames } from '../pod-owner.ts'
import { referenceTo } from '../render.ts'
import { REPLICA_SET, setStatus } from './kind.ts'

const HASH = 'pod-template-hash'
/** Deployment annotations that are not copied to its ReplicaSets. */
const OWN_ANNOTATIONS = new Set([REVISION, 'kubectl.kubernetes.io/last-applied-configuration'])
const HISTORY_MAX = 10

export const podsOfRevision = (state: State, deployment: Workload, hash: string): readonly Pod[] =>
  livePodsOf(state, deployment).filter(pod => hashOfPod(deployment, pod) === hash)

/**
 * Returns the ReplicaSets, newest last. `removals` records which of them clients deleted, and defaults to the record in
 * `state`.
 */
export const replicaSetsOf = (
  state: State,
  deployment: Workload,
  nowMs: number,
  removals: Removals = removalsOf(state, deployment.spec.name),
): readonly KubernetesObject[] => {
  if (removals.sets) return []
  const revisions = revisionsOf(deployment)
  const current = documentOf(DEPLOYMENT.translation, revisions.at(-1)!)
  const { revisionHistoryLimit = HISTORY_MAX } = mapOf(current, 'spec')
  const byHash = Map.groupBy(livePodsOf(state, deployment), pod => hashOfPod(deployment, pod))
  const first = revisions.length - 1 - Number(revisionHistoryLimit)
  return revisions
    .filter(({ hash }, at) => at >= first || byHash.has(hash))
    .filter(({ number, hash }) => !removals.revisions?.includes(number) || byHash.has(hash))
    .map(revision => replicaSetOf(state, deployment, revision, byHash.get(revision.hash) ?? [], nowMs))
    .map(set => (removals.object ? withoutOwner(set) : set))
}

const withoutOwner = ({ metadata, ...set }: KubernetesObject): KubernetesObject => {
  const { ownerReferences: _, ...own } = metadata
  return { ...set, metadata: own } as KubernetesObject
}

/** Resolves `maxSurge` to a pod count, rounding a percentage up. */
const surgeOf = (spec: JsonMap, count: number): number => {
  const { type, rollingUpdate } = mapOf(spec, 'strategy')
  if (type === 'Recreate' || count === 0) return 0
  const { maxSurge = '25%' } = (rollingUpdate ?? {}) as JsonMap
  return typeof maxSurge === 'number'
    ? maxSurge
    : Math.ceil((Number.parseInt(String(maxSurge), 10) * count) / 100)
}

const replicaSetOf = (
  state: State,
  deployment: Workload,
  revision: Revision,
  pods: readonly Pod[],
  nowMs: number,
): KubernetesObject => {
  const document = documentOf(DEPLOYMENT.translation, revision)
  const spec = mapOf(document, 'spec')
  const template = mapOf(spec, 'template')
  const labels = { ...mapOf(template, 'metadata', 'labels'), [HASH]: revision.hash }
  const selector = mapOf(spec, 'selector')
  const counts = countPods(pods, deployment, nowMs)
  const { name, uid } = replicaSetNames(state, deployment, revision.hash)
  const { count } = deployment.spec
  const others = livePodsOf(state, deployment).length - pods.length
  const isActive = revision.isCurrent && !deployment.stopped
  // Outside a rollout, a surplus pod is being rebalanced or is about to stop, and does not count.
  const desired = others === 0 ? count : Math.max(pods.length, count - others)
  const replicas = isActive ? desired : pods.length
  const annotations = {
    ...Object.fromEntries(
      Object.entries(mapOf(document, 'metadata', 'annotations')).filter(([key]) => !OWN_ANNOTATIONS.has(key)),
    ),
    'deployment.kubernetes.io/desired-replicas': String(count),
    'deployment.kubernetes.io/max-replicas': String(count + surgeOf(spec, count)),
    [REVISION]: String(revision.number),
  }
  const metadata = {
    name,
    namespace: namespaceOf(deployment.spec.name),
    uid,
    resourceVersion: versionOf(deployment),
    generation: revision.number,
    creationTimestamp: timeOf(revision.createdAtMs),
    labels,
    annotations,
    ownerReferences: [referenceTo(state, deployment)!],
  } as JsonMap as Metadata
  return {
    apiVersion: apiVersionOf(REPLICA_SET),
    kind: REPLICA_SET.kind,
    metadata,
    spec: {
      replicas,
      ...(spec.minReadySeconds === undefined ? {} : { minReadySeconds: spec.minReadySeconds }),
      selector: { ...selector, matchLabels: { ...mapOf(selector, 'matchLabels'), [HASH]: revision.hash } },
      template: {
        ...template,
        metadata: { creationTimestamp: null, ...mapOf(template, 'metadata'), labels },
      },
    },
    status: setStatus(revision.number, counts),
  }
}
