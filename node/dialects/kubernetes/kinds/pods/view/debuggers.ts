/**
 * Containers that `kubectl debug` has added to a pod. Each runs while its client is attached (session.ts). A row of the state has what all
 * nodes tell of them, and goes with the pod.
 */
import { type ClusterObject, inNamespace, type State } from '../../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../../api/manifests/json.ts'
import { defineRows, type KubernetesObject } from '../../../core/object.ts'

/** Of the rows: no client sees them as objects. */
export const DEBUGGERS = 'ephemeralcontainers'

export type Debugger = {
  /** As clients write and read it. */
  readonly spec: JsonMap
  readonly createdAt: string
  /** Absent: its client may attach. */
  readonly end?: { readonly exitCode: number; readonly finishedAt: string; readonly message?: string }
}

/** The document of a row. It names the pod as the owner, so that the row goes with it. */
type DebuggersDocument = Pick<KubernetesObject, 'metadata'> & { readonly debuggers: readonly Debugger[] }

export const DEBUGGERS_KIND = defineRows<DebuggersDocument>(DEBUGGERS)

type PodName = { readonly namespace?: string; readonly name: string }

export const rowOfPod = (
  state: Pick<State, 'objects'>,
  { namespace = '', name }: PodName,
): ClusterObject | undefined => DEBUGGERS_KIND.get(state, inNamespace(namespace, name))

/** `metadata`: of the pod. A former pod may have had its name. */
export const debuggersOf = (
  state: Pick<State, 'objects'>,
  metadata: KubernetesObject['metadata'],
): readonly Debugger[] => {
  const document = DEBUGGERS_KIND.documentOf(rowOfPod(state, metadata))
  return document !== undefined && document.metadata.ownerReferences?.[0]?.uid === metadata.uid
    ? document.debuggers
    : []
}

/** Whether a pod of this name has, or had, such a container. */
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

/** The pod with its debuggers. */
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
