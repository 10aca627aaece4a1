/**
 * The routes under `/v2/groups`. Groups are not stored: a group is a common prefix of app ids, and disappears with its
 * last app.
 */
import type { Workload } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { conflict, Failure, invalid } from '../../../diagnostics/errors.ts'
import {
  groupPath,
  isIn,
  parseGroupUpdate,
  removalRule,
  resolveDependencies,
  targetGroup,
} from '../apps/group-update.ts'
import { APPS } from '../apps/translation.ts'
import { appBody, type Change, changesOf, isApp } from '../deployments/changes.ts'
import { deploy, deployedReply, previewDeployment } from '../deployments/deploy.ts'
import { appOfWorkload } from '../names.ts'
import { viewApp } from '../views/apps.ts'
import { parseEmbed } from './apps.ts'

type Group = {
  readonly id: string
  readonly apps: readonly JsonMap[]
  readonly groups: readonly Group[]
  readonly dependencies: readonly string[]
  readonly pods: readonly JsonMap[]
  readonly version: string
}

export const groupRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations } = deps
  const { workloads } = operations
  const appsIn = async (request: ApiRequest, group: string): Promise<readonly Workload[]> =>
    (await workloads.list.run(request, undefined)).filter(
      workload => isApp(workload) && isIn(appOfWorkload(workload), group),
    )

  const view = (id: string, apps: readonly JsonMap[]): Group => {
    const depth = id === '/' ? 1 : id.split('/').length
    const partsOf = (app: JsonMap): readonly string[] => String(app.id).split('/')
    const own = apps.filter(app => partsOf(app).length === depth + 1)
    const below = Map.groupBy(
      apps.filter(app => partsOf(app).length > depth + 1),
      app =>
        partsOf(app)
          .slice(0, depth + 1)
          .join('/'),
    )
    const versions = apps.map(app => String(app.version)).sort()
    return {
      id,
      apps: own,
      groups: [...below].map(([path, inner]) => view(path, inner)),
      dependencies: [],
      pods: [],
      version: versions.at(-1) ?? new Date(0).toISOString(),
    }
  }

  const read = async (request: ApiRequest, text: string): Promise<Reply> => {
    const id = groupPath(text.replace(/\/versions\/?$/, ''))
    const found = await appsIn(request, id)
    if (found.length === 0 && id !== '/') throw new Failure('E_NOT_FOUND', `Group '${id}' does not exist`)
    const group = view(
      id,
      found.map(workload => viewApp(gateway.state(), workload, parseEmbed(request))),
    )
    return json(/\/versions\/?$/.test(text) ? [group.version] : group)
  }

  const change = async (request: ApiRequest, text: string, isCreation: boolean): Promise<Reply> => {
    const body = appBody((await request.body()) ?? {})
    const hasNoChanges = ['apps', 'groups', 'scaleBy'].every(name => body[name] === undefined)
    if (/\/versions?\/[^/]+\/?$/.test(text) || (body.version !== undefined && hasNoChanges))
      throw invalid({
        message: 'a group cannot be rolled back to a version as a whole',
        try: 'each app: PUT /v2/apps/ID with {"version": "…"}; or the last deployment: DELETE /v2/deployments/ID',
      })
    const id = targetGroup(text, body)
    const update = parseGroupUpdate(body, id)
    const plan = async (): Promise<readonly Change[]> => {
      const existing = await appsIn(request, id)
      if (isCreation && existing.length > 0 && id !== '/')
        throw conflict(`Group ${id} is already created. Use PUT to change this group.`)
      const changes = changesOf(deps, request)
      if (typeof body.scaleBy === 'number') {
        const factor = body.scaleBy
        return existing.map(workload => changes.scale(workload, Math.ceil(workload.spec.count * factor)))
      }
      const written = resolveDependencies(update.apps, existing.map(appOfWorkload)).map(changes.put)
      if (isCreation) return written
      const listed = new Set(written.map(({ name }) => name))
      const isRemoved = removalRule(update)
      // Remove only apps that were written through Marathon. The document's author does not manage the workloads of
      // other APIs, so omitting one is no request to remove it.
      const removed = existing.filter(
        row =>
          row.manifests?.[APPS.name] !== undefined &&
          !listed.has(row.spec.name) &&
          isRemoved(appOfWorkload(row)),
      )
      return [...written, ...removed.map(changes.remove)]
    }
    if (/^true$/i.test(request.query.dryRun ?? '')) return json(await previewDeployment(deps, request, plan))
    const deployed = await deploy(deps, request, plan)
    const warnings = [...update.warnings, ...deployed.warnings]
    return deployedReply({ ...deployed, warnings }, isCreation ? 201 : 200)
  }

  const access = workloads.applyDocument.access
  return [
    route('GET', '/v2/groups', workloads.list.access, request => read(request, '/')),
    route('POST', '/v2/groups', access, request => change(request, '', true)),
    route('PUT', '/v2/groups', access, request => change(request, '/', false)),
    route('GET', '/v2/groups/*', workloads.list.access, (request, { '*': id = '' }) => read(request, id)),
    route('POST', '/v2/groups/*', access, (request, { '*': id = '' }) => change(request, id, true)),
    route('PUT', '/v2/groups/*', access, (request, { '*': id = '' }) => change(request, id, false)),
    route('DELETE', '/v2/groups/*', workloads.remove.access, async (request, { '*': text = '' }) => {
      const id = groupPath(text)
      const found = await appsIn(request, id)
      if (found.length === 0) throw new Failure('E_NOT_FOUND', `Group '${id}' does not exist`)
      const deployed = await deploy(deps, request, () => found.map(changesOf(deps, request).remove))
      return deployedReply(deployed)
    }),
  ]
}
