/** What workloads take of the quota of their namespace. Pure. */
import {
  countWanted,
  namespaceOf,
  type PodTemplate,
  type Resources,
  resourceRequestsOf,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import { formatBytes, formatCpu, parseQuantity } from '../../manifests/kubernetes-quantity.ts'

/** By the name of a resource, as quotas have it: thousandths of a core, bytes, or a count. */
export type Usage = Readonly<Record<string, number>>

/** A workload as it is, or as a client wants it. */
export type Desired = Pick<Workload, 'spec' | 'stopped' | 'isAsleep' | 'batch'>

/** What a container may use at most: 0 for no limit. */
export const limitsOf = ({ containers }: Pick<PodTemplate, 'containers'>): Resources =>
  resourceRequestsOf({
    containers: containers.map(container => ({
      ...container,
      resources: { ...container.resources, ...container.limits },
    })),
  })

/** Pods that it wants, also while they do not run yet. */
const countPods = (state: State, workload: Desired): number => {
  const { spec, batch } = workload
  if (batch?.end !== undefined) return 0
  return Math.min(countWanted(state, workload), spec.parallelism ?? Number.POSITIVE_INFINITY)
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

/** Of all workloads of a namespace for which `isCounted` holds. */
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

/** `500m`, `1Gi`, `3` */
export const formatAmount = (name: string, amount: number): string =>
  isCpu(name) ? formatCpu(amount) : isBytes(name) ? formatBytes(amount) : String(amount)

/** In the unit of `Usage`. The text has been checked when it was written. */
export const parseAmount = (name: string, text: string): number =>
  (parseQuantity(text) ?? 0) * (isCpu(name) ? 1_000 : 1)
