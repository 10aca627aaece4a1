/** `docker create`: creates a single-container workload, which has no pod until its first start. */

import { isMap, type JsonMap } from '../../../../api/manifests/json.ts'
import { json, type Reply } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import { hasCode, invalid } from '../../../../diagnostics/errors.ts'
import { getImage } from '../../images/find.ts'
import { findContainer } from '../../model/find.ts'
import type { DockerDeps } from '../../protocol/deps.ts'
import { clientApiOf } from '../../protocol/versions.ts'
import { declareMounted } from '../../volumes/mount-drivers.ts'
import { adaptBody } from '../documents/by-version.ts'
import { containerToCreate } from '../documents/create.ts'
import { checkFreeName, randomName } from './names.ts'

export const createContainer = async (deps: DockerDeps, request: ApiRequest): Promise<Reply> => {
  const { gateway, operations, randomId } = deps
  const { caller } = request
  const document = await request.body()
  if (!isMap(document) || typeof document.Image !== 'string')
    throw invalid('Config cannot be empty in order to create a container')
  const requested = (request.query.name ?? '').replace(/^\//, '') || randomName(gateway.state(), randomId)
  const name = checkFreeName(gateway.state(), requested, caller)
  const { body, warnings: ofVersion } = adaptBody(document as JsonMap, clientApiOf(request))
  const { pin, image } = await getImage(deps, request, document.Image)
  const declared = await declareMounted(deps, request, {
    workload: name,
    document: body,
    path: ['HostConfig'],
  })
  const input = {
    name,
    ...containerToCreate({
      body: declared.document,
      image: (image.Config ?? {}) as JsonMap,
      state: gateway.state(),
      caller,
      seed: randomId(),
    }),
    lock: 0,
    stopped: true,
    imageDigests: new Map([[document.Image, pin]]),
  } as const
  const { warnings } = await operations.workloads.applyDocument.run(request, input).catch(thrown => {
    // Another client may have taken the name concurrently.
    if (hasCode(thrown, 'E_CONFLICT')) checkFreeName(gateway.state(), name, caller)
    throw thrown
  })
  return json(
    {
      Id: findContainer(gateway.state(), name, caller).id,
      Warnings: [...warnings, ...ofVersion, ...declared.warnings],
    },
    201,
  )
}
