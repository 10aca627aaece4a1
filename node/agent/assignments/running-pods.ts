/**
 * Applies in-place updates to running pods: the resource limits of retained containers, and network membership. Neither
 * change replaces a pod.
 */
import {
  compareText,
  type NodeId,
  type Pod,
  type PodId,
  podsOfNode,
  type State,
} from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { Runtime } from '../../runtime/runtime.ts'
import { keyOf, namedNetworks, podKeyOf } from './assignments.ts'
import { revisionToRun } from './template.ts'

/** `Part` names the runtime method that is required. */
type Deps<Part extends keyof Runtime> = {
  readonly self: NodeId
  readonly runtime: Pick<Runtime, Part>
  readonly consensus: Pick<Consensus, 'state' | 'subscribe'>
  readonly clock: Clock
  readonly log: Log
}

type Follower = { stop(): void }
const NOTHING: Follower = { stop: () => undefined }

/** The delay before a failed update is retried. */
const RETRY_MS = 5_000

/**
 * Calls `visit` for each pod of this node after every state change. `known` is the caller's per-pod cache, from which
 * the entries of departed pods are deleted.
 */
const follow = (
  { self, consensus }: Pick<Deps<never>, 'self' | 'consensus'>,
  known: Map<PodId, unknown>,
  visit: (pod: Pod, state: State) => void,
): Follower & { check(): void } => {
  let isStopped = false
  const check = (): void => {
    if (isStopped) return
    const state = consensus.state()
    for (const pod of podsOfNode(state, self)) visit(pod, state)
    for (const id of known.keys()) if (!state.podsByNode.get(self)?.has(id)) known.delete(id)
  }
  const unsubscribe = consensus.subscribe(check)
  check()
  return {
    check,
    stop() {
      isStopped = true
      known.clear()
      unsubscribe()
    },
  }
}

/**
 * Updates the limits of retained containers (`keepContainers`) in place, because such containers are never replaced for
 * new limits.
 */
export const followPodLimits = (deps: Deps<'adjust'>): Follower => {
  const { clock, log } = deps
  const { adjust } = deps.runtime
  if (adjust === undefined) return NOTHING
  /** The template whose limits were last applied to each pod. */
  const followed = new Map<PodId, object>()

  const change = async (pod: Pod, state: State): Promise<void> => {
    const template = state.workloads.get(pod.workload)?.spec.pod
    if (state.cluster === null || template === undefined) return
    try {
      for (const spec of template.containers) await adjust(keyOf(state.cluster.id, pod, spec.name), spec)
    } catch (thrown) {
      log.warn('failed to update pod limits', { pod: pod.id, error: messageOf(thrown) })
      followed.delete(pod.id)
      clock.after(RETRY_MS, follower.check)
    }
  }

  const follower = follow(deps, followed, (pod, state) => {
    const workload = state.workloads.get(pod.workload)
    if (!workload?.spec.pod.keepContainers || workload.generation !== pod.generation) return
    const template = workload.spec.pod
    const previous = followed.get(pod.id)
    if (previous === template) return
    followed.set(pod.id, template)
    // A starting pod reads the template itself. A pod that was running before the daemon started may have missed a
    // change.
    if (previous !== undefined || pod.state === 'running') void change(pod, state)
  })
  return follower
}

/** Marks a pod whose networks are unknown after a failed update. */
const UNKNOWN = ''

/**
 * Connects running pods to the networks that their workloads join, and disconnects them from those they leave. Applies
 * only to pods without their own IP address, because their engine resolves names only within its networks. Cluster DNS
 * covers all other pods.
 */
export const followPodNetworks = (deps: Deps<'joinNetworks'>): Follower => {
  const { consensus, clock, log } = deps
  const { joinNetworks } = deps.runtime
  if (joinNetworks === undefined) return NOTHING
  /** Each pod's current or pending networks, as JSON. */
  const joined = new Map<PodId, string>()
  let queue = Promise.resolve()

  const networksOf = (pod: Pod) => {
    const template = revisionToRun(consensus.state(), pod)?.pod
    return template === undefined ? [] : namedNetworks(pod, template)
  }

  const join = async (pod: Pod, json: string): Promise<void> => {
    const cluster = consensus.state().cluster?.id
    if (cluster === undefined || joined.get(pod.id) !== json) return
    try {
      await joinNetworks(podKeyOf(cluster, pod), networksOf(pod))
    } catch (thrown) {
      log.warn('failed to update pod networks', { pod: pod.id, error: messageOf(thrown) })
      joined.set(pod.id, UNKNOWN)
      clock.after(RETRY_MS, follower.check)
    }
  }

  const follower = follow(deps, joined, pod => {
    if (pod.state !== 'running' || pod.address !== undefined) return
    const json = JSON.stringify([...networksOf(pod)].sort((a, b) => compareText(a.name, b.name)))
    // Most pods never join a network.
    if (json === (joined.get(pod.id) ?? '[]')) return
    joined.set(pod.id, json)
    queue = queue.then(() => join(pod, json))
  })
  return follower
}
