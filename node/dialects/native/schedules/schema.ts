/**
 * The native API's shapes for schedules and their runs. Types only, as schema.ts.
 *
 *   POST /tutti/v1/workloads/:name/run    RunRequest → RunResult
 *   GET  /tutti/v1/workloads/:name/runs   the runs of a template, newest first → RunView
 */
import type { RunState } from '../../../../scheduler/index.ts'
import type { WriteResult } from '../schema.ts'

export type RunRequest = { readonly parameters?: Readonly<Record<string, string>> }

export type RunResult = WriteResult & {
  /** The workload that has begun: `backup-7`. */
  readonly run: string
}

export type RunView = {
  /** Null: it was missed or skipped. */
  readonly name: string | null
  readonly state: RunState
  /** When it was to begin. Null: a client asked for it, or it follows others. */
  readonly dueAt: string | null
  /** When it began, was missed or was skipped. */
  readonly at: string
  readonly endedAt: string | null
  readonly reason: string | null
  /** Times in a row that were missed or skipped; 1 for a run. */
  readonly times: number
  /** Null: there were none, or they are too long for this list. */
  readonly parameters: Readonly<Record<string, string>> | null
}
