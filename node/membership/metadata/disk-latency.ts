/**
 * Encodes a node's disk health as gossip metadata: the write latency, and any problem that prevents new pods. The
 * latency is rounded to a power of two milliseconds, and changes only when it is off by more than a factor of two, so
 * updates are rare.
 */
import type { Member } from '../../../gossip/index.ts'
import type { DiskProblem } from '../../../scheduler/index.ts'

/** Latencies are capped here. No working disk is slower. */
const DISK_MS_MAX = 2 ** 16

/** Returns the next value to publish, given the currently `published` one. Null until a write has been measured. */
export const roundDiskMs = (published: number | null, writeMs: number | null): number | null => {
  if (writeMs === null) return published
  const boundedMs = Math.min(DISK_MS_MAX, Math.max(1, writeMs))
  if (published !== null && boundedMs <= published * 2 && boundedMs >= published / 2) return published
  return 2 ** Math.round(Math.log2(boundedMs))
}

export const diskMetadata = (diskMs: number | null): Readonly<Record<string, string>> =>
  diskMs === null ? {} : { diskMs: String(diskMs) }

/** Returns the member's write latency. Null if the value is missing or malformed. */
export const diskMsOf = (member: Member | undefined): number | null => {
  const text = member?.metadata.diskMs ?? ''
  return /^\d{1,5}$/.test(text) ? Number(text) : null
}

const PROBLEMS: ReadonlySet<string> = new Set<DiskProblem>(['full', 'failed', 'images'])

export const diskProblemMetadata = (problem: DiskProblem | null): Readonly<Record<string, string>> =>
  problem === null ? {} : { disk: problem }

/** Returns the member's disk problem. Null if it has none, or one that this version does not know. */
export const diskProblemOf = (member: Member | undefined): DiskProblem | null => {
  const text = member?.metadata.disk ?? ''
  return PROBLEMS.has(text) ? (text as DiskProblem) : null
}
