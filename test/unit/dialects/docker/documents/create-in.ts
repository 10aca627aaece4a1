/** Simulates `docker create` without an API server. */

import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { acceptDocument } from '../../../../../node/api/manifests/shared-workload.ts'
import { containerToCreate } from '../../../../../node/dialects/docker/containers/documents/create.ts'
import { type DockerWorld, UNSCOPED } from '../world.ts'

export const createIn = (world: DockerWorld, name: string, body: JsonMap): DockerWorld => {
  const { state } = world
  const { document, translation } = containerToCreate({
    body,
    image: {},
    state,
    caller: UNSCOPED,
    seed: name,
  })
  const { change } = acceptDocument(translation, null, document)
  world.ok({
    type: 'workload/Apply',
    ...change,
    spec: { ...change.spec, name },
    checkIndex: null,
    stopped: true,
  })
  return world
}
