/** How clients of Marathon call workloads and their pods. Pure. */
import { inNamespace, isNamespace, type Pod, type Workload } from '../../../scheduler/index.ts'

/** `/prod/db/mysql` is `prod/db.mysql`: its first part is the namespace. */
export const workloadOfApp = (id: string): string => {
  const [first = '', ...rest] = id.split('/').filter(part => part !== '')
  // The default namespace has no name here.
  if (rest.length === 0 || first === 'default' || !isNamespace(first)) return [first, ...rest].join('.')
  return inNamespace(first, rest.join('.'))
}

/** `/prod/db/mysql`. What other clients have made has no groups below its namespace. */
export const appOfWorkload = ({ spec: { name, pod } }: Pick<Workload, 'spec'>): string =>
  pod.marathonId !== undefined && workloadOfApp(pod.marathonId) === name ? pod.marathonId : `/${name}`

/** Each start of a container is another task: `prod_api.instance-K3F….main.2`. */
export const taskOf = (app: string, { id, containers }: Pick<Pod, 'id' | 'containers'>): string =>
  `${instanceOf(app, id)}._app.${1 + Math.max(0, ...containers.map(({ restarts = 0 }) => restarts))}`

/** The port that an app gets for a health check with a `port` that it does not declare. Clients do not see it. */
export const checkPortName = (port: number): string => `check-${port}`

export const instanceOf = (app: string, pod: string): string =>
  `${app.slice(1).replaceAll('/', '_')}.instance-${pod}`
