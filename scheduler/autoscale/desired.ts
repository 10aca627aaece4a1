/** How many pods a workload needs by what is measured. Pure. */

import type { Resources } from '../model/container.ts'
import type { Pod, PodTemplate } from '../model/pod.ts'
import type { Autoscale } from '../model/workload-parts/autoscale.ts'

/** Null: unknown now. */
export type PodUse = {
  readonly cpuMillis: number | null
  readonly memoryBytes: number | null
  /** New ones each second. */
  readonly connections: number | null
}

export type Measured = {
  /** Of pods that have been ready for a while. */
  readonly pods: readonly PodUse[]
  /** The answer to the query. Null: none, or there is no query. */
  readonly query: number | null
}

export type Desired = { readonly count: number; readonly reason: string }

/** `isMet`: the pods that serve are as busy as they should be. */
export type Need = Desired & {
  readonly isMet: boolean
  /** How many pods would be just as busy as they should be. */
  readonly load: number
}

/** Smaller differences are noise. Kubernetes has the same. */
const TOLERANCE = 0.1
/** What a pod is compared with that reserves no processor time. */
const ONE_CORE_MILLIS = 1_000

/** Null: nothing is known, so the count stays. */
export const desiredCount = (
  { min, max, cpuPercent, memoryPercent, connections, query }: Autoscale,
  template: PodTemplate,
  measured: Measured,
): Need | null => {
  const { pods } = measured
  const wishes = [
    cpuPercent === undefined
      ? null
      : byShare('processor use', cpuPercent, pods, use => use.cpuMillis, cpuOf(template)),
    memoryPercent === undefined
      ? null
      : byShare('memory use', memoryPercent, pods, use => use.memoryBytes, memoryOf(template)),
    connections === undefined
      ? null
      : byAmount(
          'new connections each second',
          connections,
          pods.length,
          sumOf(pods, use => use.connections),
        ),
    query === undefined ? null : byAmount('the query', query.value, pods.length, measured.query),
  ].filter(wish => wish !== null)
  const most = wishes.sort((a, b) => b.count - a.count)[0]
  return most === undefined ? null : { ...most, count: Math.min(max, Math.max(min, most.count)) }
}

/** With pods for the load that is expected later. */
export const needLater = ({ max }: Autoscale, need: Need, expected: number): Need => {
  const count = Math.min(max, Math.ceil(expected))
  if (count <= need.count) return need
  return {
    ...need,
    count,
    isMet: false,
    reason: `${need.reason}; it grows, and machines take a while to start`,
  }
}

/** A client may have chosen a count outside the limits. Null: it is within, or none is wanted. */
export const countWithin = ({ min, max }: Autoscale, count: number): Desired | null => {
  if (count === 0 || (count >= min && count <= max)) return null
  return count < min
    ? { count: min, reason: `it needs ${min} pods at least` }
    : { count: max, reason: `it may have ${max} pods at most` }
}

type Read = (use: PodUse) => number | null

const knownOf = (pods: readonly PodUse[], read: Read): readonly number[] =>
  pods.map(read).filter(value => value !== null)

const sumOf = (pods: readonly PodUse[], read: Read): number | null => {
  const known = knownOf(pods, read)
  // Pods without a figure are taken for average ones.
  return known.length === 0
    ? null
    : (known.reduce((sum, value) => sum + value, 0) * pods.length) / known.length
}

/** `whole`: what 100 % is for one pod. */
const byShare = (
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
    `${what} is ${Math.round(percent)} % and should be ${target} %`,
  )
}

const byAmount = (what: string, perPod: number, ready: number, amount: number | null): Need | null =>
  amount === null
    ? null
    : needFor(ready, amount / perPod, `${what}: ${Number(amount.toPrecision(3))}, and ${perPod} for each pod`)

const needFor = (ready: number, load: number, reason: string): Need => {
  const isMet = Math.abs(load - ready) <= TOLERANCE * ready
  return { count: isMet ? ready : Math.ceil(load), reason, isMet, load }
}

type Containers = Pick<PodTemplate, 'containers'>

/** What a pod's use of processors is compared with. */
export const cpuOf = (pod: Containers): number => reservedBy(pod, 'cpuMillis') || ONE_CORE_MILLIS

/** Null: there is nothing to compare with. */
export const memoryOf = (pod: Containers): number | null => reservedBy(pod, 'memoryBytes') || null

/** Init containers have ended before a pod works. */
const reservedBy = ({ containers }: Containers, resource: keyof Resources): number =>
  containers
    .filter(({ role }) => role !== 'init')
    .reduce((sum, { resources, limits }) => sum + (resources[resource] || limits?.[resource] || 0), 0)

/** So long a pod has been ready before its use counts: its start takes more than its work. */
const SETTLED_MS = 10_000

export const isSettled = (
  { readyAtMs, stateChangedAtMs }: Pick<Pod, 'readyAtMs' | 'stateChangedAtMs'>,
  nowMs: number,
): boolean => nowMs - (readyAtMs ?? stateChangedAtMs) >= SETTLED_MS
