/**
 * The history of completed frameworks, and counters of terminal tasks, which outlive the replicated state. As in Mesos,
 * the history is in memory. Only the leader's is complete: other nodes record only what they see while serving
 * requests.
 */
import type { FrameworkView, TaskView } from './framework.ts'

export type CompletedFramework = FrameworkView & { readonly unregisteredAtMs: number }

/** The same limit as in Mesos. */
const COMPLETED_FRAMEWORKS_MAX = 50
const COMPLETED_TASKS_MAX = 100
/** How many terminal tasks `observeTerminal` may count before a full `observe` must prune the `counted` set. */
const UNPRUNED_MAX = 1_000

type Known = {
  readonly view: FrameworkView
  /** The keys of the terminal tasks that the counters already include. */
  readonly counted: Set<string>
}

const keyOf = ({ id, statuses }: TaskView): string => `${id} ${statuses.at(-1)?.uuid}`

const killed = (task: TaskView, nowMs: number): TaskView => {
  const [task_id, state, reason] = [{ value: task.id }, 'TASK_KILLED', 'REASON_FRAMEWORK_REMOVED']
  const status = { task_id, state, reason, source: 'SOURCE_MASTER', timestamp: nowMs / 1_000 }
  return { ...task, state, isTerminal: true, statuses: [...task.statuses, status] }
}

class History {
  readonly #known = new Map<string, Known>()
  readonly #completed = new Map<string, CompletedFramework>()
  /** Counts of terminal tasks, keyed by state, and by state and agent. */
  readonly #counters = new Map<string, number>()

  get knownIds(): readonly string[] {
    return [...this.#known.keys()]
  }

  get completed(): readonly CompletedFramework[] {
    return [...this.#completed.values()]
  }

  /** Returns the monotonic count of tasks that terminated in `state`, on one agent if `agent` is given. */
  countEnded(state: string, agent?: string): number {
    return this.#counters.get(agent === undefined ? state : `${state} ${agent}`) ?? 0
  }

  /** Counts tasks that were rejected at launch. */
  countRejected(state: string, count: number): void {
    this.#counters.set(state, this.countEnded(state) + count)
  }

  #count({ state, agent }: TaskView): void {
    this.#counters.set(state, this.countEnded(state) + 1)
    this.#counters.set(`${state} ${agent}`, this.countEnded(state, agent) + 1)
  }

  observe(view: FrameworkView): void {
    const before = this.#known.get(view.id)?.counted
    const ended = view.tasks.filter(({ isTerminal }) => isTerminal)
    for (const task of ended) if (!before?.has(keyOf(task))) this.#count(task)
    this.#known.set(view.id, { view, counted: new Set(ended.map(keyOf)) })
    this.#completed.delete(view.id)
  }

  /**
   * The fast path of `observe` for one terminal task. Returns false if the caller must `observe` the whole framework
   * instead.
   */
  observeTerminal(task: TaskView): boolean {
    const known = this.#known.get(task.framework)
    if (known === undefined || known.counted.size > known.view.tasks.length + UNPRUNED_MAX) return false
    if (!known.counted.has(keyOf(task))) this.#count(task)
    known.counted.add(keyOf(task))
    return true
  }

  /** Records the removal of a framework, and marks its remaining tasks as killed. */
  complete(id: string, nowMs: number): void {
    const view = this.#known.get(id)?.view
    if (view === undefined) return
    this.#known.delete(id)
    const stopped = view.tasks.filter(({ isTerminal }) => !isTerminal).map(task => killed(task, nowMs))
    for (const task of stopped) this.#count(task)
    const tasks = [...view.tasks.filter(({ isTerminal }) => isTerminal), ...stopped].slice(
      -COMPLETED_TASKS_MAX,
    )
    this.#completed.set(id, { ...view, tasks, offers: [], isConnected: false, unregisteredAtMs: nowMs })
    if (this.#completed.size > COMPLETED_FRAMEWORKS_MAX)
      this.#completed.delete(this.#completed.keys().next().value!)
  }
}

const histories = new WeakMap<object, History>()

/** Returns the history of the node that owns `gateway`. */
export const historyOf = (gateway: object): History => {
  const history = histories.get(gateway) ?? new History()
  histories.set(gateway, history)
  return history
}
