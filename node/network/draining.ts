/**
 * Connection draining: waits until a stopping pod gets no new connections and has finished serving its existing ones.
 */
import {
  isEnded,
  isLoopback,
  namespaceOf,
  type Pod,
  revisionOf,
  SERVICE_KIND,
  type State,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'

type Rows = Pick<State, 'nodes' | 'pods' | 'workloads' | 'objects'>

export type LeavingParts = {
  readonly clock: Clock
  state(): Rows
  /** Counts the pod's open connections. */
  countConnections(): Promise<number>
}

/**
 * The time for all nodes to learn that the pod is stopping. On five busy nodes, an event propagated in 4 ms (median)
 * and 277 ms (worst).
 */
const PROPAGATION_MS = 1_000
/** The same for a single-machine cluster, including the update of the kernel rules. */
const ONE_MACHINE_MS = 300
/**
 * How long to wait for a node whose daemon is restarting or stalled. Its kernel rules route to the pod until the daemon is back.
 */
const RESTART_MS_MAX = 10_000
/** The time for this node's own proxy to stop routing to the pod. */
const LOCAL_PROXY_MS = 50
const DRAIN_MS_MAX = 10_000
const POLL_MS = 200

export const drainPod = async (pod: Pod, { clock, state, countConnections }: LeavingParts): Promise<void> => {
  const pause = (ms: number): Promise<void> => new Promise(done => void clock.after(ms, done))
  const delayMs = propagationMs(state(), pod)
  if (delayMs === null) return
  if (delayMs > 0) await pause(delayMs)
  const restartedMs = clock.monotonicMs() + RESTART_MS_MAX
  let isLate = false
  while (delayMs > 0 && clock.monotonicMs() < restartedMs && hasRestartingNode(state(), pod)) {
    isLate = true
    await pause(POLL_MS)
  }
  if (isLate) await pause(delayMs)
  const untilMs = clock.monotonicMs() + DRAIN_MS_MAX
  const isOver = (): boolean => isEnded(state().pods.get(pod.id)?.state ?? 'stopped')
  while (clock.monotonicMs() < untilMs && !isOver() && (await countConnections()) > 0) await pause(POLL_MS)
}

/**
 * How long clients may still be routed to the pod. Null if draining is pointless, because the pod has no clients or no
 * other pod would serve them.
 */
export const propagationMs = (state: Rows, pod: Pod): number | null => {
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || workload.stopped) return null
  const { kind, count, service } = workload.spec
  if (kind === 'batch' || (kind === 'service' && count === 0)) return null
  const isServed = (service?.ports ?? []).length > 0 || hasSelectorService(state, pod)
  const containers = revisionOf(workload, pod.generation)?.pod.containers ?? []
  if (!isServed && containers.every(({ ports }) => ports.length === 0)) return null
  // Without a service or a pod address in DNS, clients connect directly to the node and host port, so there is nothing
  // to propagate.
  if (!isServed && pod.address === undefined) return 0
  const others = [...state.nodes.values()].filter(node => node.state === 'alive' && node.id !== pod.node)
  if (others.length === 0 && pod.address === undefined) return LOCAL_PROXY_MS
  return others.every(({ address }) => isLoopback(address)) ? ONE_MACHINE_MS : PROPAGATION_MS
}

/** Whether the daemon of a node other than the pod's own is restarting or stalled. */
const hasRestartingNode = ({ nodes }: Rows, pod: Pod): boolean =>
  [...nodes.values()].some(
    ({ id, state, stopped, stalled }) =>
      id !== pod.node && state === 'alive' && (stopped !== undefined || stalled),
  )

/** Whether the pod's namespace has a standalone service with a selector, which might select the pod. */
const hasSelectorService = (state: Rows, { workload }: Pod): boolean =>
  SERVICE_KIND.list(state, namespaceOf(workload)).some(({ spec }) => spec.selector !== undefined)
