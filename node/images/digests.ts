/**
 * Resolves image tags to digests on the node that handles an API write. The digest is committed with the workload, so
 * that every node runs the same image. A write waits only briefly for the result.
 */
import type { ContainerSpec } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { DigestOptions } from '../runtime/image-store.ts'
import { registryOf } from '../runtime/images/name.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { FindDigests } from './names.ts'

/** The deadline for the registries, shared by all images of one write. */
const REGISTRY_MS_MAX = 2_500
const TOTAL_MS_MAX = 3_000
/** A circuit breaker: a registry that timed out is skipped for this long, so that it delays no other write. */
const SKIP_MS = 60_000

export type DigestDeps = {
  readonly images: Pick<NonNullable<Runtime['images']>, 'digestOf'>
  registryConfigs(workload: string, container: ContainerSpec): Promise<DigestOptions['registryConfigs']>
  readonly clock: Clock
}

export const createFindDigests = ({ images, registryConfigs, clock }: DigestDeps): FindDigests => {
  /** When each skipped registry may be queried again. */
  const skipUntilMs = new Map<string, number>()

  /** `signal` aborts at the registry deadline. The engine's local image is used then. */
  const digestOf = async (
    image: string,
    configs: Promise<DigestOptions['registryConfigs']>,
    signal: AbortSignal,
  ): Promise<string | null> => {
    const registry = registryOf(image)
    const isSkipped = clock.monotonicMs() < (skipUntilMs.get(registry) ?? 0)
    const onAbort = () => skipUntilMs.set(registry, clock.monotonicMs() + SKIP_MS)
    signal.addEventListener('abort', onAbort)
    try {
      return await images.digestOf(image, {
        registryConfigs: await configs,
        signal: isSkipped ? AbortSignal.abort() : signal,
      })
    } finally {
      signal.removeEventListener('abort', onAbort)
    }
  }

  return async (workload, containers) => {
    const byImage = new Map(containers.map(container => [container.image ?? '', container]))
    byImage.delete('')
    const found = new Map<string, string | null>()
    const unknown = new Map([...byImage.keys()].map(image => [image, 'its registry does not respond']))
    const timeout = new AbortController()
    const all = Promise.all(
      [...byImage].map(([image, container]) =>
        digestOf(image, registryConfigs(workload, container), timeout.signal).then(
          digest => {
            found.set(image, digest)
            unknown.delete(image)
          },
          thrown => timeout.signal.aborted || unknown.set(image, messageOf(thrown)),
        ),
      ),
    )
    const { promise: over, resolve: end } = Promise.withResolvers<void>()
    const cancels = [clock.after(REGISTRY_MS_MAX, () => timeout.abort()), clock.after(TOTAL_MS_MAX, end)]
    await Promise.race([all, over])
    for (const cancel of cancels) cancel()
    return { found: new Map(found), unknown: new Map(unknown) }
  }
}
