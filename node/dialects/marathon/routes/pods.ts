/** The routes under `/v2/pods`. A suffix after `::` selects a subresource: status, versions or instances. */
import type { PodId, Workload } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { renderDocument } from '../../../api/manifests/shared-workload.ts'
import { transaction } from '../../../api/operations/operation.ts'
import { ownName } from '../../../api/requests/access.ts'
import { empty, json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { conflict, Failure, invalid } from '../../../diagnostics/errors.ts'
import { parseId } from '../apps/translation.ts'
import { findVersion, versionsOf } from '../apps/versions.ts'
import { appBody, changesOf, hasId, isPod } from '../deployments/changes.ts'
import { deploy, deployedReply } from '../deployments/deploy.ts'
import { appOfWorkload, instanceOf, workloadOfApp } from '../names.ts'
import { PODS } from '../pods/translation.ts'
import { withoutHostNetwork } from '../settings/host-network.ts'
import { podOf, viewInstance, viewPod } from '../views/pods.ts'
import { activePods } from '../views/tasks.ts'

const POD_PATH = /^(.*?)(?:::(status|versions|instances)(?:\/(.+))?)?$/

export const podRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations } = deps
  const { workloads, containers } = operations
  const all = async (request: ApiRequest): Promise<readonly Workload[]> =>
    (await workloads.list.run(request, undefined)).filter(isPod)
  const find = ({ caller }: ApiRequest, text: string): Workload => {
    const id = parseId(text)
    const row = gateway.state().workloads.get(ownName(workloadOfApp(id), caller))
    if (row === undefined || !isPod(row) || !hasId(row, id, { caller }))
      throw new Failure('E_NOT_FOUND', `Pod '${id}' does not exist`)
    return row
  }

  const kill = async (request: ApiRequest, workload: Workload, ids: readonly string[]) => {
    const app = appOfWorkload(workload)
    const killed = activePods(gateway.state(), workload.spec.name).filter(({ id }) =>
      ids.includes(instanceOf(app, id)),
    )
    await transaction(deps, request, async () => {
      for (const { id } of killed) await containers.removePod.run(request, { pod: id as PodId })
    })
    return killed.map(pod => viewInstance(gateway.state(), workload, pod))
  }

  const access = workloads.applyDocument.access
  return [
    route('GET', '/v2/pods', workloads.list.access, async request => json((await all(request)).map(podOf))),
    route('POST', '/v2/pods', access, async request => {
      const body = appBody(await request.body())
      const name = ownName(workloadOfApp(parseId(String(body.id ?? ''))), request.caller)
      const done = await deploy(deps, request, () => {
        if (gateway.state().workloads.has(name))
          throw conflict(`An app or pod with id [${parseId(String(body.id))}] already exists.`)
        return [changesOf(deps, request).putPod(body)]
      })
      return deployedReply(done, 201, podOf(gateway.state().workloads.get(name)!))
    }),
    route('GET', '/v2/pods/*', workloads.list.access, async (request, { '*': path = '' }) => {
      const [, id = '', part, item] = POD_PATH.exec(path) ?? []
      if (id === '' && part === 'status')
        return json((await all(request)).map(workload => viewPod(gateway.state(), workload)))
      const workload = find(request, id)
      if (part === undefined) return json(podOf(workload))
      if (part === 'status') return json(viewPod(gateway.state(), workload))
      if (part === 'instances') throw invalid('instances are shown by ::status')
      if (item === undefined) return json(versionsOf(workload))
      const version = findVersion(workload, item)
      if (version === null) throw new Failure('E_NOT_FOUND', `Pod '${id}' has no version ${item}`)
      return json({ ...withoutHostNetwork(renderDocument(PODS, version) as JsonMap), version: item })
    }),
    route('PUT', '/v2/pods/*', access, async (request, { '*': path = '' }) => {
      const body = appBody(await request.body())
      const { spec } = find(request, path)
      const done = await deploy(deps, request, () => [
        changesOf(deps, request).putPod({ ...body, id: parseId(path) }),
      ])
      return deployedReply(done, 200, podOf(gateway.state().workloads.get(spec.name)!))
    }),
    route('DELETE', '/v2/pods/*', workloads.remove.access, async (request, { '*': path = '' }) => {
      const [, id = '', part, item] = POD_PATH.exec(path) ?? []
      const workload = find(request, id)
      if (part === 'instances') {
        const body = item === undefined ? await request.body() : [item]
        if (!Array.isArray(body)) throw invalid('the body must be a list of instance ids')
        const killed = await kill(request, workload, body.map(String))
        return json(item === undefined ? killed : killed[0])
      }
      if (part !== undefined) throw new Failure('E_NOT_FOUND', `::${part} of a pod cannot be deleted`)
      const { deploymentId } = await deploy(deps, request, () => [changesOf(deps, request).remove(workload)])
      return { ...empty(202), headers: { 'marathon-deployment-id': deploymentId } }
    }),
  ]
}
