/**
 * The health metadata (disk, clock, pressure) that a node publishes by gossip. The leader uses it to select voters and
 * to drain nodes. Each update reaches every member, so a node publishes only large changes, and less often in larger
 * clusters. The whole cluster publishes at most about two updates per second, whatever its size.
 */
import { FULL_MESH_MAX } from '../../../gossip/index.ts'
import type { DiskProblem } from '../../../scheduler/index.ts'
import { clockMetadata, roundSkewMs } from './clock-skew.ts'
import { diskMetadata, diskProblemMetadata, roundDiskMs } from './disk-latency.ts'
import { type Pressure, pressureMetadata } from './pressure.ts'

/** The interval at which the metadata is measured. */
export const UPDATE_MS = 10_000

/**
 * The minimum interval between two updates in a cluster of `size` members. The first change after a quiet period is
 * published at once.
 */
export const pauseMsOf = (size: number): number => UPDATE_MS * Math.max(1, size / FULL_MESH_MAX)

export type Measurements = {
  readonly nowMs: number
  /** The number of members, this one included. */
  readonly size: number
  /** The write latency of the Raft log. Null before the first write. */
  readonly diskMs: number | null
  /** How far the clock is ahead of the peers' clocks. Null if unknown. */
  readonly skewMs: number | null
  /** A disk problem that prevents new pods. A change is published at once, regardless of the rate limit. */
  readonly diskProblem?: DiskProblem | null
  /** The resources of which the machine is running low. */
  readonly pressures?: readonly Pressure[]
}

export class NodeMetadata {
  #diskMs: number | null = null
  #skewMs = 0
  #diskProblem: DiskProblem | null = null
  #pressures: readonly Pressure[] = []
  #publishedMs = Number.NEGATIVE_INFINITY

  /** The published values, as metadata of the member. */
  metadata(): Readonly<Record<string, string>> {
    return {
      ...diskMetadata(this.#diskMs),
      ...clockMetadata(this.#skewMs),
      ...diskProblemMetadata(this.#diskProblem),
      ...pressureMetadata(this.#pressures),
    }
  }

  /** Returns true if the metadata has changed and must be published. */
  update({ nowMs, size, diskMs, skewMs, diskProblem = null, pressures = [] }: Measurements): boolean {
    const roundedDiskMs = roundDiskMs(this.#diskMs, diskMs)
    const roundedSkewMs = roundSkewMs(this.#skewMs, skewMs)
    const hasChanged =
      roundedDiskMs !== this.#diskMs ||
      roundedSkewMs !== this.#skewMs ||
      pressures.join() !== this.#pressures.join()
    const isUrgent = diskProblem !== this.#diskProblem
    if (!isUrgent && (!hasChanged || nowMs - this.#publishedMs < pauseMsOf(size))) return false
    this.#diskProblem = diskProblem
    this.#pressures = pressures
    this.#diskMs = roundedDiskMs
    this.#skewMs = roundedSkewMs
    this.#publishedMs = nowMs
    return true
  }
}
