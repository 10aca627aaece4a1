/** Queries nodes for the free disk space of their container engines. */
import type { Node } from '../../../../scheduler/index.ts'
import { within } from '../../../peers/connectivity.ts'
import type { Call, OperationDeps } from '../operation.ts'
import { callEngine } from './engines.ts'

export type DiskDeps = Pick<OperationDeps, 'clock' | 'engine' | 'gateway' | 'images' | 'node' | 'peers'>

export type ImageDisk = { readonly freeBytes: number; readonly totalBytes: number; readonly isLow: boolean }

/** A path in Tutti's Docker API. Each node reports its own disk. */
export const DISK_PATH = '/build/disk'
const TIMEOUT_MS = 2_000

/** Returns null if the space is unknown: the node is too old or unreachable, or its engine is on another machine. */
export const fetchImageDisk = async (deps: DiskDeps, call: Call, node: Node): Promise<ImageDisk | null> => {
  if (node.id === deps.node.id) return (await deps.images?.measureDisk?.()) ?? null
  const response = await within(deps.clock, TIMEOUT_MS, deadline =>
    callEngine(deps, { ...call, signal: AbortSignal.any([deadline, call.signal]) }, node, {
      method: 'GET',
      path: DISK_PATH,
    }),
  ).catch(() => null)
  return response?.status === 200 ? (response.document as ImageDisk | null) : null
}

/** Returns those of the given nodes that are low on disk space for images, for `tutti doctor`. */
export const findLowDisks = async (
  deps: DiskDeps,
  call: Call,
  nodes: readonly Node[],
): Promise<readonly (ImageDisk & { readonly node: string })[]> => {
  const engines = nodes.filter(({ runtime }) => runtime === 'docker')
  const disks = await Promise.all(engines.map(node => fetchImageDisk(deps, call, node)))
  return disks.flatMap((disk, at) => (disk?.isLow ? { ...disk, node: engines[at]!.name } : []))
}
