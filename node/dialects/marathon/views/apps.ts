/** Renders an app for clients: its document with the defaults, and its status. Pure. */
import { isReady, type State, type Workload } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { withDefaults } from '../apps/defaults.ts'
import { APPS } from '../apps/translation.ts'
import { configuredAt, versionOf } from '../apps/versions.ts'
import { openDeployments } from '../deployments/view.ts'
import { withoutHostNetwork } from '../settings/host-network.ts'
import { activePods, lastFailureOf, tasksOf } from './tasks.ts'

const NO_PORTS: ReadonlySet<number> = new Set()

/** The app's definition with its defaults and its version, without status. */
export const appOf = (workload: Workload): JsonMap => ({
  ...withDefaults(withoutHostNetwork(renderDocument(APPS, workload) as JsonMap), {
    used: NO_PORTS,
    before: null,
  }),
  version: versionOf(workload),
  versionInfo: { lastScalingAt: versionOf(workload), lastConfigChangeAt: configuredAt(workload) },
})

/**
 * `embed` selects optional fields: `tasks`, `lastTaskFailure`, `taskStats` and `readiness`. Deployments are always
 * included.
 */
export const viewApp = (state: State, workload: Workload, embed: ReadonlySet<string>): JsonMap => {
  const pods = activePods(state, workload.spec.name)
  const running = pods.filter(pod => pod.state === 'running')
  const deployments = openDeployments(state).filter(({ names }) => names.includes(workload.spec.name))
  const failure = embed.has('lastTaskFailure') ? lastFailureOf(state, workload) : null
  const counts = {
    staged: pods.length - running.length,
    running: running.length,
    healthy: running.filter(pod => pod.health === 'healthy').length,
    unhealthy: running.filter(pod => pod.health === 'unhealthy').length,
  }
  return {
    ...appOf(workload),
    ...(workload.stopped ? { instances: 0 } : {}),
    tasksStaged: counts.staged,
    tasksRunning: counts.running,
    tasksHealthy: counts.healthy,
    tasksUnhealthy: counts.unhealthy,
    deployments: deployments.map(({ id }) => ({ id })),
    ...(embed.has('tasks') ? { tasks: tasksOf(state, workload) as unknown as JsonMap[] } : {}),
    ...(failure === null ? {} : { lastTaskFailure: failure }),
    ...(embed.has('readiness')
      ? {
          readinessCheckResults: running.map(pod => ({
            name: 'readiness',
            taskId: pod.id,
            ready: isReady(pod),
          })),
        }
      : {}),
    ...(embed.has('taskStats') ? { taskStats: { totalSummary: { stats: { counts } } } } : {}),
  }
}
