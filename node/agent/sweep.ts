/**
 * One garbage collection pass: stops containers that belong to no live pod of this node, and removes what such pods
 * left behind.
 */
import { isEnded, type NodeId, type Pod, type PodId, type State } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { ContainerState, PodKey, Runtime } from '../runtime/runtime.ts'
import { retainsContainers } from './assignments/holders.ts'

/** `keep` applies if a live pod manages the container, or it has exited and is retained for its logs or for reuse. */
export type Fate = 'keep' | 'stop' | 'remove'

export type Sweep = {
  readonly runtime: Pick<Runtime, 'stop' | 'remove' | 'closePod'>
  readonly found: readonly ContainerState[]
  /** The pods that have shared resources, such as a sandbox, on this node. */
  readonly open: readonly PodKey[]
  fateOf(container: ContainerState): Fate
  /** Whether the pod is still live, so that its shared resources must stay. */
  isAwaited(pod: string): boolean
  readonly graceMs: number
  readonly log: Log
}

/** Resolves with an error message for each pod that could not be cleaned up. */
export const sweepUp = async (sweep: Sweep): Promise<readonly string[]> => {
  const { runtime, found, open, log, graceMs } = sweep
  /** The pending stops, by pod. */
  const ends = new Map<string, Promise<void>[]>()
  const keys = new Map(open.map(key => [key.pod, key]))

  const end = async (container: ContainerState, fate: Fate): Promise<void> => {
    log.info('stopping an orphaned container', {
      pod: container.key.podName,
      container: container.key.container,
      fate,
    })
    await runtime.stop(container.key, graceMs)
    if (fate === 'remove') await runtime.remove(container.key)
  }

  for (const container of found) {
    const { container: _, ...key } = container.key
    const fate = sweep.fateOf(container)
    if (fate === 'keep') continue
    keys.set(key.pod, key)
    ends.set(key.pod, [...(ends.get(key.pod) ?? []), end(container, fate)])
  }

  const close = async (key: PodKey): Promise<void> => {
    await Promise.all(ends.get(key.pod) ?? [])
    if (!sweep.isAwaited(key.pod)) await runtime.closePod(key)
  }
  const results = await Promise.allSettled([...keys.values()].map(close))
  return results.flatMap(result => (result.status === 'rejected' ? [messageOf(result.reason)] : []))
}

/**
 * Terminated pods retain their containers, and so their logs, until their record is deleted or the node has more such
 * pods than this. Most log little. At worst, each container holds 40 MiB of logs plus its writable layer.
 */
export const ENDED_PODS_KEPT_MAX = 500

/**
 * Returns the oldest terminated pods beyond the limit. Pods with retained containers (`keepContainers`) do not count.
 */
export const surplusPods = (
  { pods }: Pick<State, 'pods'>,
  found: readonly ContainerState[],
): ReadonlySet<string> => {
  const ended = [...new Set(found.filter(({ isKept }) => !isKept).map(({ key }) => key.pod))]
    .flatMap(id => pods.get(id as PodId) ?? [])
    .filter(pod => isEnded(pod.state))
  if (ended.length <= ENDED_PODS_KEPT_MAX) return new Set()
  const oldestFirst = ended.toSorted((a, b) => a.stateChangedAtMs - b.stateChangedAtMs)
  return new Set(oldestFirst.slice(0, -ENDED_PODS_KEPT_MAX).map(({ id }) => id))
}

/** Whether a stopped pod keeps its logs. Batches do, because users need to see why one did not complete. */
export const keepsOutput = (state: State, { workload }: Pod): boolean => {
  const spec = state.workloads.get(workload)?.spec
  return spec?.kind === 'batch' || spec?.pod.keepContainers === true
}

/**
 * Returns why a container that the agent does not currently supervise is retained, or null if it is to be removed.
 * `live`: its pod has not terminated. `reuse`: the pod's replacement takes the container over. `logs`: its logs stay
 * readable.
 */
export const findRetention = (
  state: State,
  container: ContainerState,
  { pod, node, surplus }: { readonly pod: Pod; readonly node: NodeId; readonly surplus: ReadonlySet<string> },
): 'live' | 'reuse' | 'logs' | null => {
  if (pod.node !== node) return null
  if (!isEnded(pod.state)) return 'live'
  if (container.isKept) return retainsContainers(state, pod) ? 'reuse' : null
  if (surplus.has(pod.id) || pod.state === 'lost') return null
  return pod.state === 'stopped' && !keepsOutput(state, pod) ? null : 'logs'
}
