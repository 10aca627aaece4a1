/** The identity of a workload for APIs that need more than a name: it outlives a rename, and every node computes the same. */
import { createHash } from 'node:crypto'
import type { Meta } from '../../scheduler/index.ts'

/** 64 hexadecimal digits. A log entry creates at most one workload. `cluster`: its id. */
export const rowId = (
  cluster: string,
  { createdIndex, createdAtMs }: Pick<Meta, 'createdIndex' | 'createdAtMs'>,
): string =>
  createHash('sha256')
    .update(`${cluster}/${createdIndex}/${createdAtMs ?? ''}`)
    .digest('hex')
