/** Asks nodes for the free space on the disks of their engines. */
import type { Node } from '../../../../scheduler/index.ts'
import { within } from '../../../peers/connectivity.ts'
import type { Call, OperationDeps } from '../operation.ts'
import { callEngine } from './engines.ts'

export type DiskDeps = Pick<OperationDeps, 'clock' | 'engine' | 'gateway' | 'images' | 'node' | 'peers'>

export type ImageDisk = { readonly freeBytes: number; readonly totalBytes: number; readonly isLow: boolean }

/** Of Docker's API. Each node answers for itself. */
export const DISK_PATH = '/build/disk'
const ANSWER_MS_MAX = 2_000

/** Null: unknown. The node is of an earlier version or does not answer, or its engine is on another machine. */
export const fetchImageDisk = async (deps: DiskDeps, call: Call, node: Node): Promise<ImageDisk | null> => {
  if (node.id === deps.node.id) return (await deps.images?.measureDisk?.()) ?? null
  const answer = await within(deps.clock, ANSWER_MS_MAX, deadline =>
    callEngine(deps, { ...call, signal: AbortSignal.any([deadline, call.signal]) }, node, {
      method: 'GET',
      path: DISK_PATH,
    }),
  ).catch(() => null)
  return answer?.status === 200 ? (answer.document as ImageDisk | null) : null
}

/** For the doctor: the nodes with little space for images, among those that are asked. */
export const findLowDisks = async (
  deps: DiskDeps,
  call: Call,
  nodes: readonly Node[],
): Promise<readonly (ImageDisk & { readonly node: string })[]> => {
  const engines = nodes.filter(({ runtime }) => runtime === 'docker')
  const disks = await Promise.all(engines.map(node => fetchImageDisk(deps, call, node)))
  return disks.flatMap((disk, at) => (disk?.isLow ? { ...disk, node: engines[at]!.name } : []))
}
