/**
 * Horizontal autoscaling, as in Kubernetes' HPA. Each configured metric proposes the pod count that would bring the
 * metric to its target. The highest proposal wins, clamped to `min` and `max`. `growth.ts` extrapolates a rising load,
 * and `steady.ts` delays scale-down. The leader supplies the measurements, so this code is pure.
 */

import type { Resources } from '../model/container.ts'
import type { Pod, PodTemplate } from '../model/pod.ts'
import type { Autoscale } from '../model/workload-parts/autoscale.ts'

/** The current usage of one pod. A field is null if its metric is unavailable. */
export type PodUse = {
  readonly cpuMillis: number | null
  readonly memoryBytes: number | null
  /** New connections per second. */
  readonly connections: number | null
}

export type Measured = {
  /** The usage of the pods that are past their warm-up (`isSettled`). */
  readonly pods: readonly PodUse[]
  /** The result of the workload's custom metric query. Null if it has no query, or the query has no result. */
  readonly query: number | null
}

export type Desired = { readonly count: number; readonly reason: string }

/** A proposed pod count. `isMet` is true if the load of the ready pods is within the tolerance of the target. */
export type Need = Desired & {
  readonly isMet: boolean
  /** The fractional pod count that would meet the target exactly. */
  readonly load: number
}

/** Deviations from the target of up to 10 % are ignored as noise, as in Kubernetes. */
const TOLERANCE = 0.1
/** The CPU that counts as 100 % for a pod without a CPU request or limit. */
const ONE_CORE_MILLIS = 1_000

/** Returns the highest count that any metric proposes, or null if no metric is available. */
export const desiredCount = (
  { min, max, cpuPercent, memoryPercent, connections, query }: Autoscale,
  template: PodTemplate,
  measured: Measured,
): Need | null => {
  const { pods } = measured
  const proposals = [
    cpuPercent === undefined
      ? null
      : byUtilization('CPU usage', cpuPercent, pods, use => use.cpuMillis, cpuOf(template)),
    memoryPercent === undefined
      ? null
      : byUtilization('memory usage', memoryPercent, pods, use => use.memoryBytes, memoryOf(template)),
    connections === undefined
      ? null
      : byAmount(
          'new connections per second',
          connections,
          pods.length,
          sumOf(pods, use => use.connections),
        ),
    query === undefined ? null : byAmount('the query', query.value, pods.length, measured.query),
  ].filter(proposal => proposal !== null)
  const highest = proposals.sort((a, b) => b.count - a.count)[0]
  return highest === undefined ? null : { ...highest, count: Math.min(max, Math.max(min, highest.count)) }
}

/** Predictive scaling: raises the proposal to the `expected` future load, in pods, up to `max`. */
export const needLater = ({ max }: Autoscale, need: Need, expected: number): Need => {
  const count = Math.min(max, Math.ceil(expected))
  if (count <= need.count) return need
  return {
    ...need,
    count,
    isMet: false,
    reason: `${need.reason}; the load is rising, and new machines take time to start`,
  }
}

/** Clamps a count that a client has set outside `min` and `max`. Returns null if the count is within them, or is 0. */
export const countWithin = ({ min, max }: Autoscale, count: number): Desired | null => {
  if (count === 0 || (count >= min && count <= max)) return null
  return count < min
    ? { count: min, reason: `the minimum is ${min} pods` }
    : { count: max, reason: `the maximum is ${max} pods` }
}

type Read = (use: PodUse) => number | null

const knownOf = (pods: readonly PodUse[], read: Read): readonly number[] =>
  pods.map(read).filter(value => value !== null)

const sumOf = (pods: readonly PodUse[], read: Read): number | null => {
  const known = knownOf(pods, read)
  // Pods without a measurement are assumed to have the average usage.
  return known.length === 0
    ? null
    : (known.reduce((sum, value) => sum + value, 0) * pods.length) / known.length
}

/** Proposes a count from a utilization target in percent. `whole` is the amount that counts as 100 % for one pod. */
const byUtilization = (
  what: string,
  target: number,
  pods: readonly PodUse[],
  read: Read,
  whole: number | null,
): Need | null => {
  const sum = sumOf(pods, read)
  if (sum === null || whole === null) return null
  const percent = (sum / pods.length / whole) * 100
  return needFor(
    pods.length,
    (sum * 100) / (whole * target),
    `${what} is ${Math.round(percent)} %, target ${target} %`,
  )
}

const byAmount = (what: string, perPod: number, ready: number, amount: number | null): Need | null =>
  amount === null
    ? null
    : needFor(ready, amount / perPod, `${what}: ${Number(amount.toPrecision(3))}, target ${perPod} per pod`)

const needFor = (ready: number, load: number, reason: string): Need => {
  const isMet = Math.abs(load - ready) <= TOLERANCE * ready
  return { count: isMet ? ready : Math.ceil(load), reason, isMet, load }
}

type Containers = Pick<PodTemplate, 'containers'>

/** The CPU that counts as 100 % utilization of a pod. */
export const cpuOf = (pod: Containers): number => reservedBy(pod, 'cpuMillis') || ONE_CORE_MILLIS

/** The memory that counts as 100 % utilization of a pod. Null if the pod has no memory request or limit. */
export const memoryOf = (pod: Containers): number | null => reservedBy(pod, 'memoryBytes') || null

/**
 * Sums the containers' requests, or else their limits. Init containers are excluded, because they exit before the pod
 * serves.
 */
const reservedBy = ({ containers }: Containers, resource: keyof Resources): number =>
  containers
    .filter(({ role }) => role !== 'init')
    .reduce((sum, { resources, limits }) => sum + (resources[resource] || limits?.[resource] || 0), 0)

/**
 * Warm-up: a pod's usage counts only after the pod has been ready this long, because startup uses more than normal
 * work.
 */
const SETTLED_MS = 10_000

export const isSettled = (
  { readyAtMs, stateChangedAtMs }: Pick<Pod, 'readyAtMs' | 'stateChangedAtMs'>,
  nowMs: number,
): boolean => nowMs - (readyAtMs ?? stateChangedAtMs) >= SETTLED_MS
