/**
 * Rejects an update to an image that was built in the cluster and that no node has any more. No registry could supply
 * it.
 */
import type { Node, WorkloadSpec } from '../../../../scheduler/index.ts'
import { conflict } from '../../../diagnostics/errors.ts'
import { imageNamed, isBuilt } from '../../../images/names.ts'
import { within } from '../../../peers/connectivity.ts'
import type { OperationDeps } from '../operation.ts'
import { engineNodes } from './engines.ts'

export type AvailabilityDeps = Pick<OperationDeps, 'clock' | 'gateway' | 'images' | 'node' | 'peers'>

const TIMEOUT_MS = 8_000
/** The same limit as when a node asks its peers for a copy of an image. */
const PEERS_MAX = 64

/**
 * Whether any node has the image. `id` is the digest that the container pins. An unreachable node does not count,
 * because it could not send a copy.
 */
export const isAvailable = async (
  deps: AvailabilityDeps,
  image: string,
  id: string | undefined,
): Promise<boolean> => {
  const { clock, gateway, images, node: self, peers } = deps
  const digest = id ?? null
  const has = (node: Node): Promise<void> =>
    within(clock, TIMEOUT_MS, async signal => {
      const found =
        node.id === self.id
          ? await images?.find(image, digest)
          : await peers.image(node, { image, digest, isWanted: false }, signal)
      if (!found?.id) throw new Error(`${node.name} lacks ${image}`)
    })
  const anyHas = (nodes: readonly Node[]): Promise<boolean> =>
    Promise.any(nodes.slice(0, PEERS_MAX).map(has)).then(
      () => true,
      () => false,
    )
  const keepers = imageNamed(gateway.state(), image)?.keepers ?? []
  const { likely = [], other = [] } = Object.groupBy(engineNodes(deps), ({ id }) =>
    id === self.id || keepers.includes(id) ? 'likely' : 'other',
  )
  return (await anyHas(likely)) || anyHas(other)
}

/** Checks the images that `next` adds to `current`. Throws E_CONFLICT. */
export const checkImagesExist = async (
  deps: AvailabilityDeps,
  current: WorkloadSpec | null | undefined,
  next: WorkloadSpec,
): Promise<void> => {
  if (!current) return
  for (const { image, imageDigest } of next.pod.containers) {
    if (image === null || !isBuilt(deps.gateway.state(), image, imageDigest)) continue
    if (current.pod.containers.some(each => each.image === image && each.imageDigest === imageDigest))
      continue
    if (await isAvailable(deps, image, imageDigest)) continue
    throw conflict({
      message: `no node has the image ${image}, so ${current.name} stays as it is`,
      why: 'it was built in the cluster and has since been removed, or the nodes that have it are unreachable',
      try: 'build it again: tutti apply with the files of that version. tutti images lists what is left',
      facts: { workload: current.name, image },
    })
  }
}
