/** The read models of a framework and its tasks, from which operator responses are rendered. */
import type { Offer } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { Task } from '../model/task.ts'

export type TaskView = Pick<Task, 'framework' | 'id' | 'info' | 'statuses'> & {
  /** The latest `TaskState`, such as `TASK_RUNNING`. */
  readonly state: string
  readonly agent: string
  readonly isTerminal: boolean
}

export type FrameworkView = {
  readonly id: string
  /** The `FrameworkInfo`. */
  readonly info: JsonMap
  readonly registeredAtMs: number
  /**
   * The log index of the last write to the framework's object. It changes when the framework subscribes with different
   * settings.
   */
  readonly modifiedIndex: number
  /** Whether the framework's scheduler is connected. Accurate only on the leader. */
  readonly isConnected: boolean
  /** All tasks, including terminal ones. */
  readonly tasks: readonly TaskView[]
  readonly offers: readonly Offer[]
}
