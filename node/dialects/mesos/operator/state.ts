/** Renders the v1 operator responses that list tasks, frameworks, executors, agents and roles. Pure. */
import { tenantsOf } from '../../../../scheduler/index.ts'
import { type Json, type JsonMap, mapOf, omitEmpty } from '../../../api/manifests/json.ts'
import { rolesOf } from '../model/frameworks.ts'
import { roleOfTenant, timeOf, viewAgent } from '../views/agents.ts'
import type { ClusterView } from '../views/cluster.ts'
import type { FrameworkView, TaskView } from '../views/framework.ts'
import { viewOffer } from '../views/offers.ts'
import { listOf, offeredBy, resourcesOf } from '../views/resources.ts'

/** The fields that are copied unchanged from `TaskInfo` to `Task`. */
const COPIED_FIELDS = ['labels', 'discovery', 'container', 'health_check', 'kill_policy', 'limits'] as const

export const viewTask = ({ framework, id, info, statuses, state, agent }: TaskView): JsonMap => {
  const last = statuses.at(-1)
  const same = COPIED_FIELDS.map(name => [name, info[name] ?? null] as const)
  return {
    name: String(info.name ?? id),
    task_id: { value: id },
    framework_id: { value: framework },
    agent_id: { value: agent },
    state,
    ...omitEmpty<Json>({
      executor_id: mapOf(info.executor).executor_id ?? null,
      resources: resourcesOf(info),
      statuses,
      status_update_state: last?.state ?? null,
      status_update_uuid: last?.uuid ?? null,
      user: mapOf(info.command).user ?? null,
      ...Object.fromEntries(same),
    }),
  }
}

const isUnreachable = ({ state }: TaskView): boolean => state === 'TASK_UNREACHABLE'

/** Splits tasks into the active, unreachable and completed lists that both API versions have. */
export const groupTasks = (tasks: readonly TaskView[], render: (task: TaskView) => JsonMap): JsonMap => ({
  tasks: tasks.filter(task => !task.isTerminal && !isUnreachable(task)).map(render),
  unreachable_tasks: tasks.filter(isUnreachable).map(render),
  completed_tasks: tasks.filter(task => task.isTerminal).map(render),
})

export const getTasks = ({ frameworks, completed }: ClusterView): JsonMap =>
  groupTasks(
    [...frameworks, ...completed].flatMap(({ tasks }) => tasks),
    viewTask,
  )

const roleOf = ({ info }: FrameworkView): string => rolesOf(info)[0] ?? '*'

/** Returns the resources of the framework's non-terminal tasks. */
export const allocatedTo = (framework: FrameworkView): readonly JsonMap[] =>
  framework.tasks
    .filter(({ isTerminal }) => !isTerminal)
    .flatMap(({ info }) => resourcesOf(info))
    .map(resource => ({ allocation_info: { role: roleOf(framework) }, ...resource }))

export const viewFramework = (view: Pick<ClusterView, 'state'>, framework: FrameworkView): JsonMap => ({
  framework_info: { user: '', name: framework.id, ...framework.info },
  active: framework.isConnected,
  connected: framework.isConnected,
  recovered: false,
  registered_time: timeOf(framework.registeredAtMs),
  reregistered_time: timeOf(framework.registeredAtMs),
  offers: framework.offers
    .filter(({ node }) => view.state.nodes.has(node))
    .map(each => viewOffer(view.state, each)),
  allocated_resources: allocatedTo(framework),
  offered_resources: offeredBy(framework.offers),
})

export const getFrameworks = (view: ClusterView): JsonMap => ({
  frameworks: view.frameworks.map(framework => viewFramework(view, framework)),
  completed_frameworks: view.completed.map(framework => ({
    ...viewFramework(view, framework),
    unregistered_time: timeOf(framework.unregisteredAtMs),
  })),
})

/** Returns the framework's custom executors that have a non-terminal task. */
export const executorsOf = ({ id, tasks }: FrameworkView): readonly JsonMap[] => {
  const found = new Map<string, JsonMap>()
  for (const { info, agent, isTerminal } of tasks) {
    const { executor } = info
    if (isTerminal || executor === undefined) continue
    const name = String(mapOf(mapOf(executor).executor_id).value ?? '')
    found.set(`${agent} ${name}`, {
      executor_info: { ...mapOf(executor), framework_id: { value: id } },
      agent_id: { value: agent },
    })
  }
  return [...found.values()]
}

export const getExecutors = ({ frameworks }: ClusterView): JsonMap => ({
  executors: frameworks.flatMap(executorsOf),
})

export const getAgents = (view: ClusterView): JsonMap => ({
  agents: view.agents.map(node => viewAgent(view, node)),
})

export const getState = (view: ClusterView): JsonMap => ({
  get_tasks: getTasks(view),
  get_executors: getExecutors(view),
  get_frameworks: getFrameworks(view),
  get_agents: getAgents(view),
})

/** Lists every role that has a share of the cluster or a framework. */
export const getRoles = ({ state, frameworks }: ClusterView): JsonMap => ({
  roles: tenantsOf(state).map(({ name: tenant, weight, used }) => {
    const name = roleOfTenant(tenant)
    const members = frameworks.filter(({ info }) => rolesOf(info).includes(name))
    return {
      name,
      weight,
      frameworks: members.map(({ id }) => ({ value: id })),
      resources: listOf(used, name),
    }
  }),
})
