/** Waits until a pod that is to stop gets no new connections, and has served the old ones. */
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
  /** Connections that the pod has now. */
  countConnections(): Promise<number>
}

/** Until all nodes know that it leaves. Five busy ones showed an event after 4 ms (median) and 277 ms (worst). */
const HEARD_MS = 1_000
/** Also until this machine's kernel knows. */
const HEARD_ON_ONE_MACHINE_MS = 300
/** A node whose program restarts hears it after that. Its kernel rules lead to the pod until then. */
const RESTART_MS_MAX = 10_000
/** Until the proxy of this node forwards nothing more to it. */
const SETTLED_MS = 50
const SERVED_MS_MAX = 10_000
const POLL_MS = 200

export const endTrafficOf = async (
  pod: Pod,
  { clock, state, countConnections }: LeavingParts,
): Promise<void> => {
  const pause = (ms: number): Promise<void> => new Promise(done => void clock.after(ms, done))
  const heardMs = hearingMs(state(), pod)
  if (heardMs === null) return
  if (heardMs > 0) await pause(heardMs)
  const restartedMs = clock.monotonicMs() + RESTART_MS_MAX
  let isLate = false
  while (heardMs > 0 && clock.monotonicMs() < restartedMs && hasRestartingNode(state(), pod)) {
    isLate = true
    await pause(POLL_MS)
  }
  if (isLate) await pause(heardMs)
  const untilMs = clock.monotonicMs() + SERVED_MS_MAX
  const isOver = (): boolean => isEnded(state().pods.get(pod.id)?.state ?? 'stopped')
  while (clock.monotonicMs() < untilMs && !isOver() && (await countConnections()) > 0) await pause(POLL_MS)
}

/** How long clients may still be sent to it. Null: it has none, or none that another pod would serve instead. */
export const hearingMs = (state: Rows, pod: Pod): number | null => {
  const workload = state.workloads.get(pod.workload)
  if (workload === undefined || workload.stopped) return null
  const { kind, count, service } = workload.spec
  if (kind === 'batch' || (kind === 'service' && count === 0)) return null
  const isServed = (service?.ports ?? []).length > 0 || hasServiceBeside(state, pod)
  const containers = revisionOf(workload, pod.generation)?.pod.containers ?? []
  if (!isServed && containers.every(({ ports }) => ports.length === 0)) return null
  // Without a service, clients know the pod's node and port by themselves, or its address from the DNS.
  if (!isServed && pod.address === undefined) return 0
  const others = [...state.nodes.values()].filter(node => node.state === 'alive' && node.id !== pod.node)
  if (others.length === 0 && pod.address === undefined) return SETTLED_MS
  return others.every(({ address }) => isLoopback(address)) ? HEARD_ON_ONE_MACHINE_MS : HEARD_MS
}

/** Other than the pod's own. */
const hasRestartingNode = ({ nodes }: Rows, pod: Pod): boolean =>
  [...nodes.values()].some(
    ({ id, state, stopped }) => id !== pod.node && state === 'alive' && stopped !== undefined,
  )

/** One that may select the pod. */
const hasServiceBeside = (state: Rows, { workload }: Pod): boolean =>
  SERVICE_KIND.list(state, namespaceOf(workload)).some(({ spec }) => spec.selector !== undefined)
