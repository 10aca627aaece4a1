/** Deletes a pod that belongs to a controller's workload. */
import { isEnded, type Pod, podsOfWorkload, type Workload } from '../../../../../scheduler/index.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { KubernetesDeps } from '../../core/kind.ts'
import { HARD } from '../../selectors/selectors.ts'
import { hasOrphanPods, isRemovedPod, noteRemoval } from './removals.ts'

type Grace = { readonly graceMs: number | undefined }

/**
 * Deletes an orphaned pod without replacing it: scales the workload down or, for a DaemonSet, excludes the pod's node.
 */
const removeOrphan = async (
  { operations, gateway }: KubernetesDeps,
  request: ApiRequest,
  { pod, workload, graceMs }: Grace & { readonly pod: Pod; readonly workload: Workload },
): Promise<void> => {
  const { spec, modifiedIndex } = workload
  if (spec.kind !== 'global') {
    await operations.containers.removePod.run(request, { pod: pod.id, graceMs, scalesDown: true })
    return
  }
  const node = gateway.state().nodes.get(pod.node)?.name ?? pod.node
  // Use the form that a node affinity translates to, so that a DaemonSet that adopts the workload removes the
  // constraint.
  const elsewhere = { attribute: 'node.name', operator: '!=', values: [node], ...HARD } as const
  const place = { ...spec.place, constraints: [...spec.place.constraints, elsewhere] }
  const input = { spec: { ...spec, place }, keepsCount: false, checkIndex: modifiedIndex }
  await operations.workloads.apply.run(request, input)
  await operations.containers.removePod.run(request, { pod: pod.id, graceMs })
}

export const removePod = async (
  deps: KubernetesDeps,
  request: ApiRequest,
  { pod, graceMs }: Grace & { readonly pod: Pod },
): Promise<void> => {
  const { gateway, operations } = deps
  const remove = () => operations.containers.removePod.run(request, { pod: pod.id, graceMs })
  const state = gateway.state()
  const row = state.workloads.get(pod.workload)
  const workload = row !== undefined && row.createdIndex < pod.createdIndex ? row : null
  if (workload === null) return void (await remove())
  const { name, kind } = workload.spec
  const isOrphan = hasOrphanPods(state, workload)
  const others = podsOfWorkload(state, name).filter(other =>
    isEnded(other.state) ? kind === 'batch' && !isRemovedPod(state, other) : other.desired === 'running',
  )
  if (isOrphan && others.every(({ id }) => id === pod.id)) {
    if (!isEnded(pod.state)) await remove()
    await operations.workloads.remove.run(request, { name })
    return
  }
  // Only hide a terminated Job pod. The batch counts it, and would repeat its work if it were really deleted.
  if (kind === 'batch' && isEnded(pod.state))
    await noteRemoval(deps, request, name, ({ pods = [], ...rest }) => ({
      ...rest,
      pods: [...pods.filter(id => gateway.state().pods.has(id as Pod['id'])), pod.id],
    }))
  else if (isOrphan) await removeOrphan(deps, request, { pod, workload, graceMs })
  else await remove()
}
