/** Computes how much of a namespace's quota its workloads use. Pure. */
import {
  countDesired,
  namespaceOf,
  type PodTemplate,
  type Resources,
  resourceRequestsOf,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import { formatBytes, formatCpu, parseQuantity } from '../../manifests/kubernetes-quantity.ts'

/** Usage by quota resource name, in millicores, bytes or a count. */
export type Usage = Readonly<Record<string, number>>

/** A stored workload, or the workload that a client requests. */
export type Desired = Pick<Workload, 'spec' | 'stopped' | 'isAsleep' | 'batch'>

/** Returns the total resource limits of a pod's containers. 0 means no limit. */
export const limitsOf = ({ containers }: Pick<PodTemplate, 'containers'>): Resources =>
  resourceRequestsOf({
    containers: containers.map(container => ({
      ...container,
      resources: { ...container.resources, ...container.limits },
    })),
  })

/** Returns the desired number of pods, including those that are not running yet. */
const countPods = (state: State, workload: Desired): number => {
  const { spec, batch } = workload
  if (batch?.end !== undefined) return 0
  return Math.min(countDesired(state, workload), spec.parallelism ?? Number.POSITIVE_INFINITY)
}

export const usageOf = (state: State, workload: Desired): Usage => {
  const pods = countPods(state, workload)
  const [requests, limits] = [resourceRequestsOf(workload.spec.pod), limitsOf(workload.spec.pod)]
  return {
    pods,
    'count/pods': pods,
    cpu: pods * requests.cpuMillis,
    'requests.cpu': pods * requests.cpuMillis,
    'limits.cpu': pods * limits.cpuMillis,
    memory: pods * requests.memoryBytes,
    'requests.memory': pods * requests.memoryBytes,
    'limits.memory': pods * limits.memoryBytes,
  }
}

/** Sums the usage of the namespace's workloads for which `isCounted` is true. */
export const usageOfNamespace = (
  state: State,
  namespace: string,
  isCounted: (workload: Workload) => boolean,
): Usage => {
  const total: Record<string, number> = {}
  for (const workload of state.workloads.values())
    if (namespaceOf(workload.spec.name) === namespace && isCounted(workload))
      for (const [name, amount] of Object.entries(usageOf(state, workload)))
        total[name] = (total[name] ?? 0) + amount
  return total
}

const isCpu = (name: string): boolean => /(^|\.)cpu$/.test(name)
const isBytes = (name: string): boolean => /(^|\.)(memory|storage|ephemeral-storage)$/.test(name)

/** Formats an amount in its resource's unit, as in `500m`, `1Gi` or `3`. */
export const formatAmount = (name: string, amount: number): string =>
  isCpu(name) ? formatCpu(amount) : isBytes(name) ? formatBytes(amount) : String(amount)

/** Parses a quantity into the units of `Usage`. The string was validated when it was stored. */
export const parseAmount = (name: string, text: string): number =>
  (parseQuantity(text) ?? 0) * (isCpu(name) ? 1_000 : 1)
