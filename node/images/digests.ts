/**
 * Finds out which image a name means now, for the node that takes a write. The digest goes to the log, so that every node runs the same
 * image. A write waits for it only for a short time.
 */
import type { ContainerSpec } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { DigestOptions } from '../runtime/image-store.ts'
import { registryOf } from '../runtime/images/name.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { FindDigests } from './names.ts'

/** For all images of a write together. */
const REGISTRY_MS_MAX = 2_500
const ANSWER_MS_MAX = 3_000
/** A registry that did not answer in time holds up no other write for this long. */
const SILENT_MS = 60_000

export type DigestDeps = {
  readonly images: Pick<NonNullable<Runtime['images']>, 'digestOf'>
  registryConfigs(workload: string, container: ContainerSpec): Promise<DigestOptions['registryConfigs']>
  readonly clock: Clock
}

export const createFindDigests = ({ images, registryConfigs, clock }: DigestDeps): FindDigests => {
  /** When each registry may be asked again. */
  const silentUntilMs = new Map<string, number>()

  /** `signal`: the registry has had its time. What the engine has is used then. */
  const digestOf = async (
    image: string,
    configs: Promise<DigestOptions['registryConfigs']>,
    signal: AbortSignal,
  ): Promise<string | null> => {
    const registry = registryOf(image)
    const isSilent = clock.monotonicMs() < (silentUntilMs.get(registry) ?? 0)
    const onAbort = () => silentUntilMs.set(registry, clock.monotonicMs() + SILENT_MS)
    signal.addEventListener('abort', onAbort)
    try {
      return await images.digestOf(image, {
        registryConfigs: await configs,
        signal: isSilent ? AbortSignal.abort() : signal,
      })
    } finally {
      signal.removeEventListener('abort', onAbort)
    }
  }

  return async (workload, containers) => {
    const byImage = new Map(containers.map(container => [container.image ?? '', container]))
    byImage.delete('')
    const found = new Map<string, string | null>()
    const unknown = new Map([...byImage.keys()].map(image => [image, 'its registry does not answer']))
    const late = new AbortController()
    const all = Promise.all(
      [...byImage].map(([image, container]) =>
        digestOf(image, registryConfigs(workload, container), late.signal).then(
          digest => {
            found.set(image, digest)
            unknown.delete(image)
          },
          thrown => late.signal.aborted || unknown.set(image, messageOf(thrown)),
        ),
      ),
    )
    const { promise: over, resolve: end } = Promise.withResolvers<void>()
    const cancels = [clock.after(REGISTRY_MS_MAX, () => late.abort()), clock.after(ANSWER_MS_MAX, end)]
    await Promise.race([all, over])
    for (const cancel of cancels) cancel()
    return { found: new Map(found), unknown: new Map(unknown) }
  }
}
