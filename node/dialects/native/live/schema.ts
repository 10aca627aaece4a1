/**
 * The native API's shape for a view that stays up to date, such as the dashboard's.
 *
 *   GET /tutti/v1/live?follow=1   JSON lines of LiveUpdate: first everything, in one line or more, then what has
 *                                 changed. One comes each second at least.
 */
import type { NodeView, PodView, StatusView, WorkloadView } from '../schema.ts'

export type LiveUpdate = {
  /** Forget what was known before. */
  readonly isWhole: boolean
  /** Null: as before, or the caller is bound to a namespace. */
  readonly status: StatusView | null
  /** Null: as before, or the caller is bound to a namespace. */
  readonly nodes: readonly NodeView[] | null
  /** Those that have changed, by name. */
  readonly workloads: Readonly<Record<string, LiveWorkload>>
  readonly removed: readonly string[]
}

export type LiveWorkload = {
  /** Null: it is removed, and its pods still stop. */
  readonly workload: WorkloadView | null
  readonly pods: readonly PodView[]
}
