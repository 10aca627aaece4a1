/** The routes for workloads. endpoints.ts explains the format. */
import type { ApplyRequest, List, WorkloadView, WriteResult } from '../schema/api.ts'
import type { RunRequest, RunResult, RunView } from '../schema/schedules.ts'
import type { HistoryView, RolloutRequest } from '../schema/updates.ts'

/** Workloads, their updates, and the runs of jobs. */
export type WorkloadEndpoints = {
  /** List workloads. */
  'GET /workloads': { id: 'listWorkloads'; json: List<WorkloadView> }
  /**
   * Create or update a workload. The response arrives when the change is committed, before any pod has changed. Poll the
   * workload until `isConverged` is true.
   */
  'POST /workloads': { id: 'applyWorkload'; body: ApplyRequest; json: WriteResult }
  /** Get a workload with its spec. */
  'GET /workloads/:name': { id: 'getWorkload'; json: List<WorkloadView> }
  /** Remove a workload and stop its pods. */
  'DELETE /workloads/:name': { id: 'removeWorkload'; json: WriteResult }
  /** Set the number of pods. */
  'POST /workloads/:name/scale': { id: 'scaleWorkload'; body: { count: number }; json: WriteResult }
  /** Stop all pods of a workload. Its spec and count are retained. */
  'POST /workloads/:name/stop': { id: 'stopWorkload'; json: WriteResult }
  /** Replace the pods of a workload, or start a stopped one. */
  'POST /workloads/:name/restart': { id: 'restartWorkload'; json: WriteResult }
  /** Roll back to an earlier version. */
  'POST /workloads/:name/rollback': {
    id: 'rollBackWorkload'
    body: {
      /** A version from the workload's history. Defaults to the last healthy one. */
      version?: number
    }
    json: WriteResult
  }
  /** Pause, resume, promote or abort an update. */
  'POST /workloads/:name/rollout': { id: 'controlRollout'; body: RolloutRequest; json: WriteResult }
  /** List the retained versions, newest first. */
  'GET /workloads/:name/history': { id: 'listVersions'; json: List<HistoryView> }
  /** Start a run of a job template. A template is a batch with a schedule or parameters. */
  'POST /workloads/:name/run': { id: 'startRun'; body: RunRequest; json: RunResult }
  /** List the runs of a job template, newest first. */
  'GET /workloads/:name/runs': { id: 'listRuns'; json: List<RunView> }
}
