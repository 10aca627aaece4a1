/** The read-only calls of the operator API. */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { Viewer } from '../views/cluster.ts'
import { flagsOf, masterInfo, ownRow, versionInfo } from '../views/master.ts'
import { fileQueries } from './files.ts'
import type { Query } from './handlers.ts'
import { scheduleOf, statusOf } from './maintenance.ts'
import { readMetrics } from './metrics.ts'
import { quotasOf, weightsOf } from './shares.ts'
import { getAgents, getExecutors, getFrameworks, getRoles, getState, getTasks } from './state.ts'

export const createQueries = (deps: DialectDeps, viewer: Viewer): Readonly<Record<string, Query>> => {
  const { gateway, clock, node } = deps
  const startedAtSeconds = (): number => (clock.wallMs() - (clock.monotonicMs() - node.startedAtMs)) / 1_000
  return {
    ...fileQueries(deps),
    GET_HEALTH: () => ({ get_health: { healthy: true } }),
    GET_VERSION: () => ({ get_version: { version_info: versionInfo() } }),
    GET_FLAGS: () => {
      const flags = Object.entries(flagsOf(gateway.state(), ownRow(deps)))
      return { get_flags: { flags: flags.map(([name, value]) => ({ name, value })) } }
    },
    GET_LOGGING_LEVEL: () => ({ get_logging_level: { level: 0 } }),
    async GET_METRICS() {
      const metrics = Object.entries(await readMetrics(deps, viewer))
      return { get_metrics: { metrics: metrics.map(([name, value]) => ({ name, value })) } }
    },
    GET_MASTER: () => ({
      get_master: {
        master_info: masterInfo(ownRow(deps)),
        start_time: startedAtSeconds(),
        elected_time: startedAtSeconds(),
      },
    }),
    GET_STATE: () => ({ get_state: getState(viewer.withMarathon()) }),
    GET_AGENTS: () => ({ get_agents: getAgents(viewer.cluster()) }),
    GET_FRAMEWORKS: () => ({ get_frameworks: getFrameworks(viewer.withMarathon()) }),
    GET_EXECUTORS: () => ({ get_executors: getExecutors(viewer.cluster()) }),
    GET_OPERATIONS: () => ({ get_operations: {} }),
    GET_TASKS: () => ({ get_tasks: getTasks(viewer.withMarathon()) }),
    GET_MAINTENANCE_SCHEDULE: () => ({
      get_maintenance_schedule: { schedule: scheduleOf(gateway.state()) },
    }),
    GET_MAINTENANCE_STATUS: () => ({ get_maintenance_status: { status: statusOf(gateway.state()) } }),
    GET_WEIGHTS: () => ({ get_weights: { weight_infos: weightsOf(gateway.state()) } }),
    GET_QUOTA: () => ({ get_quota: { status: quotasOf(gateway.state()) } }),
    GET_ROLES: () => ({ get_roles: getRoles(viewer.cluster()) }),
  }
}
