/** Watches one container across pod replacements and renames. */
import { isEnded, type Pod, type RowChange, type State } from '../../../../../scheduler/index.ts'
import type { Gateway } from '../../../../api/gateway/gateway.ts'
import { allContainers, type Container } from '../../model/containers.ts'
import { hasPod, isSingle } from '../../model/plain.ts'

export type FollowOptions = {
  /** The first log index to watch. */
  readonly fromIndex: number
  readonly signal: AbortSignal
}

/**
 * Yields the container after each change to it, its pod or its workload. Yields null last once the container is removed
 * and has terminated; otherwise ends when the signal aborts. Call this right after finding the container, which may be
 * removed before the first value is read.
 */
export const watchContainer = (
  gateway: Pick<Gateway, 'state' | 'changes'>,
  container: Container,
  options: FollowOptions,
): AsyncGenerator<Container | null> => {
  const workload = gateway.state().workloads.get(container.pod.workload)
  const singleIndex = workload !== undefined && isSingle(workload) ? workload.createdIndex : null
  return versionsSince(gateway, { container, singleIndex }, options)
}

/**
 * `singleIndex` is the workload's creation index if the container continues in the workload's next pod, and null
 * otherwise. The index identifies the workload, whose name can change.
 */
async function* versionsSince(
  gateway: Pick<Gateway, 'state' | 'changes'>,
  { container, singleIndex }: { readonly container: Container; readonly singleIndex: number | null },
  { fromIndex, signal }: FollowOptions,
): AsyncGenerator<Container | null> {
  let current = container
  let name = container.pod.workload
  let isRemoved = false
  for await (const change of gateway.changes({ fromIndex, follow: true, signal })) {
    if (!('table' in change)) {
      const found = allContainers(gateway.state()).find(({ id }) => id === container.id)
      if (found === undefined) return yield null
      current = found
      name = current.pod.workload
    } else if (change.table === 'workload' && createdIndexOf(change) === singleIndex) {
      // A rename deletes the row and inserts it again.
      isRemoved = change.after === null && !hasWorkloadOf(gateway.state(), singleIndex)
      name = change.after?.spec.name ?? name
    } else if (change.table === 'pod') {
      const pod = change.after ?? change.before
      const { id, slot, createdIndex } = current.pod
      const isNext = singleIndex !== null && pod?.workload === name && pod.slot === slot
      if (pod === null || !(pod.id === id || (isNext && pod.createdIndex > createdIndex))) continue
      isRemoved ||= singleIndex === null && change.after === null
      current = withPod(current, pod)
    } else continue
    yield current
    if (isRemoved && (!hasPod(current) || isEnded(current.pod.state))) return yield null
  }
}

const createdIndexOf = ({ before, after }: Extract<RowChange, { table: 'workload' }>): number | undefined =>
  (after ?? before)?.createdIndex

const hasWorkloadOf = ({ workloads }: State, createdIndex: number | null): boolean =>
  workloads.values().some(workload => workload.createdIndex === createdIndex)

const withPod = (container: Container, pod: Pod): Container => ({
  ...container,
  pod,
  status: pod.containers.find(({ name }) => name === container.containerName) ?? null,
})

/** Waits until the container's current pod has terminated, or the signal aborts. */
export const untilEnded = async (
  gateway: Pick<Gateway, 'state' | 'changes'>,
  container: Container,
  options: FollowOptions,
): Promise<void> => {
  const { id } = container.pod
  const now = gateway.state().pods.get(id)
  if (!hasPod(container) || now === undefined || isEnded(now.state)) return
  for await (const version of watchContainer(gateway, container, options))
    if (version === null || version.pod.id !== id || isEnded(version.pod.state)) return
}
