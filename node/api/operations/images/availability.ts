/** Refuses a change that would replace pods with ones whose built image no node has. No registry could supply it. */
import type { Node, WorkloadSpec } from '../../../../scheduler/index.ts'
import { conflict } from '../../../diagnostics/errors.ts'
import { imageNamed, isBuilt } from '../../../images/names.ts'
import { within } from '../../../peers/connectivity.ts'
import type { OperationDeps } from '../operation.ts'
import { engineNodes } from './engines.ts'

export type AvailabilityDeps = Pick<OperationDeps, 'clock' | 'gateway' | 'images' | 'node' | 'peers'>

const ANSWER_MS_MAX = 8_000
/** As many as a node asks for a copy. */
const ASKED_MAX = 64

/** `id`: what a container pins. A node that does not answer cannot send a copy either. */
export const isAvailable = async (
  deps: AvailabilityDeps,
  image: string,
  id: string | undefined,
): Promise<boolean> => {
  const { clock, gateway, images, node: self, peers } = deps
  const digest = id ?? null
  const has = (node: Node): Promise<void> =>
    within(clock, ANSWER_MS_MAX, async signal => {
      const found =
        node.id === self.id
          ? await images?.find(image, digest)
          : await peers.image(node, { image, digest, isWanted: false }, signal)
      if (!found?.id) throw new Error(`${node.name} lacks ${image}`)
    })
  const anyHas = (nodes: readonly Node[]): Promise<boolean> =>
    Promise.any(nodes.slice(0, ASKED_MAX).map(has)).then(
      () => true,
      () => false,
    )
  const keepers = imageNamed(gateway.state(), image)?.keepers ?? []
  const { likely = [], other = [] } = Object.groupBy(engineNodes(deps), ({ id }) =>
    id === self.id || keepers.includes(id) ? 'likely' : 'other',
  )
  return (await anyHas(likely)) || anyHas(other)
}

/** Checks the images that `next` adds to `present`. Throws E_CONFLICT. */
export const checkImagesExist = async (
  deps: AvailabilityDeps,
  present: WorkloadSpec | null | undefined,
  next: WorkloadSpec,
): Promise<void> => {
  if (!present) return
  for (const { image, imageDigest } of next.pod.containers) {
    if (image === null || !isBuilt(deps.gateway.state(), image, imageDigest)) continue
    if (present.pod.containers.some(each => each.image === image && each.imageDigest === imageDigest))
      continue
    if (await isAvailable(deps, image, imageDigest)) continue
    throw conflict({
      message: `no node has the image ${image}, so ${present.name} stays as it is`,
      why: 'it was built in the cluster and has been removed since, or the nodes that have it do not answer',
      try: 'build it again: tutti apply with the files of that version. tutti images lists what is left',
      facts: { workload: present.name, image },
    })
  }
}
