/** The metadata that workloads and cluster objects have in common. */

export type Labels = Readonly<Record<string, string>>

/**
 * The original documents that clients sent, as JSON strings, keyed by dialect (compatibility API). The scheduler stores
 * them without interpreting them.
 */
export type Manifests = Readonly<Record<string, string>>

/** Row metadata. `apply` maintains the log indexes and timestamps. */
export type Meta = {
  /** The owner reference, for cascading deletion: `workload/web` or an object's key. Absent if the row has no owner. */
  readonly owner?: string
  /** Absent if the row was never written through a compatibility API. */
  readonly manifests?: Manifests
  readonly createdIndex: number
  /** The log index of the last change by a client. Optimistic locking compares it. */
  readonly modifiedIndex: number
  /** The creation time in epoch milliseconds. Absent if the row predates protocol 3. */
  readonly createdAtMs?: number
  /**
   * The time of the change at `modifiedIndex`. It is strictly increasing, so it can identify a version. Absent if the
   * row was last changed before protocol 3.
   */
  readonly modifiedAtMs?: number
}
