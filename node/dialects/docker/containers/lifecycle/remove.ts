/** `docker rm` and `docker container prune`. */

import { transaction } from '../../../../api/operations/operation.ts'
import { isOwn } from '../../../../api/requests/access.ts'
import { empty, json, type Reply } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import { allContainers, type Container } from '../../model/containers.ts'
import { isPlain } from '../../model/plain.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { ageAndLabels, readFilters } from '../../protocol/filters.ts'
import { removeAnonymous } from '../../volumes/changes.ts'
import { withSizes } from '../engine-facts.ts'
import { labelsOf } from '../view-list.ts'
import { isUp, stopContainer } from './stop.ts'
import { untilEnded } from './watch.ts'

export const removeContainer = async (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  { isForced, withVolumes }: { readonly isForced: boolean; readonly withVolumes: boolean },
): Promise<Reply> => {
  const { gateway, operations } = deps
  const { pod, id } = container
  if (isUp(container) && !isForced)
    throw conflict(
      `You cannot remove a running container ${id}. Stop the container before attempting removal or force remove`,
    )
  if (isUp(container) && pod.desired === 'stopped') await stopContainer(deps, request, container, 0)
  const name = pod.workload
  const workload = gateway.state().workloads.get(name)
  if (workload === undefined || workload.spec.count > 1 || workload.spec.kind === 'global') {
    // A global workload cannot be scaled down. As in Swarm, the pod is replaced.
    const scalesDown = isUp(container) && workload?.spec.kind !== 'global'
    const input = { pod: pod.id, graceMs: 0, ...(scalesDown ? { scalesDown: true as const } : {}) }
    const index = await operations.containers.removePod.run(request, input)
    await untilEnded(gateway, container, { fromIndex: index, signal: request.signal })
    return empty()
  }
  // A running container (forced removal) is killed at once. Anything else that the removal stops gets its normal grace
  // period.
  const { index } = await transaction(deps, request, async () => {
    if (isUp(container)) await operations.containers.stop.run(request, { name, graceMs: 0 })
    await operations.workloads.remove.run(request, { name })
  })
  await untilEnded(deps.gateway, container, { fromIndex: index, signal: request.signal })
  // The volumes are in use until the pod terminates. If this node crashes first, `docker volume prune` removes them.
  if (withVolumes) await removeAnonymous(deps, request, workload.spec)
  return empty()
}

/**
 * Removes stopped plain containers (those from `docker create`). Tutti itself garbage-collects the terminated pods of
 * other workloads.
 */
export const pruneContainers = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const { gateway, operations, clock } = deps
  const matches = ageAndLabels(readFilters(request, ['label', 'label!', 'until']), clock.wallMs())
  const state = gateway.state()
  const removed = allContainers(state).filter(container => {
    const workload = state.workloads.get(container.pod.workload)
    return (
      workload !== undefined &&
      isPlain(workload) &&
      workload.spec.count <= 1 &&
      isOwn(workload.spec.name, request.caller) &&
      !isUp(container) &&
      matches(labelsOf(state, container), container.createdAtMs)
    )
  })
  // Measure before removing: the engines free the space asynchronously.
  const rows = removed.map(container => [container, { Id: container.id }] as const)
  const sizes = await withSizes(deps, request, rows)
  // As in Docker, each container is removed separately, not in one transaction.
  for (const [position, { pod }] of removed.entries()) {
    const each = { ...request, requestId: `${request.requestId}.${position}` }
    await operations.workloads.remove.run(each, { name: pod.workload })
  }
  return json({
    ContainersDeleted: removed.length === 0 ? null : removed.map(({ id }) => id),
    SpaceReclaimed: sizes.reduce((bytes, { SizeRw = 0 }) => bytes + SizeRw, 0),
  })
}
