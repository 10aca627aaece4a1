/** Ends what runs here and belongs to no pod of this node, and removes what such pods left behind. */
import { isEnded, type NodeId, type Pod, type PodId, type State } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { ContainerState, PodKey, Runtime } from '../runtime/runtime.ts'
import { areContainersKept } from './assignments/holders.ts'

/** `keep`: somebody looks after it, or its logs may be read. */
export type Fate = 'keep' | 'stop' | 'remove'

export type Sweep = {
  readonly runtime: Pick<Runtime, 'stop' | 'remove' | 'closePod'>
  readonly found: readonly ContainerState[]
  /** Pods whose containers share something here. */
  readonly open: readonly PodKey[]
  fateOf(container: ContainerState): Fate
  /** Whether the pod has not ended: its containers need what they share. */
  isAwaited(pod: string): boolean
  readonly graceMs: number
  readonly log: Log
}

/** Resolves with the sentences of what could not be ended. */
export const sweepUp = async (sweep: Sweep): Promise<readonly string[]> => {
  const { runtime, found, open, log, graceMs } = sweep
  /** By pod. */
  const ends = new Map<string, Promise<void>[]>()
  const keys = new Map(open.map(key => [key.pod, key]))

  const end = async (container: ContainerState, fate: Fate): Promise<void> => {
    log.info('a container that is not wanted here is ended', {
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
 * Ended pods keep their containers, and so their output, until their row is forgotten, or until a node has more than these. Most print little. At worst each container has 40 MiB of output and what it wrote into its
 * own file system.
 */
export const ENDED_PODS_KEPT_MAX = 500

/** The pods that ended first, beyond the limit. Containers that outlive their pods do not count. */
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

/** Users read why a batch did not complete, also when its pods were stopped for that. */
export const keepsOutput = (state: State, { workload }: Pod): boolean => {
  const spec = state.workloads.get(workload)?.spec
  return spec?.kind === 'batch' || spec?.pod.keepContainers === true
}

/** Why a container without a pod actor is retained. `live`: its pod has not ended. `reuse`: the next pod of its slot takes it over. Null: it is removed. */
export const findRetention = (
  state: State,
  container: ContainerState,
  { pod, node, surplus }: { readonly pod: Pod; readonly node: NodeId; readonly surplus: ReadonlySet<string> },
): 'live' | 'reuse' | 'logs' | null => {
  if (pod.node !== node) return null
  if (!isEnded(pod.state)) return 'live'
  if (container.isKept) return areContainersKept(state, pod) ? 'reuse' : null
  if (surplus.has(pod.id) || pod.state === 'lost') return null
  return pod.state === 'stopped' && !keepsOutput(state, pod) ? null : 'logs'
}
