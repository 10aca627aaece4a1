/** `docker commit`: creates an image from a container's file system, on the container's node. */

import { localEngine, queryOf, readText } from '../../../api/operations/images/engines.ts'
import { withoutLabels } from '../../../api/operations/images/own-labels.ts'
import { CLUSTER_OPERATOR } from '../../../api/operations/operation.ts'
import { checkCaller } from '../../../api/requests/access.ts'
import { json } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { engineIdOf, replyOf } from '../engine/proxy.ts'
import { findContainer } from '../model/find.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { serveOn } from '../protocol/forward.ts'
import { checkReference } from './find.ts'
import { saveNames } from './finish.ts'

export const commitContainer = async (deps: DockerDeps, request: ApiRequest): Promise<RouteResult> => {
  const { container: text = '', repo = '', tag = '' } = request.query
  const name = tag === '' ? repo : `${repo}:${tag}`
  if (repo !== '') {
    checkCaller(request.caller, 'name images', CLUSTER_OPERATOR)
    checkReference(name)
  }
  const container = findContainer(deps.gateway.state(), text, request.caller)
  const id = engineIdOf(container)
  return serveOn(deps, request, container.pod.node, async () => {
    const engine = localEngine(deps, 'docker commit')
    const { signal } = request
    const inspected = await engine.ask({ method: 'GET', path: `/containers/${id}/json`, signal })
    if (inspected.status !== 200) return replyOf(inspected)
    const { Config } = JSON.parse(await readText(inspected.body))
    const given = ((await request.body()) ?? {}) as { readonly Labels?: Readonly<Record<string, string>> }
    const body = Buffer.from(JSON.stringify({ ...given, Labels: withoutLabels(Config.Labels, given.Labels) }))
    const path = `/commit${queryOf({ ...request.parameters, container: [id] })}`
    const headers = { 'content-type': 'application/json' }
    const reply = await engine.ask({ method: 'POST', path, headers, body, signal })
    if (reply.status !== 201) return replyOf(reply)
    const created: unknown = JSON.parse(await readText(reply.body))
    if (repo !== '') await saveNames(deps, request, [name])
    return json(created, 201)
  })
}
