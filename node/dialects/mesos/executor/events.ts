/**
 * The event stream of a custom executor. Events are derived from the stored task rows, so the stream survives any
 * restart: a new subscription begins with the events that the executor has missed.
 */
import type { RowChange, State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { createFanIn } from '../../../async/stream.ts'
import {
  type ExecutorRow,
  type Found,
  idOf,
  isLive,
  TASK_KIND,
  type TaskRow,
  tasksOfExecutor,
} from '../model/executors.ts'
import { agentInfo } from '../views/agents.ts'
import { executorMessages } from './messages.ts'
import { isTerminal } from './statuses.ts'

/** The tasks and status updates that the executor reports in its SUBSCRIBE call. */
export type Unacknowledged = {
  readonly taskIds: ReadonlySet<string>
  /** The UUIDs of the executor's unacknowledged status updates. */
  readonly uuids: ReadonlySet<string>
}

const SHUTDOWN: JsonMap = { type: 'SHUTDOWN' }

const ackEvent = ({ info }: TaskRow, uuid: string): JsonMap => ({
  type: 'ACKNOWLEDGED',
  acknowledged: { task_id: { value: idOf(info, 'task_id') }, uuid },
})

const uuidsOf = (statuses: readonly JsonMap[]): readonly string[] =>
  statuses.flatMap(({ uuid, source }) =>
    typeof uuid === 'string' && source === 'SOURCE_EXECUTOR' ? [uuid] : [],
  )

const launchEvents = (rows: readonly TaskRow[]): readonly JsonMap[] => {
  const groups = Map.groupBy(rows, row => row.group ?? idOf(row.info, 'task_id'))
  return [...groups.values()].map(group =>
    group[0]!.group === undefined
      ? { type: 'LAUNCH', launch: { task: group[0]!.info } }
      : { type: 'LAUNCH_GROUP', launch_group: { task_group: { tasks: group.map(({ info }) => info) } } },
  )
}

const killEvent = ({ info, killPolicy }: TaskRow): JsonMap => ({
  type: 'KILL',
  kill: {
    task_id: { value: idOf(info, 'task_id') },
    ...(killPolicy === undefined ? {} : { kill_policy: killPolicy }),
  },
})

/** Turns task rows into events, and tracks which events one subscription has already received. */
class TaskEvents {
  readonly #name: string
  readonly #sent: Set<string>
  /** The kill policy last sent to the executor, as JSON, by task id. */
  readonly #killed = new Map<string, string>()
  readonly #unacked: Set<string>
  #isStopping = false

  constructor(name: string, { taskIds, uuids }: Unacknowledged) {
    this.#name = name
    this.#sent = new Set(taskIds)
    this.#unacked = new Set(uuids)
  }

  /**
   * Returns the ACKNOWLEDGED and KILL events for one task. `isGone` means that the task's row has just been deleted.
   */
  #taskEvents(row: TaskRow, isGone: boolean): readonly JsonMap[] {
    const id = idOf(row.info, 'task_id')
    const uuids = uuidsOf(isGone ? row.statuses : row.statuses.slice(0, row.acknowledgedCount))
    const done = uuids.filter(uuid => this.#unacked.delete(uuid)).map(uuid => ackEvent(row, uuid))
    for (const uuid of uuidsOf(row.statuses.slice(row.acknowledgedCount)))
      if (!isGone) this.#unacked.add(uuid)
    const policy = JSON.stringify(row.killPolicy ?? {})
    if (!row.isKilled || this.#killed.get(id) === policy || isGone || isTerminal(row)) return done
    this.#killed.set(id, policy)
    return [...done, killEvent(row)]
  }

  #events(rows: readonly TaskRow[]): readonly JsonMap[] {
    const fresh = rows.filter(row => !this.#sent.has(idOf(row.info, 'task_id')) && row.statuses.length === 0)
    for (const { info } of fresh) this.#sent.add(idOf(info, 'task_id'))
    return [...launchEvents(fresh), ...rows.flatMap(row => this.#taskEvents(row, false))]
  }

  #shutdown(state: State): readonly JsonMap[] {
    if (this.#isStopping || isLive(state, this.#name)) return []
    this.#isStopping = true
    return [SHUTDOWN]
  }

  all(state: State): readonly JsonMap[] {
    const rows = tasksOfExecutor(state, { name: this.#name }).map(({ row }) => row)
    return [...this.#events(rows), ...this.#shutdown(state)]
  }

  after(changes: readonly RowChange[], state: State): readonly JsonMap[] {
    const rows: TaskRow[] = []
    const gone: TaskRow[] = []
    let mayEnd = false
    for (const { table, before, after } of changes) {
      if (table === 'pod') mayEnd ||= (after ?? before)?.workload === this.#name
      if (table === 'workload') mayEnd ||= (after ?? before)?.spec.name === this.#name
      if (table !== 'object') continue
      const object = after ?? before
      if (!TASK_KIND.is(object)) continue
      const row = TASK_KIND.documentOf(object)!
      if (row.executor === this.#name) (after === null ? gone : rows).push(row)
    }
    const newest = new Map(rows.map(row => [idOf(row.info, 'task_id'), row]))
    return [
      ...this.#events([...newest.values()]),
      ...gone.flatMap(row => this.#taskEvents(row, true)),
      ...(mayEnd ? this.#shutdown(state) : []),
    ]
  }
}

/** Yields SUBSCRIBED, then task events and framework messages, until the signal aborts. */
export async function* executorEvents(
  deps: DialectDeps,
  { name, row }: Found<ExecutorRow>,
  known: Unacknowledged,
  signal: AbortSignal,
): AsyncGenerator<JsonMap> {
  const { gateway } = deps
  const messages = executorMessages(deps).messagesTo(name, signal)
  const agent = [...gateway.state().nodes.values()].find(({ id }) => id === row.agentId)
  yield {
    type: 'SUBSCRIBED',
    subscribed: {
      executor_info: { ...row.info, framework_id: row.framework.id ?? {} },
      framework_info: row.framework,
      agent_info: agent === undefined ? { id: { value: row.agentId }, hostname: '' } : agentInfo(agent),
    },
  }
  const tasks = new TaskEvents(name, known)

  async function* fromRows(): AsyncGenerator<JsonMap> {
    const state = gateway.state()
    const fromIndex = state.index + 1
    yield* tasks.all(state)
    for await (const entry of gateway.entries({ fromIndex, follow: true, signal }))
      yield* 'type' in entry ? tasks.all(gateway.state()) : tasks.after(entry.changes, gateway.state())
  }

  async function* fromFramework(): AsyncGenerator<JsonMap> {
    for await (const { data } of messages) yield { type: 'MESSAGE', message: { data } }
  }

  const merged = createFanIn<JsonMap>(signal)
  merged.add(fromRows())
  merged.add(fromFramework())
  merged.seal()
  yield* merged.values
}
