/**
 * In-place updates of running containers, like `docker update`. Resources can change in place only in pods with
 * `keepContainers`.
 */

import type { ContainerSpec } from '../../model/container.ts'
import type { DOCKER_OPTIONS } from '../../model/docker-options.ts'
import { isOwner } from '../../model/lifecycle.ts'
import type { Pod, PodTemplate } from '../../model/pod.ts'
import type { WorkloadSpec } from '../../model/workload.ts'
import { isSame } from '../../primitives/canonical.ts'
import { amount, cores } from '../../primitives/phrases.ts'
import { reservedOn, resourceRequestsOf } from '../../rules/nodes/capacity.ts'
import type { Refusal } from '../../state/commands.ts'
import { podsOfWorkload, slotKey, type Tables, updatePod } from '../../state/tables.ts'
import { type ApplyContext, refuse } from '../step.ts'

/** The options that container engines can change in a running container. */
const ADJUSTABLE: ReadonlySet<string> = new Set([
  'BlkioWeight',
  'CpuShares',
  'CpusetCpus',
  'CpusetMems',
  'CpuRealtimePeriod',
  'CpuRealtimeRuntime',
  'MemorySwap',
  'PidsLimit',
] satisfies readonly (keyof typeof DOCKER_OPTIONS)[])

const fixedPartOf = ({
  resources: _resources,
  limits: _limits,
  dockerOptions = {},
  ...container
}: ContainerSpec): object => ({
  ...container,
  dockerOptions: Object.fromEntries(Object.entries(dockerOptions).filter(([name]) => !ADJUSTABLE.has(name))),
})

type Change = Pick<WorkloadSpec, 'pod' | 'update'>

/** Whether the new template can be applied in place, without replacing the pods. */
export const isAdjustable = (before: Change, { pod: after, update }: Change): boolean => {
  const previous = update.keepsRelabelled ? { ...before.pod, labels: after.labels } : before.pod
  if (previous.keepContainers !== true) return isSame(previous, after)
  return isSame(
    { ...previous, containers: previous.containers.map(fixedPartOf) },
    { ...after, containers: after.containers.map(fixedPartOf) },
  )
}

const ownersOf = (tables: Tables, name: string, generation: number): readonly Pod[] =>
  podsOfWorkload(tables, name).filter(pod => isOwner(pod) && pod.generation === generation)

type Adjusted = { readonly name: string; readonly generation: number; readonly pod: PodTemplate }

/** Rejects the change if a pod's node lacks the capacity for the new resource requests. */
export const checkAdjusted = (
  tables: Tables,
  { name, generation, pod: template }: Adjusted,
): Refusal | null => {
  const requests = resourceRequestsOf(template)
  for (const pod of ownersOf(tables, name, generation)) {
    const node = tables.nodes.get(pod.node)!
    const reserved = reservedOn(tables, node, other => other === pod)
    for (const [key, format, what] of [
      ['cpuMillis', cores, 'CPU'],
      ['memoryBytes', amount, 'of memory'],
    ] as const) {
      const free = node.capacity[key] - reserved[key]
      if (requests[key] <= pod.resources[key] || requests[key] <= free) continue
      return refuse(
        'E_CONFLICT',
        `${slotKey(name, pod.slot)} runs on node ${node.name}, which has ${format(Math.max(0, free))} of ${format(requests[key])} ${what} for it: ask for less, or stop other pods there`,
        { workload: name, node: node.id },
      )
    }
  }
  return null
}

export const adjustPods = (tables: Tables, adjusted: Adjusted, step: ApplyContext): void => {
  const resources = resourceRequestsOf(adjusted.pod)
  for (const pod of ownersOf(tables, adjusted.name, adjusted.generation))
    if (!isSame(pod.resources, resources)) updatePod(tables, { ...pod, resources, modifiedIndex: step.index })
}
