/** A framework and its tasks, as operators of Mesos see them. */
import type { Offer } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { Task } from '../tasks/task.ts'

export type TaskView = Pick<Task, 'framework' | 'id' | 'info' | 'statuses'> & {
  /** `TASK_RUNNING` */
  readonly state: string
  readonly agent: string
  readonly hasEnded: boolean
}

export type FrameworkView = {
  readonly id: string
  /** `FrameworkInfo` */
  readonly info: JsonMap
  readonly registeredAtMs: number
  /** Of its row, which changes when it subscribes with other settings. */
  readonly modifiedIndex: number
  /** Its scheduler is connected. Only the leader knows. */
  readonly isConnected: boolean
  /** Those that have ended included. */
  readonly tasks: readonly TaskView[]
  readonly offers: readonly Offer[]
}
