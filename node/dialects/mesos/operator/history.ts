/**
 * What this node remembers of tasks and frameworks that have left the replicated state. As in Mesos, it is in memory, and only the leader's is
 * complete: other nodes know what they saw when they were asked.
 */
import type { FrameworkView, TaskView } from './framework-view.ts'

export type CompletedFramework = FrameworkView & { readonly unregisteredAtMs: number }

/** As Mesos. */
const COMPLETED_FRAMEWORKS_MAX = 50
const COMPLETED_TASKS_MAX = 100
/** Ends that are counted one by one before the list of counted ones is pruned. */
const UNPRUNED_MAX = 1_000

type Known = {
  readonly view: FrameworkView
  /** The ends that are in the counters already. */
  readonly counted: Set<string>
}

const keyOf = ({ id, statuses }: TaskView): string => `${id} ${statuses.at(-1)?.uuid}`

const killed = (task: TaskView, nowMs: number): TaskView => {
  const [task_id, state, reason] = [{ value: task.id }, 'TASK_KILLED', 'REASON_FRAMEWORK_REMOVED']
  const status = { task_id, state, reason, source: 'SOURCE_MASTER', timestamp: nowMs / 1_000 }
  return { ...task, state, hasEnded: true, statuses: [...task.statuses, status] }
}

class History {
  readonly #known = new Map<string, Known>()
  readonly #completed = new Map<string, CompletedFramework>()
  /** By state, and by state and agent. */
  readonly #counters = new Map<string, number>()

  get knownIds(): readonly string[] {
    return [...this.#known.keys()]
  }

  get completed(): readonly CompletedFramework[] {
    return [...this.#completed.values()]
  }

  /** Tasks that have ended in this state. It never falls. `agent`: only those of one node. */
  endedCount(state: string, agent?: string): number {
    return this.#counters.get(agent === undefined ? state : `${state} ${agent}`) ?? 0
  }

  /** For tasks that were never launched. */
  countRefused(state: string, count: number): void {
    this.#counters.set(state, this.endedCount(state) + count)
  }

  #count({ state, agent }: TaskView): void {
    this.#counters.set(state, this.endedCount(state) + 1)
    this.#counters.set(`${state} ${agent}`, this.endedCount(state, agent) + 1)
  }

  observe(view: FrameworkView): void {
    const before = this.#known.get(view.id)?.counted
    const ended = view.tasks.filter(({ hasEnded }) => hasEnded)
    for (const task of ended) if (!before?.has(keyOf(task))) this.#count(task)
    this.#known.set(view.id, { view, counted: new Set(ended.map(keyOf)) })
    this.#completed.delete(view.id)
  }

  /** The cheap way for one task. False: the caller must `observe` its framework instead. */
  observeEnd(task: TaskView): boolean {
    const known = this.#known.get(task.framework)
    if (known === undefined || known.counted.size > known.view.tasks.length + UNPRUNED_MAX) return false
    if (!known.counted.has(keyOf(task))) this.#count(task)
    known.counted.add(keyOf(task))
    return true
  }

  /** The framework was removed, which kills its tasks. */
  complete(id: string, nowMs: number): void {
    const view = this.#known.get(id)?.view
    if (view === undefined) return
    this.#known.delete(id)
    const stopped = view.tasks.filter(({ hasEnded }) => !hasEnded).map(task => killed(task, nowMs))
    for (const task of stopped) this.#count(task)
    const tasks = [...view.tasks.filter(({ hasEnded }) => hasEnded), ...stopped].slice(-COMPLETED_TASKS_MAX)
    this.#completed.set(id, { ...view, tasks, offers: [], isConnected: false, unregisteredAtMs: nowMs })
    if (this.#completed.size > COMPLETED_FRAMEWORKS_MAX)
      this.#completed.delete(this.#completed.keys().next().value!)
  }
}

const histories = new WeakMap<object, History>()

/** One for each node. */
export const historyOf = (gateway: object): History => {
  const history = histories.get(gateway) ?? new History()
  histories.set(gateway, history)
  return history
}
