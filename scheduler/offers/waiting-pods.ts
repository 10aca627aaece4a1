/** The pending pods that compete with frameworks for capacity. Framework tasks are not included. */

import type { WorkloadSpec } from '../model/workload.ts'
import { namespaceOf } from '../names/namespace.ts'
import { declaredPorts, resourceRequestsOf } from '../rules/nodes/capacity.ts'
import { hasVolumes } from '../rules/workloads/volumes.ts'
import type { WaitingPod } from '../share/tenant.ts'
import { tenantOf } from '../share/tenants.ts'
import type { State } from '../state/state.ts'

export type WaitingPods = ReadonlyMap<string, readonly WaitingPod[]>

/** Whether the pod needs only CPU and memory, and has no other placement requirement. */
const mayStartAnywhere = ({ kind, place, pod, dependsOn }: WorkloadSpec): boolean =>
  kind !== 'global' &&
  dependsOn === undefined &&
  place.maxPerNode === null &&
  place.anyOf === undefined &&
  place.regions === undefined &&
  place.podAffinity === undefined &&
  !place.constraints.some(({ hard }) => hard) &&
  !declaredPorts(pod).some(({ port }) => port.host !== null) &&
  !hasVolumes({ pod })

/** Returns the pending pods, grouped by tenant. */
export const waitingPods = (state: State, isFramework: (namespace: string) => boolean): WaitingPods => {
  const waiting = new Map<string, WaitingPod[]>()
  for (const { pending, spec } of state.workloads.values()) {
    if (pending.length === 0 || isFramework(namespaceOf(spec.name))) continue
    const tenant = tenantOf(state, spec.name)
    const known = waiting.get(tenant) ?? []
    const needs = resourceRequestsOf(spec.pod)
    const pod: WaitingPod = mayStartAnywhere(spec) ? needs : { ...needs, isBound: true }
    for (const _ of pending) known.push(pod)
    waiting.set(tenant, known)
  }
  return waiting
}
