/**
 * The routes under `/v2/apps`: apps, their tasks and their versions. An id may contain slashes, so one wildcard route
 * for each method handles all paths below.
 */
import type { Workload } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { isMap, type JsonMap } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { Failure, invalid } from '../../../diagnostics/errors.ts'
import { parseSelector } from '../apps/selector.ts'
import { APPS } from '../apps/translation.ts'
import { findVersion, versionsOf } from '../apps/versions.ts'
import { appBody, type Change, changesOf, findApp, isApp } from '../deployments/changes.ts'
import { type Deployed, deploy, deployedReply } from '../deployments/deploy.ts'
import { assertAppCount } from '../limits.ts'
import { appOfWorkload } from '../names.ts'
import { withoutHostNetwork } from '../settings/host-network.ts'
import { viewApp } from '../views/apps.ts'
import { tasksOf } from '../views/tasks.ts'
import { killTasks, tasksReply } from './tasks.ts'

/** Parses the `embed` parameters, such as `apps.tasks` and `app.lastTaskFailure`. */
export const parseEmbed = ({ parameters }: ApiRequest, ...always: readonly string[]): ReadonlySet<string> => {
  const requested = (parameters.embed ?? []).map(text => text.replace(/^(?:group\.)?apps?\./, ''))
  return new Set([
    ...always,
    ...requested,
    ...(requested.includes('failures') ? ['tasks', 'lastTaskFailure'] : []),
  ])
}

/** Splits a path into the app id and its subresource: `restart`, `tasks`, `tasks/ID`, `versions` or `versions/TIME`. */
const APP_PATH = /^(.*?)\/(restart|tasks|versions)(?:\/([^/]+))?\/?$/

type AppPath = { readonly id: string; readonly part: string | null; readonly item: string | null }

const parseAppPath = (path: string): AppPath => {
  const [, id = path, part = null, item = null] = APP_PATH.exec(path) ?? []
  return { id, part, item }
}

export const appRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations } = deps
  const { workloads } = operations
  const all = async (request: ApiRequest): Promise<readonly Workload[]> =>
    (await workloads.list.run(request, undefined)).filter(isApp)
  const deployOne = (request: ApiRequest, plan: () => Change): Promise<Deployed> =>
    deploy(deps, request, () => [plan()])

  const list = async (request: ApiRequest, group = '/'): Promise<Reply> => {
    const { cmd, id, label } = request.query
    const matches = label === undefined ? () => true : parseSelector(label)
    const embed = parseEmbed(request)
    const found = (await all(request)).filter(workload => {
      const app = appOfWorkload(workload)
      if (id !== undefined && !app.includes(id)) return false
      const line = (renderDocument(APPS, workload) as JsonMap).cmd
      if (cmd !== undefined && !(typeof line === 'string' && line.includes(cmd))) return false
      return matches(workload.spec.pod.labels) && `${app}/`.startsWith(group)
    })
    return json({ apps: found.map(workload => viewApp(gateway.state(), workload, embed)) })
  }

  const read = async (request: ApiRequest, { '*': path = '' }: Readonly<Record<string, string>>) => {
    if (path.endsWith('/*') || path === '*') return list(request, `/${path.slice(0, -1).replace(/^\/+/, '')}`)
    const { id, part, item } = parseAppPath(path)
    const workload = findApp(deps, request, id)
    if (part === null) {
      const embed = parseEmbed(request, 'tasks', 'deployments', 'lastTaskFailure')
      return json({ app: viewApp(gateway.state(), workload, embed) })
    }
    if (part === 'tasks') return tasksReply(request, tasksOf(gateway.state(), workload))
    if (part !== 'versions') throw invalid(`GET is not supported for ${part}`)
    if (item === null) return json({ versions: versionsOf(workload) })
    const version = findVersion(workload, item)
    if (version === null)
      throw new Failure('E_NOT_FOUND', `App '${appOfWorkload(workload)}' has no version ${item}`)
    return json({
      ...withoutHostNetwork(renderDocument(APPS, version) as JsonMap),
      version: new Date(item).toISOString(),
    })
  }

  const change = async (request: ApiRequest, { '*': path = '' }: Readonly<Record<string, string>>) => {
    const body = appBody(await request.body())
    const isPartial = request.method === 'PATCH' || !/^false$/i.test(request.query.partialUpdate ?? '')
    let isNew = false
    const deployed = await deployOne(request, () => {
      const planned = changesOf(deps, request).update(`/${path}`, body, isPartial)
      isNew = planned.action === 'start'
      return planned
    })
    return deployedReply(deployed, isNew ? 201 : 200)
  }

  const changeAll = async (request: ApiRequest) => {
    const body = await request.body()
    if (!Array.isArray(body) || !body.every(isMap)) throw invalid('the body must be a list of apps')
    assertAppCount(body)
    const isPartial = request.method === 'PATCH' || !/^false$/i.test(request.query.partialUpdate ?? '')
    const deployed = await deploy(deps, request, () => {
      const changes = changesOf(deps, request)
      return body.map(app => changes.update(String(app.id ?? ''), app, isPartial))
    })
    return deployedReply(deployed)
  }

  const access = workloads.applyDocument.access
  return [
    route('GET', '/v2/apps', workloads.list.access, request => list(request)),
    route('POST', '/v2/apps', access, async request => {
      const body = appBody(await request.body())
      let name = ''
      const deployed = await deployOne(request, () => {
        const planned = changesOf(deps, request).create(body)
        name = planned.name
        return planned
      })
      const workload = gateway.state().workloads.get(name)
      const app = workload === undefined ? body : viewApp(gateway.state(), workload, new Set(['tasks']))
      const reply = deployedReply(deployed, 201, { ...app, deployments: [{ id: deployed.deploymentId }] })
      return { ...reply, headers: { ...reply.headers, location: `/v2/apps${String(app.id)}` } }
    }),
    route('PUT', '/v2/apps', access, changeAll),
    route('PATCH', '/v2/apps', access, changeAll),
    route('GET', '/v2/apps/*', workloads.get.access, read),
    route('PUT', '/v2/apps/*', access, change),
    route('PATCH', '/v2/apps/*', access, change),
    route('POST', '/v2/apps/*', workloads.restart.access, async (request, { '*': path = '' }) => {
      const { id, part } = parseAppPath(path)
      if (part !== 'restart') throw invalid('POST on an app is supported only for /restart')
      return deployedReply(
        await deployOne(request, () => changesOf(deps, request).restart(findApp(deps, request, id))),
      )
    }),
    route('DELETE', '/v2/apps/*', workloads.remove.access, async (request, { '*': path = '' }) => {
      const { id, part, item } = parseAppPath(path)
      const workload = findApp(deps, request, id)
      if (part === null)
        return deployedReply(await deployOne(request, () => changesOf(deps, request).remove(workload)))
      if (part !== 'tasks') throw invalid(`DELETE is not supported for ${part}`)
      const tasks = tasksOf(gateway.state(), workload)
      const { host } = request.query
      const node =
        host === undefined ? null : [...gateway.state().nodes.values()].find(each => each.name === host)
      const selected = tasks.filter(
        task =>
          (item === null || task.id === item) &&
          (host === undefined || task.host === host || task.slaveId === node?.id),
      )
      if (item !== null && selected.length === 0)
        throw new Failure('E_NOT_FOUND', `Task '${item}' does not exist`)
      const deployed = await killTasks(deps, request, selected)
      if (deployed !== null) return deployedReply(deployed)
      return json(item === null ? { tasks: selected } : { task: selected[0] })
    }),
  ]
}
