/** Metrics under the names that a Mesos master and agent use. Every node reports both sets. */
import { loadavg } from 'node:os'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { isActive, totalOf, usedOn } from '../views/agents.ts'
import { membersOf, type Viewer } from '../views/cluster.ts'
import type { FrameworkView, TaskView } from '../views/framework.ts'
import { historyOf } from '../views/history.ts'
import { leaderRow, ownRow } from '../views/master.ts'
import { sumByName } from '../views/resources.ts'

const RESOURCES = ['cpus', 'gpus', 'mem', 'disk']
const GAUGES = ['staging', 'starting', 'running', 'killing', 'unreachable']
const COUNTERS = ['finished', 'failed', 'killed', 'lost', 'error', 'dropped', 'gone', 'gone_by_operator']

export type Metrics = Readonly<Record<string, number>>

const resourceMetrics = (
  prefix: 'master' | 'slave',
  total: readonly JsonMap[],
  used: readonly JsonMap[],
): Metrics => {
  const [all, taken] = [sumByName(total), sumByName(used)]
  return Object.fromEntries(
    RESOURCES.flatMap(name => {
      const [sum, part] = [Number(all[name]), Number(taken[name])]
      return [
        [`${prefix}/${name}_total`, sum],
        [`${prefix}/${name}_used`, part],
        [`${prefix}/${name}_percent`, sum === 0 ? 0 : part / sum],
      ]
    }),
  )
}

const taskMetrics = (
  prefix: 'master' | 'slave',
  tasks: readonly TaskView[],
  countTerminal: (state: string) => number,
): Metrics => {
  const countCurrent = (name: string): number => tasks.filter(({ state }) => state === name).length
  return Object.fromEntries(
    [...GAUGES, ...COUNTERS].map(name => [
      `${prefix}/tasks_${name}`,
      (GAUGES.includes(name) ? countCurrent : countTerminal)(`TASK_${name.toUpperCase()}`),
    ]),
  )
}

const frameworkMetrics = (frameworks: readonly FrameworkView[]): Metrics => {
  const connected = frameworks.filter(({ isConnected }) => isConnected).length
  return {
    'master/frameworks_active': connected,
    'master/frameworks_connected': connected,
    'master/frameworks_disconnected': frameworks.length - connected,
    'master/frameworks_inactive': frameworks.length - connected,
    'master/outstanding_offers': frameworks.reduce((sum, { offers }) => sum + offers.length, 0),
  }
}

const systemMetrics = async ({ stats }: Pick<DialectDeps, 'stats'>): Promise<Metrics> => {
  const { machine } = await stats()
  const [load1 = 0, load5 = 0, load15 = 0] = loadavg()
  return {
    'system/cpus_total': machine.cpuTotalMillis / 1_000,
    'system/load_1min': load1,
    'system/load_5min': load5,
    'system/load_15min': load15,
    'system/mem_total_bytes': machine.memoryTotalBytes,
    'system/mem_free_bytes': Math.max(0, machine.memoryTotalBytes - machine.memoryBytes),
  }
}

export const readMetrics = async (deps: DialectDeps, viewer: Viewer): Promise<Metrics> => {
  const { clock, node } = deps
  const { state, agents, frameworks } = viewer.cluster()
  const history = historyOf(deps.gateway)
  const self = ownRow(deps)
  const tasks = frameworks.flatMap(framework => framework.tasks)
  const own = tasks.filter(({ agent }) => agent === self.id)
  const uptimeSeconds = (clock.monotonicMs() - node.startedAtMs) / 1_000
  const activeCount = agents.filter(isActive).length
  return {
    'master/elected': leaderRow(deps)?.id === self.id ? 1 : 0,
    'master/uptime_secs': uptimeSeconds,
    'master/slaves_active': activeCount,
    'master/slaves_inactive': agents.length - activeCount,
    'master/slaves_connected': agents.length,
    'master/slaves_disconnected': 0,
    'master/slaves_unreachable': membersOf(state).length - agents.length,
    ...frameworkMetrics(frameworks),
    ...taskMetrics('master', tasks, name => history.countEnded(name)),
    ...resourceMetrics(
      'master',
      agents.flatMap(totalOf),
      agents.flatMap(agent => usedOn(state, agent)),
    ),
    'slave/registered': 1,
    'slave/uptime_secs': uptimeSeconds,
    'slave/frameworks_active': new Set(
      own.filter(({ isTerminal }) => !isTerminal).map(task => task.framework),
    ).size,
    ...taskMetrics('slave', own, name => history.countEnded(name, self.id)),
    ...resourceMetrics('slave', totalOf(self), usedOn(state, self)),
    ...(await systemMetrics(deps)),
  }
}
