/** Converts changes of the cluster state into Marathon events. Pure. */
import {
  type ClusterObject,
  isEnded,
  isSame,
  type Pod,
  type RowChange,
  type State,
  type Workload,
} from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { isApp, isPod } from '../deployments/changes.ts'
import { currentStepOf, openDeployment, planOf } from '../deployments/view.ts'
import { appOfWorkload, instanceOf, taskOf } from '../names.ts'
import { appOf } from './apps.ts'
import { type Task, taskStatusOf, viewTask } from './tasks.ts'

export type MarathonEvent = JsonMap & { readonly eventType: string }

const CONDITIONS: Readonly<Record<string, string>> = {
  TASK_STAGING: 'Staging',
  TASK_STARTING: 'Starting',
  TASK_RUNNING: 'Running',
  TASK_KILLING: 'Killing',
  TASK_KILLED: 'Killed',
  TASK_FINISHED: 'Finished',
  TASK_FAILED: 'Failed',
  TASK_LOST: 'Unreachable',
}

/** `removed` remembers deleted workloads, which are needed for the last events of their pods. */
export const marathonEvents = (
  state: State,
  change: RowChange,
  removed: Map<string, Workload>,
): readonly MarathonEvent[] => {
  switch (change.table) {
    case 'workload':
      return workloadEvents(change.before, change.after, removed)
    case 'pod':
      return podEvents(state, change.before, change.after, removed)
    case 'object':
      return deploymentEvents(state, change.before, change.after)
    default:
      return []
  }
}

const workloadEvents = (
  before: Workload | null,
  after: Workload | null,
  removed: Map<string, Workload>,
): readonly MarathonEvent[] => {
  if (after === null && before !== null) {
    removed.set(before.spec.name, before)
    if (isPod(before)) return [podEvent('deleted', before)]
    return isApp(before) ? [{ eventType: 'app_terminated_event', appId: appOfWorkload(before) }] : []
  }
  if (after === null || (before !== null && isSame(before.spec, after.spec))) return []
  if (isPod(after)) return [podEvent(before === null ? 'created' : 'updated', after)]
  if (!isApp(after)) return []
  const id = appOfWorkload(after)
  const appDefinition = appOf(after)
  return [{ eventType: 'api_post_event', clientIp: '', uri: `/v2/apps${id}`, appDefinition }]
}

const podEvent = (what: string, workload: Workload): MarathonEvent => ({
  eventType: `pod_${what}_event`,
  clientIp: '',
  uri: `/v2/pods${appOfWorkload(workload)}`,
})

const podEvents = (
  state: State,
  before: Pod | null,
  after: Pod | null,
  removed: ReadonlyMap<string, Workload>,
): readonly MarathonEvent[] => {
  const name = (after ?? before)!.workload
  const workload = state.workloads.get(name) ?? removed.get(name)
  if (after === null || workload === undefined || workload.spec.kind === 'batch') return []
  const appId = appOfWorkload(workload)
  const task = viewTask(state, workload, after)
  const events: MarathonEvent[] = []
  const previous = before === null ? null : taskOf(appId, before)
  // A restarted container is a new task, so report the previous task as failed.
  const isRestarted = previous !== null && previous !== task.id && !isEnded(after.state)
  if (isRestarted) events.push(...statusEvents({ ...task, id: previous, state: 'TASK_FAILED' }, after))
  if (isRestarted || before === null || taskStatusOf(before) !== task.state)
    events.push(...statusEvents(task, after))
  const wasAlive = before?.health === 'healthy'
  const isAlive = after.health === 'healthy'
  if (
    after.health !== 'none' &&
    (wasAlive !== isAlive || after.health === 'unhealthy') &&
    before?.health !== after.health
  ) {
    const instanceId = instanceOf(appId, after.id)
    const common = { appId, instanceId, version: task.version }
    events.push({ eventType: 'health_status_changed_event', ...common, taskId: task.id, alive: isAlive })
    events.push({
      eventType: 'instance_health_changed_event',
      instanceId,
      runSpecId: appId,
      runSpecVersion: task.version,
      healthy: isAlive,
    })
  }
  return events
}

const statusEvents = (task: Task, pod: Pod): readonly MarathonEvent[] => {
  const { id, appId, slaveId, host, ports, ipAddresses, version, state } = task
  const instanceId = instanceOf(appId, pod.id)
  return [
    {
      eventType: 'status_update_event',
      slaveId,
      taskId: id,
      taskStatus: state,
      message: pod.reason ?? '',
      appId,
      host,
      ipAddresses,
      ports,
      version,
    },
    {
      eventType: 'instance_changed_event',
      instanceId,
      condition: CONDITIONS[state] ?? 'Unknown',
      runSpecId: appId,
      agentId: slaveId,
      host,
      runSpecVersion: version,
    },
  ]
}

const deploymentEvents = (
  state: State,
  before: ClusterObject | null,
  after: ClusterObject | null,
): readonly MarathonEvent[] => {
  const [previous, current] = [before && openDeployment(before), after && openDeployment(after)]
  const open = current ?? previous
  if (open === null) return []
  const plan = planOf(state, open)
  const info = { plan, currentStep: currentStepOf(state, open) }
  if (previous === null) return [{ eventType: 'deployment_info', ...info }]
  const finished = { plan, currentStep: currentStepOf(state, previous) }
  if (current !== null) {
    if (current.deployment.step === previous.deployment.step) return []
    return [
      { eventType: 'deployment_step_success', ...finished },
      { eventType: 'deployment_info', ...info },
    ]
  }
  const { deployment, id } = previous
  const isComplete = !deployment.isCancelled && deployment.step === deployment.steps.length - 1
  if (!isComplete) return [{ eventType: 'deployment_failed', id, plan }]
  return [
    { eventType: 'deployment_step_success', ...finished },
    { eventType: 'deployment_success', id, plan },
  ]
}
