/** The routes under `/v2/tasks`: list and kill the tasks of all apps. */
import { hasSlotVolumes, type PodId } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { transaction } from '../../../api/operations/operation.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { readFields } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { changesOf, isApp } from '../deployments/changes.ts'
import { type Deployed, deploy, deployedReply } from '../deployments/deploy.ts'
import { instanceOf } from '../names.ts'
import { type Task, tasksOf } from '../views/tasks.ts'

/**
 * Responds with JSON, or with the plain text format of legacy load balancers: one line for each port, with the app, its
 * service port, and the addresses of its tasks.
 */
export const tasksReply = ({ headers }: ApiRequest, tasks: readonly Task[]): Reply => {
  if (!/^text\/plain/.test(headers.accept ?? '')) return json({ tasks })
  const lines = new Map<string, string[]>()
  for (const { appId, servicePorts, host, ports } of tasks)
    for (const [at, port] of ports.entries()) {
      const key = `${appId.slice(1).replaceAll('/', '_')}\t${servicePorts[at] ?? ' '}`
      lines.set(key, [...(lines.get(key) ?? []), `${host}:${port}`])
    }
  const body = [...lines].map(([key, addresses]) => `${key}\t${addresses.join('\t')}\t\n`).join('')
  return { status: 200, headers: { 'content-type': 'text/plain; charset=utf-8' }, body }
}

const isTrue = (text: string | undefined): boolean => /^true$/i.test(text ?? '')

/**
 * Kills tasks, which are then replaced. With `scale`, the apps are scaled down instead, in a deployment. Returns that
 * deployment, or null without `scale`.
 */
export const killTasks = async (
  deps: DialectDeps,
  request: ApiRequest,
  tasks: readonly Task[],
): Promise<Deployed | null> => {
  const { containers } = deps.operations
  const { scale, wipe } = request.query
  if (isTrue(scale) && isTrue(wipe)) throw invalid('You cannot use scale and wipe at the same time.')
  const rows = tasks.map(task => deps.gateway.state().pods.get(podOf(task))?.workload ?? '')
  const stateful = rows.find(name => {
    const row = deps.gateway.state().workloads.get(name)
    return row !== undefined && hasSlotVolumes(row.spec)
  })
  if (isTrue(wipe) && stateful !== undefined)
    throw invalid({
      message: `wipe does not remove the persistent volumes of ${stateful}`,
      try: 'without wipe, and then tutti volume rm NAME (tutti volume ls)',
    })
  const scalesDown = isTrue(scale) ? { scalesDown: true as const } : {}
  const remove = async (call: ApiRequest, some: readonly Task[]): Promise<void> => {
    for (const task of some) await containers.removePod.run(call, { pod: podOf(task), ...scalesDown })
  }
  if (!isTrue(scale)) {
    await transaction(deps, request, () => remove(request, tasks))
    return null
  }
  const byApp = Map.groupBy(tasks, ({ appId }) => appId)
  return deploy(deps, request, () =>
    [...byApp.values()].flatMap(own => {
      const [first] = own
      const pod = first && deps.gateway.state().pods.get(podOf(first))
      const row = pod && deps.gateway.state().workloads.get(pod.workload)
      if (row === undefined) return []
      const change = changesOf(deps, request).scale(row, row.spec.count - own.length)
      return [{ ...change, act: (call: ApiRequest) => remove(call, own) }]
    }),
  )
}

const podOf = ({ id, appId }: Task): PodId =>
  id.slice(instanceOf(appId, '').length).replace(/\._app\.\d+$/, '') as PodId

export const taskRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations } = deps
  const { workloads, containers } = operations
  const all = async (request: ApiRequest): Promise<readonly Task[]> =>
    (await workloads.list.run(request, undefined))
      .filter(isApp)
      .flatMap(workload => tasksOf(gateway.state(), workload))
  return [
    route('GET', '/v2/tasks', workloads.list.access, async request => {
      const wanted = [...(request.parameters.status ?? []), ...(request.parameters['status[]'] ?? [])]
      const tasks = (await all(request)).filter(({ state }) => {
        const status = state === 'TASK_STAGING' || state === 'TASK_STARTING' ? 'staging' : 'running'
        return wanted.length === 0 || wanted.includes(status)
      })
      return tasksReply(request, tasks)
    }),
    route('POST', '/v2/tasks/delete', containers.removePod.access, async request => {
      const ids = new Set((await readFields(request, ['ids'])).texts('ids'))
      const tasks = (await all(request)).filter(({ id }) => ids.has(id))
      const deployed = await killTasks(deps, request, tasks)
      return deployed === null ? json({ tasks }) : deployedReply(deployed)
    }),
  ]
}
