/**
 * A deterministic unique id for a workload, for APIs that need more than a name. It survives a rename, and every node
 * computes the same id.
 */
import { createHash } from 'node:crypto'
import type { Meta } from '../../scheduler/index.ts'

/**
 * Returns 64 hex digits. `cluster` is the cluster's id. The id is unique because a Raft entry creates at most one
 * workload.
 */
export const rowId = (
  cluster: string,
  { createdIndex, createdAtMs }: Pick<Meta, 'createdIndex' | 'createdAtMs'>,
): string =>
  createHash('sha256')
    .update(`${cluster}/${createdIndex}/${createdAtMs ?? ''}`)
    .digest('hex')
