/**
 * Stores and renders the ephemeral containers that `kubectl debug` adds to a pod. Each runs only while its client is
 * attached (../debug/session.ts). Their specs and exit codes are in one replicated record per pod, so that every node
 * reports the same status.
 */
import { type ClusterObject, inNamespace, type State } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import { defineRows, type KubernetesObject } from '../../../core/object.ts'

/** The kind of the stored records, and the name of the subresource. The records are not served as API objects. */
export const DEBUGGERS = 'ephemeralcontainers'

export type Debugger = {
  /** The EphemeralContainer as clients write and read it. */
  readonly spec: JsonMap
  readonly createdAt: string
  /** Absent until the container terminates. A client can attach only until then. */
  readonly end?: { readonly exitCode: number; readonly finishedAt: string; readonly message?: string }
}

/** The stored record. Its owner reference names the pod, so the record is garbage-collected with the pod. */
type DebuggersDocument = Pick<KubernetesObject, 'metadata'> & { readonly debuggers: readonly Debugger[] }

export const DEBUGGERS_KIND = defineRows<DebuggersDocument>(DEBUGGERS)

type PodName = { readonly namespace?: string; readonly name: string }

export const rowOfPod = (
  state: Pick<State, 'objects'>,
  { namespace = '', name }: PodName,
): ClusterObject | undefined => DEBUGGERS_KIND.get(state, inNamespace(namespace, name))

/** `metadata` is the pod's. Compares UIDs, because the record may belong to an earlier pod with the same name. */
export const debuggersOf = (
  state: Pick<State, 'objects'>,
  metadata: KubernetesObject['metadata'],
): readonly Debugger[] => {
  const document = DEBUGGERS_KIND.documentOf(rowOfPod(state, metadata))
  return document !== undefined && document.metadata.ownerReferences?.[0]?.uid === metadata.uid
    ? document.debuggers
    : []
}

/** Whether a current or earlier pod of this name has such an ephemeral container. */
export const isDebugger = (state: Pick<State, 'objects'>, pod: PodName, container: string): boolean => {
  const row = rowOfPod(state, pod)
  return (
    row !== undefined && DEBUGGERS_KIND.documentOf(row)!.debuggers.some(({ spec }) => spec.name === container)
  )
}

const stateOf = ({ createdAt, end }: Debugger, phase: string): JsonMap => {
  if (end !== undefined)
    return {
      terminated: { ...end, reason: end.exitCode === 0 ? 'Completed' : 'Error', startedAt: createdAt },
    }
  return phase === 'Running'
    ? { running: { startedAt: createdAt } }
    : { waiting: { reason: 'PodInitializing' } }
}

/** Adds the ephemeral containers and their statuses to a Pod object. */
export const withDebuggers = (state: Pick<State, 'objects'>, pod: KubernetesObject): KubernetesObject => {
  const debuggers = debuggersOf(state, pod.metadata)
  if (debuggers.length === 0) return pod
  const status = pod.status as JsonMap
  const version = Math.max(
    Number(pod.metadata.resourceVersion),
    rowOfPod(state, pod.metadata)?.modifiedIndex ?? 0,
  )
  return {
    ...pod,
    metadata: { ...pod.metadata, resourceVersion: String(version) },
    spec: { ...(pod.spec as JsonMap), ephemeralContainers: debuggers.map(({ spec }) => spec) },
    status: {
      ...status,
      ephemeralContainerStatuses: debuggers.map(one => ({
        name: one.spec.name!,
        image: one.spec.image!,
        imageID: '',
        state: stateOf(one, String(status.phase)),
        lastState: {},
        ready: false,
        restartCount: 0,
      })),
    },
  }
}
