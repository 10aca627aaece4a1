/** Builds a snapshot of the cluster in Mesos' terms: agents, frameworks and their tasks. */
import { compareText, type Node, namespaceOf, type State } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { mapOf } from '../../../api/manifests/json.ts'
import { FRAMEWORK_KIND, frameworkKey } from '../model/frameworks.ts'
import { isTerminalStatus, type Task, type TaskBackend } from '../model/task.ts'
import { idOfTask, rowsOf } from '../tasks/document.ts'
import { statusesOf } from '../tasks/statuses.ts'
import type { FrameworkView, TaskView } from './framework.ts'
import { type CompletedFramework, historyOf } from './history.ts'
import { viewMarathon } from './marathon.ts'

export type ClusterView = {
  readonly state: State
  /** The live nodes, sorted by name. */
  readonly agents: readonly Node[]
  readonly frameworks: readonly FrameworkView[]
  readonly completed: readonly CompletedFramework[]
}

const viewTask = ({ framework, id, info, statuses }: Omit<Task, 'acknowledgedCount'>): TaskView => {
  const last = statuses.at(-1)
  return {
    framework,
    id,
    info,
    statuses,
    state: String(last?.state ?? 'TASK_STAGING'),
    agent: String(mapOf(info.agent_id).value ?? ''),
    isTerminal: isTerminalStatus(last),
  }
}

/**
 * Returns the tasks whose terminal status was acknowledged. The framework no longer sees them, but operators still do.
 */
const forgottenTasks = (state: State, framework: string, nowMs: number): readonly TaskView[] =>
  rowsOf(state, framework).flatMap(found =>
    found.document.tasks
      .filter(info => found.document.forgotten.includes(idOfTask(info)))
      .map(info =>
        viewTask({ framework, id: idOfTask(info), info, statuses: statusesOf(state, found, info, nowMs) }),
      ),
  )

export type Viewer = {
  cluster(): ClusterView
  /** Like `cluster`, but adds the Marathon dialect's apps as one more framework. */
  withMarathon(): ClusterView
  /** Records the framework in the history. Call it both before and after removing a framework. */
  record(id: string): void
  /** Records a terminal task in the history. Call it before the task is forgotten. */
  recordTerminal(task: Task): void
  agents(): readonly Node[]
  frameworkIds(): readonly string[]
  /** Returns null if the framework does not exist. */
  framework(id: string): FrameworkView | null
}

export const createViewer = (
  { gateway, offers: book, clock, node, appNames }: DialectDeps,
  backends: readonly TaskBackend[],
): Viewer => {
  const history = historyOf(gateway)
  const read = (id: string): FrameworkView | null => {
    const state = gateway.state()
    const row = state.objects.get(frameworkKey(id))
    const info = FRAMEWORK_KIND.documentOf(row)
    if (row === undefined || info === undefined) return null
    return {
      id,
      info,
      registeredAtMs: row.createdAtMs ?? 0,
      modifiedIndex: row.modifiedIndex,
      isConnected: book.isSeeking(id),
      tasks: [
        ...backends.flatMap(backend => backend.tasksOf(state, id)).map(viewTask),
        ...forgottenTasks(state, id, clock.wallMs()),
      ],
      offers: book.offersOf(id),
    }
  }
  const frameworkIds = (): readonly string[] =>
    FRAMEWORK_KIND.list(gateway.state()).map(({ spec }) => namespaceOf(spec.name))
  const framework = (id: string): FrameworkView | null => {
    const view = read(id)
    if (view === null) history.complete(id, clock.wallMs())
    else history.observe(view)
    return view
  }
  const cluster = (): ClusterView => {
    const state = gateway.state()
    const frameworks = [...new Set([...frameworkIds(), ...history.knownIds])]
      .map(framework)
      .filter(found => found !== null)
    return { state, agents: agentsOf(state), frameworks, completed: history.completed }
  }
  return {
    framework,
    frameworkIds,
    agents: () => agentsOf(gateway.state()),
    cluster,
    withMarathon() {
      const view = cluster()
      const hostname = view.state.nodes.get(node.id as Node['id'])?.address ?? ''
      const marathon = appNames === undefined ? null : viewMarathon(view.state, appNames, hostname)
      return marathon === null ? view : { ...view, frameworks: [...view.frameworks, marathon] }
    },
    record(id) {
      framework(id)
      // Also complete the frameworks that were removed by their failover timeout, so that the history does not leak
      // them.
      for (const known of history.knownIds)
        if (!gateway.state().objects.has(frameworkKey(known))) history.complete(known, clock.wallMs())
    },
    recordTerminal(task) {
      if (!history.observeTerminal(viewTask(task))) framework(task.framework)
    },
  }
}

export const membersOf = ({ nodes }: State): readonly Node[] =>
  [...nodes.values()].filter(node => node.state !== 'left').sort((a, b) => compareText(a.name, b.name))

/** As in Mesos, an unreachable agent is not listed until it reconnects. */
const agentsOf = (state: State): readonly Node[] => membersOf(state).filter(node => node.state === 'alive')
