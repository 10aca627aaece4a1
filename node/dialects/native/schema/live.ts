/** The native API's types for the live view, a watch stream that the dashboard uses. */
import type { NodeView, PodView, StatusView, WorkloadView } from './api.ts'

export type LiveUpdate = {
  /** True if this update starts a full snapshot, so the client must discard its earlier state. */
  readonly isWhole: boolean
  /** Null if unchanged, or if the caller is scoped to a namespace. */
  readonly status: StatusView | null
  /** Null if unchanged, or if the caller is scoped to a namespace. */
  readonly nodes: readonly NodeView[] | null
  /** The changed workloads, by name. */
  readonly workloads: Readonly<Record<string, LiveWorkload>>
  readonly removed: readonly string[]
}

export type LiveWorkload = {
  /** Null if the workload was removed and its pods are still stopping. */
  readonly workload: WorkloadView | null
  readonly pods: readonly PodView[]
}
