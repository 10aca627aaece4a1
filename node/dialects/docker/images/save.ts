/** `docker save` and `docker load`. The images of one archive may come from several nodes. */

import { localEngine, queryOf } from '../../../api/operations/images/engines.ts'
import { CLUSTER_OPERATOR } from '../../../api/operations/operation.ts'
import { checkCaller } from '../../../api/requests/access.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { callEngine, replyOf } from '../engine/proxy.ts'
import { anyEngineNode } from '../engine/query.ts'
import type { Act, DockerDeps } from '../protocol/deps.ts'
import { serveOn } from '../protocol/forward.ts'
import { ensureImage } from './ensure-image.ts'
import { getImage } from './find.ts'
import { recordImage, saveNames, withFinish } from './finish.ts'

export const saveImages: Act<[names: readonly string[]]> = async (deps, request, names) => {
  // An image's files may contain secrets.
  checkCaller(request.caller, 'read the files of images', CLUSTER_OPERATOR)
  const [first = '', ...others] = names
  // A single image is saved on a node that already has it.
  const node =
    others.length === 0 && !request.isForwarded
      ? (await getImage(deps, request, first)).node.id
      : anyEngineNode(deps, 'docker save')
  return serveOn(deps, request, node, async () => {
    for (const name of names)
      await recordImage(deps, request, 'save', { id: await ensureImage(deps, request, name) })
    const path = `/images/get${queryOf({ names })}`
    return replyOf(await callEngine(localEngine(deps, 'docker save'), request, { path }))
  })
}

/** Engines report the loaded names only in this message. */
const LOADED = /^Loaded image: (\S+)/

export const loadImages = (deps: DockerDeps, request: ApiRequest): Promise<RouteResult> =>
  serveOn(deps, request, anyEngineNode(deps, 'docker load'), async () => {
    const path = `/images/load${queryOf(request.parameters)}`
    const reply = await callEngine(localEngine(deps, 'docker load'), request, { path, hasBody: true })
    const names: string[] = []
    return withFinish(
      reply,
      ({ stream = '' }) => {
        const [, name] = LOADED.exec(stream) ?? []
        if (name !== undefined) names.push(name)
      },
      async () => {
        for (const { id } of await saveNames(deps, request, names))
          await recordImage(deps, request, 'load', { id })
      },
    )
  })
