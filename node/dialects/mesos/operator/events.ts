/** Diffs two views of a framework, or of the agents, into operator API events. Pure. */
import type { Node, State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { type AgentsView, viewAgent } from '../views/agents.ts'
import type { FrameworkView, TaskView } from '../views/framework.ts'
import { viewFramework, viewTask } from './state.ts'

const diffTask = (before: TaskView | undefined, task: TaskView): readonly JsonMap[] => {
  const { framework, statuses } = task
  // A framework may reuse a task id, so the UUID of the first status identifies the task.
  const isKnown =
    before !== undefined && (before.statuses[0]?.uuid ?? statuses[0]?.uuid) === statuses[0]?.uuid
  const added = { task: viewTask({ ...task, state: 'TASK_STAGING', statuses: [] }) }
  return [
    ...(isKnown ? [] : [{ type: 'TASK_ADDED', task_added: added }]),
    ...statuses.slice(isKnown ? before.statuses.length : 0).map(status => ({
      type: 'TASK_UPDATED',
      task_updated: { framework_id: { value: framework }, status, state: status.state! },
    })),
  ]
}

/** `before` is null for a new framework, and `after` is null for a removed one. */
export const diffFramework = (
  state: State,
  before: FrameworkView | null,
  after: FrameworkView | null,
): readonly JsonMap[] => {
  if (after === null)
    return before === null
      ? []
      : [
          {
            type: 'FRAMEWORK_REMOVED',
            framework_removed: { framework_info: { user: '', name: before.id, ...before.info } },
          },
        ]
  const known = new Map(before?.tasks.map(task => [task.id, task]))
  const framework = viewFramework({ state }, after)
  const isSame = before?.modifiedIndex === after.modifiedIndex && before.isConnected === after.isConnected
  return [
    ...(before === null ? [{ type: 'FRAMEWORK_ADDED', framework_added: { framework } }] : []),
    ...(before === null || isSame ? [] : [{ type: 'FRAMEWORK_UPDATED', framework_updated: { framework } }]),
    ...after.tasks.flatMap(task => diffTask(known.get(task.id), task)),
  ]
}

export const diffAgents = (
  view: AgentsView,
  before: readonly Node[],
  after: readonly Node[],
): readonly JsonMap[] => [
  ...missingFrom(after, before).map(({ id }) => ({
    type: 'AGENT_REMOVED',
    agent_removed: { agent_id: { value: id } },
  })),
  ...missingFrom(before, after).map(node => ({
    type: 'AGENT_ADDED',
    agent_added: { agent: viewAgent(view, node) },
  })),
]

/** Returns the `nodes` that are not in `others`. */
const missingFrom = (others: readonly Node[], nodes: readonly Node[]): readonly Node[] => {
  const ids = new Set(others.map(({ id }) => id))
  return nodes.filter(({ id }) => !ids.has(id))
}
