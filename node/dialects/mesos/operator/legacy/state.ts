/** Renders the cluster-wide documents of the legacy (pre-v1) endpoints, such as `/state` and `/state-summary`. Pure. */
import { type Node, tenantsOf } from '../../../../../scheduler/index.ts'
import type { JsonMap } from '../../../../api/manifests/json.ts'
import { rolesOf } from '../../model/frameworks.ts'
import { isActive, pidOf, roleOfTenant } from '../../views/agents.ts'
import { type ClusterView, membersOf } from '../../views/cluster.ts'
import type { FrameworkView, TaskView } from '../../views/framework.ts'
import { flagsOf, masterInfo, versionInfo } from '../../views/master.ts'
import { listOf, sumByName } from '../../views/resources.ts'
import { agentDocument, agentInFull, frameworkDocument, frameworkSummary } from './documents.ts'

const SECOND = 1_000
/** The task states that `/state-summary` counts. */
const STATES = [
  ...['TASK_STAGING', 'TASK_STARTING', 'TASK_RUNNING', 'TASK_KILLING', 'TASK_FINISHED', 'TASK_KILLED'],
  ...['TASK_FAILED', 'TASK_LOST', 'TASK_ERROR', 'TASK_UNREACHABLE'],
]

export type Masters = {
  readonly self: Node
  /** Null if no leader is known. */
  readonly leader: Node | null
  readonly startedAtMs: number
}

export const frameworksDocument = (
  view: ClusterView,
  matches: (framework: FrameworkView) => boolean = () => true,
): JsonMap => ({
  frameworks: view.frameworks.filter(matches).map(framework => frameworkDocument(view, framework)),
  completed_frameworks: view.completed.filter(matches).map(framework => ({
    ...frameworkDocument(view, framework),
    unregistered_time: framework.unregisteredAtMs / SECOND,
  })),
  unregistered_frameworks: [],
})

export const agentsDocument = (view: ClusterView, matches: (node: Node) => boolean): JsonMap => ({
  slaves: view.agents.filter(matches).map(node => agentInFull(view, node)),
  recovered_slaves: [],
})

export const stateDocument = (view: ClusterView, { self, leader, startedAtMs }: Masters): JsonMap => {
  const { state, agents } = view
  const activeCount = agents.filter(isActive).length
  const deadCount = membersOf(state).length - agents.length
  return {
    ...versionInfo(),
    start_time: startedAtMs / SECOND,
    elected_time: startedAtMs / SECOND,
    id: self.id,
    pid: pidOf('master', self),
    hostname: self.address,
    capabilities: ['AGENT_UPDATE', 'AGENT_DRAINING'],
    activated_slaves: activeCount,
    deactivated_slaves: agents.length - activeCount,
    unreachable_slaves: deadCount,
    ...(leader === null ? {} : { leader: pidOf('master', leader), leader_info: masterInfo(leader) }),
    cluster: state.cluster?.name ?? '',
    flags: flagsOf(state, self),
    slaves: agents.map(node => agentDocument(view, node)),
    recovered_slaves: [],
    ...frameworksDocument(view),
    orphan_tasks: [],
  }
}

const countsOf = (tasks: readonly TaskView[]): JsonMap =>
  Object.fromEntries(STATES.map(name => [name, tasks.filter(({ state }) => state === name).length]))

export const summaryDocument = (view: ClusterView, { self }: Pick<Masters, 'self'>): JsonMap => {
  const tasks = view.frameworks.flatMap(framework => framework.tasks)
  return {
    hostname: self.address,
    cluster: view.state.cluster?.name ?? '',
    slaves: view.agents.map(node => {
      const own = tasks.filter(({ agent }) => agent === node.id)
      return {
        ...agentDocument(view, node),
        ...countsOf(own),
        framework_ids: [...new Set(own.map(({ framework }) => framework))],
      }
    }),
    frameworks: view.frameworks.map(framework => ({
      ...frameworkSummary(framework),
      ...countsOf(framework.tasks),
      slave_ids: [...new Set(framework.tasks.map(({ agent }) => agent))],
    })),
  }
}

export const rolesDocument = ({ state, frameworks }: ClusterView): JsonMap => ({
  roles: tenantsOf(state).map(({ name: tenant, weight, guarantee, limit, used }) => {
    const name = roleOfTenant(tenant)
    const quota = {
      role: name,
      guarantee: guarantee === undefined ? {} : sumByName(listOf(guarantee)),
      limit: limit === undefined ? {} : sumByName(listOf(limit)),
    }
    return {
      name,
      weight,
      ...(guarantee === undefined && limit === undefined ? {} : { quota }),
      resources: sumByName(listOf(used)),
      frameworks: frameworks.filter(({ info }) => rolesOf(info).includes(name)).map(({ id }) => id),
    }
  }),
})
