/** Sends a framework the statuses of its tasks, each again and again until it is acknowledged. */
import type { State } from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { Task, TaskKeeper } from '../tasks/task.ts'
import { hasCapability } from './frameworks.ts'
import { Repeats } from './repeats.ts'
import type { Session } from './session.ts'

/** A former leader may have handed a launch over that is still on its way to the log. Until then, no task is lost. */
const SETTLE_MS = 1_000

export class StatusSender {
  readonly #session: Session
  readonly #framework: string
  readonly #keepers: readonly TaskKeeper[]
  readonly #repeats = new Repeats()
  /** Questions about tasks that were not known yet. */
  readonly #waiting: ((state: State) => void)[] = []
  /** Null: not called yet. */
  #settledMs: number | null = null
  #isSettled = false

  constructor(session: Session, framework: string, keepers: readonly TaskKeeper[]) {
    this.#session = session
    this.#framework = framework
    this.#keepers = keepers
  }

  /** Called at least each second. */
  sendNews(state: State, nowMs: number): void {
    this.#settledMs ??= nowMs + SETTLE_MS
    this.#isSettled ||= nowMs >= this.#settledMs
    if (this.#isSettled) for (const ask of this.#waiting.splice(0)) ask(state)
    const waiting = new Map<string, JsonMap>()
    for (const keeper of this.#keepers)
      for (const { id, statuses, acknowledgedCount } of keeper.tasksOf(state, this.#framework)) {
        const status = statuses[acknowledgedCount]
        if (status !== undefined) waiting.set(`${id} ${status.uuid}`, status)
      }
    for (const status of this.#repeats.due(waiting, nowMs)) this.#session.send({ update: { status } })
  }

  /** For questions about what a former leader may have done. */
  whenSettled(ask: () => void): void {
    if (this.#isSettled) ask()
    else this.#waiting.push(ask)
  }

  /** The last status of each, which needs no acknowledgement. Without names: of all tasks that have not ended. */
  reconcile(state: State, tasks: readonly JsonMap[], atSeconds: number): void {
    const answer = (status: JsonMap): void =>
      this.#session.send({ update: { status: { ...status, timestamp: atSeconds } } })
    const known = this.#keepers.flatMap(keeper => keeper.tasksOf(state, this.#framework))
    if (tasks.length === 0) {
      for (const task of known) if (!isEnded(task)) answer(reconciled(task))
      return
    }
    const byId = new Map(known.map(task => [task.id, task]))
    const unknown: JsonMap[] = []
    for (const asked of tasks) {
      const { task_id, agent_id } = asked
      const task = byId.get(String(mapOf(task_id).value))
      if (task !== undefined) answer(reconciled(task))
      else if (this.#isSettled) answer(this.#unknown(task_id, agent_id))
      else unknown.push(asked)
    }
    if (unknown.length > 0) this.#waiting.push(later => this.reconcile(later, unknown, atSeconds))
  }

  #unknown(task_id: JsonMap[string] | undefined, agent_id: JsonMap[string] | undefined): JsonMap {
    return {
      task_id: mapOf(task_id),
      ...(agent_id === undefined ? {} : { agent_id }),
      state: hasCapability(this.#session.info, 'PARTITION_AWARE') ? 'TASK_UNKNOWN' : 'TASK_LOST',
      source: 'SOURCE_MASTER',
      reason: 'REASON_RECONCILIATION',
      message: 'Reconciliation: Task is unknown',
    }
  }
}

const ENDS: ReadonlySet<string> = new Set([
  'TASK_FINISHED',
  'TASK_FAILED',
  'TASK_KILLED',
  'TASK_ERROR',
  'TASK_LOST',
  'TASK_DROPPED',
  'TASK_GONE',
  'TASK_GONE_BY_OPERATOR',
])

export const isEndStatus = (status: JsonMap | undefined): boolean => ENDS.has(String(status?.state))

const isEnded = ({ statuses }: Task): boolean => isEndStatus(statuses.at(-1))

const reconciled = ({ info, statuses }: Task): JsonMap => {
  const last = statuses.at(-1) ?? { task_id: info.task_id!, agent_id: info.agent_id!, state: 'TASK_STAGING' }
  const { uuid: _, ...status } = last
  return {
    ...status,
    source: 'SOURCE_MASTER',
    reason: 'REASON_RECONCILIATION',
    message: 'Reconciliation: Latest task state',
  }
}
