/** The native API's types for the runs of job templates: workloads with a schedule or parameters. */
import type { RunState } from '../../../../scheduler/index.ts'
import type { WriteResult } from './api.ts'

export type RunRequest = { readonly parameters?: Readonly<Record<string, string>> }

export type RunResult = WriteResult & {
  /** The name of the workload that was created for the run, such as `backup-7`. */
  readonly run: string
}

export type RunView = {
  /** The run's workload. Null if the run was missed or skipped. */
  readonly name: string | null
  readonly state: RunState
  /** When the run was scheduled to start. Null if a client or another job triggered it. */
  readonly dueAt: string | null
  /** When the run started, was missed or was skipped. */
  readonly at: string
  readonly endedAt: string | null
  readonly reason: string | null
  /** The number of consecutive missed or skipped runs that this entry stands for. 1 for an actual run. */
  readonly times: number
  /** Null if the run had no parameters, or they were too long to retain. */
  readonly parameters: Readonly<Record<string, string>> | null
}
