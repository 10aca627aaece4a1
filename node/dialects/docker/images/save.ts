/** `docker save` and `docker load`. The images of one archive may come from several nodes. */

import { localEngine, queryOf } from '../../../api/operations/images/engines.ts'
import { CLUSTER_OPERATOR } from '../../../api/operations/operation.ts'
import { checkCaller } from '../../../api/requests/access.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Answer } from '../../../api/requests/route.ts'
import type { Act, DockerDeps } from '../deps.ts'
import { askEngine, replyOf } from '../engine.ts'
import { answerOn } from '../other-node.ts'
import { bringHere } from './bring.ts'
import { anyEngineNode } from './engines.ts'
import { imageOf } from './find.ts'
import { giveNames, recordImage, withFinish } from './finish.ts'

export const saveImages: Act<[names: readonly string[]]> = async (deps, request, names) => {
  // An image's files may contain secrets.
  checkCaller(request.caller, 'read the files of images', CLUSTER_OPERATOR)
  const [first = '', ...others] = names
  // A single image is saved on a node that already has it.
  const node =
    others.length === 0 && !request.isForwarded
      ? (await imageOf(deps, request, first)).node.id
      : anyEngineNode(deps, 'docker save')
  return answerOn(deps, request, node, async () => {
    for (const name of names)
      await recordImage(deps, request, 'save', { id: await bringHere(deps, request, name) })
    const path = `/images/get${queryOf({ names })}`
    return replyOf(await askEngine(localEngine(deps, 'docker save'), request, { path }))
  })
}

/** Engines report the loaded names only in this message. */
const LOADED = /^Loaded image: (\S+)/

export const loadImages = (deps: DockerDeps, request: ApiRequest): Promise<Answer> =>
  answerOn(deps, request, anyEngineNode(deps, 'docker load'), async () => {
    const path = `/images/load${queryOf(request.parameters)}`
    const reply = await askEngine(localEngine(deps, 'docker load'), request, { path, hasBody: true })
    const names: string[] = []
    return withFinish(
      reply,
      ({ stream = '' }) => {
        const [, name] = LOADED.exec(stream) ?? []
        if (name !== undefined) names.push(name)
      },
      async () => {
        for (const { id } of await giveNames(deps, request, names))
          await recordImage(deps, request, 'load', { id })
      },
    )
  })
