/** Changes running pods when their workloads say something new that replaces no pod: limits of kept containers, and networks. */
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

/** `Part`: what the runtime must offer. */
type Deps<Part extends keyof Runtime> = {
  readonly self: NodeId
  readonly runtime: Pick<Runtime, Part>
  readonly consensus: Pick<Consensus, 'state' | 'subscribe'>
  readonly clock: Clock
  readonly log: Log
}

type Follower = { stop(): void }
const NOTHING: Follower = { stop: () => undefined }

/** After a failure. */
const RETRY_MS = 5_000

/** Calls `attend` for each pod of the node after each change of the state. `known`: what it remembers of them, which ends with them. */
const follow = (
  { self, consensus }: Pick<Deps<never>, 'self' | 'consensus'>,
  known: Map<PodId, unknown>,
  attend: (pod: Pod, state: State) => void,
): Follower & { check(): void } => {
  let isStopped = false
  const check = (): void => {
    if (isStopped) return
    const state = consensus.state()
    for (const pod of podsOfNode(state, self)) attend(pod, state)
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

/** Containers that outlive their pods are never replaced for new limits. */
export const followPodLimits = (deps: Deps<'adjust'>): Follower => {
  const { clock, log } = deps
  const { adjust } = deps.runtime
  if (adjust === undefined) return NOTHING
  /** The template that the containers of a pod follow. */
  const followed = new Map<PodId, object>()

  const change = async (pod: Pod, state: State): Promise<void> => {
    const template = state.workloads.get(pod.workload)?.spec.pod
    if (state.cluster === null || template === undefined) return
    try {
      for (const spec of template.containers) await adjust(keyOf(state.cluster.id, pod, spec.name), spec)
    } catch (thrown) {
      log.warn('limits of a pod not changed', { pod: pod.id, error: messageOf(thrown) })
      followed.delete(pod.id)
      clock.after(RETRY_MS, follower.check)
    }
  }

  const follower = follow(deps, followed, (pod, state) => {
    const workload = state.workloads.get(pod.workload)
    if (!workload?.spec.pod.keepContainers || workload.generation !== pod.generation) return
    const template = workload.spec.pod
    const former = followed.get(pod.id)
    if (former === template) return
    followed.set(pod.id, template)
    // Its start reads the template. One that ran before this program may have missed a change.
    if (former !== undefined || pod.state === 'running') void change(pod, state)
  })
  return follower
}

/** After a failure the pod may be in any networks. */
const UNKNOWN = ''

/**
 * Brings pods into the networks that their workloads join later, and out of those that they leave. Only for pods without an address of their
 * own: their engine knows names only within its networks. DNS does the same for all others.
 */
export const followPodNetworks = (deps: Deps<'joinNetworks'>): Follower => {
  const { consensus, clock, log } = deps
  const { joinNetworks } = deps.runtime
  if (joinNetworks === undefined) return NOTHING
  /** The networks that a pod is in, as text, or is being brought into. */
  const joined = new Map<PodId, string>()
  let turn = Promise.resolve()

  const networksOf = (pod: Pod) => {
    const template = revisionToRun(consensus.state(), pod)?.pod
    return template === undefined ? [] : namedNetworks(pod, template)
  }

  const join = async (pod: Pod, text: string): Promise<void> => {
    const cluster = consensus.state().cluster?.id
    if (cluster === undefined || joined.get(pod.id) !== text) return
    try {
      await joinNetworks(podKeyOf(cluster, pod), networksOf(pod))
    } catch (thrown) {
      log.warn('networks of a pod not changed', { pod: pod.id, error: messageOf(thrown) })
      joined.set(pod.id, UNKNOWN)
      clock.after(RETRY_MS, follower.check)
    }
  }

  const follower = follow(deps, joined, pod => {
    if (pod.state !== 'running' || pod.address !== undefined) return
    const text = JSON.stringify([...networksOf(pod)].sort((a, b) => compareText(a.name, b.name)))
    // Most pods never are in one.
    if (text === (joined.get(pod.id) ?? '[]')) return
    joined.set(pod.id, text)
    turn = turn.then(() => join(pod, text))
  })
  return follower
}
