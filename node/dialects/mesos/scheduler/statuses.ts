/** Sends task status updates to a framework, retries each until it is acknowledged, and serves task reconciliation. */
import type { State } from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import { hasCapability } from '../model/frameworks.ts'
import { isTerminalStatus, type Task, type TaskBackend } from '../model/task.ts'
import { Retries } from './retries.ts'
import type { Session } from './session.ts'

/**
 * How long after subscribing no task is reported as unknown. A launch submitted by the previous leader may still be
 * committed during this time.
 */
const SETTLE_MS = 1_000

export class StatusSender {
  readonly #session: Session
  readonly #framework: string
  readonly #backends: readonly TaskBackend[]
  readonly #retries = new Retries()
  /** Reconciliation requests that are deferred until `SETTLE_MS` has passed. */
  readonly #deferred: ((state: State) => void)[] = []
  /** When the settling period ends. Null before the first call of `sendUpdates`. */
  #settledMs: number | null = null
  #isSettled = false

  constructor(session: Session, framework: string, backends: readonly TaskBackend[]) {
    this.#session = session
    this.#framework = framework
    this.#backends = backends
  }

  /** Sends the oldest unacknowledged status of each task, if it is due. Called at least once a second. */
  sendUpdates(state: State, nowMs: number): void {
    this.#settledMs ??= nowMs + SETTLE_MS
    this.#isSettled ||= nowMs >= this.#settledMs
    if (this.#isSettled) for (const run of this.#deferred.splice(0)) run(state)
    const unacked = new Map<string, JsonMap>()
    for (const backend of this.#backends)
      for (const { id, statuses, acknowledgedCount } of backend.tasksOf(state, this.#framework)) {
        const status = statuses[acknowledgedCount]
        if (status !== undefined) unacked.set(`${id} ${status.uuid}`, status)
      }
    for (const status of this.#retries.due(unacked, nowMs)) this.#session.send({ update: { status } })
  }

  /** Runs `run` once `SETTLE_MS` has passed, when all writes of the previous leader should be visible. */
  whenSettled(run: () => void): void {
    if (this.#isSettled) run()
    else this.#deferred.push(run)
  }

  /**
   * Sends the latest status of each listed task, without a UUID, so that it needs no acknowledgement. An empty list
   * means all non-terminal tasks (implicit reconciliation).
   */
  reconcile(state: State, tasks: readonly JsonMap[], atSeconds: number): void {
    const send = (status: JsonMap): void =>
      this.#session.send({ update: { status: { ...status, timestamp: atSeconds } } })
    const known = this.#backends.flatMap(backend => backend.tasksOf(state, this.#framework))
    if (tasks.length === 0) {
      for (const task of known) if (!isTerminalStatus(task.statuses.at(-1))) send(reconciled(task))
      return
    }
    const byId = new Map(known.map(task => [task.id, task]))
    const unknown: JsonMap[] = []
    for (const entry of tasks) {
      const { task_id, agent_id } = entry
      const task = byId.get(String(mapOf(task_id).value))
      if (task !== undefined) send(reconciled(task))
      else if (this.#isSettled) send(this.#unknown(task_id, agent_id))
      else unknown.push(entry)
    }
    if (unknown.length > 0) this.#deferred.push(later => this.reconcile(later, unknown, atSeconds))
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
