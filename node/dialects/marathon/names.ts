/** Converts between Marathon's ids of apps, instances and tasks, and Tutti's workloads and pods. Pure. */
import { inNamespace, isNamespace, type Pod, type Workload } from '../../../scheduler/index.ts'

/**
 * Converts an app id to a workload name. The first segment is the namespace: `/prod/db/mysql` becomes `prod/db.mysql`.
 */
export const workloadOfApp = (id: string): string => {
  const [first = '', ...rest] = id.split('/').filter(part => part !== '')
  // Names in the default namespace have no namespace prefix.
  if (rest.length === 0 || first === 'default' || !isNamespace(first)) return [first, ...rest].join('.')
  return inNamespace(first, rest.join('.'))
}

/**
 * The app id of a workload, such as `/prod/db/mysql`. A workload from another API has no groups below its namespace.
 */
export const appOfWorkload = ({ spec: { name, pod } }: Pick<Workload, 'spec'>): string =>
  pod.marathonId !== undefined && workloadOfApp(pod.marathonId) === name ? pod.marathonId : `/${name}`

/** The task id of a pod, such as `prod_api.instance-K3F…._app.2`. Each container restart is a new task. */
export const taskOf = (app: string, { id, containers }: Pick<Pod, 'id' | 'containers'>): string =>
  `${instanceOf(app, id)}._app.${1 + Math.max(0, ...containers.map(({ restarts = 0 }) => restarts))}`

/**
 * The name of the port that is added for a health check whose `port` the app does not declare. It is hidden from
 * clients.
 */
export const checkPortName = (port: number): string => `check-${port}`

export const instanceOf = (app: string, pod: string): string =>
  `${app.slice(1).replaceAll('/', '_')}.instance-${pod}`
