/** Decides which locally built images a node may evict, and in which order. This file is pure. */
import type { State } from '../../scheduler/index.ts'
import type { HeldBuild } from '../runtime/image-store.ts'
import { isCopyName } from '../runtime/images/name.ts'
import { type ImageUse, idsOfName, imageNamed, isMeantBy, listImageUses, namedImages } from './names.ts'

/**
 * How an image is used, which sets its eviction priority. `unused` means that no version of any workload references it.
 */
export type EvictionTier = 'unused' | Exclude<ImageUse['role'], 'current'>

/** The builds of a multi-platform image are assumed to finish within this time. */
const BUILD_MS_MAX = 24 * 3_600_000
/** A platform suffix after the build digest in a tag, such as `-linux-arm64`. */
const PLATFORM = /^(-[a-z0-9]+){2,3}$/

/** Returns the evictable builds of one tier, oldest first. */
export const findEvictable = (
  state: Pick<State, 'objects' | 'workloads'>,
  builds: readonly HeldBuild[],
  { tier, nowMs }: { readonly tier: EvictionTier; readonly nowMs: number },
): readonly HeldBuild[] => {
  const uses = listImageUses(state)
  const names = namedImages(state)

  /**
   * Whether a tag protects the build from eviction. Any tag other than the generated digest tag does: the newest build
   * has the plain tag, and users may add others. So does a platform tag while the other platforms are still being
   * built.
   */
  const isNamed = ({ id, tags, digest, createdAtMs }: HeldBuild): boolean => {
    const suffixOf = (name: string): string | null => {
      const at = digest === null ? -1 : name.lastIndexOf(digest)
      const suffix = name.slice(at + (digest?.length ?? 0))
      return at > name.lastIndexOf(':') && (suffix === '' || PLATFORM.test(suffix)) ? suffix : null
    }
    const given = names.filter(named => idsOfName(named).includes(id)).map(({ name }) => name)
    const awaitsOtherPlatforms = (name: string): boolean =>
      Boolean(suffixOf(name)) &&
      !given.some(each => suffixOf(each) === '') &&
      nowMs - createdAtMs < BUILD_MS_MAX
    // The engine's tag is stale if the cluster has moved that tag to another image. A build that has just finished has
    // no tags in the cluster yet.
    const isStale = (tag: string): boolean => given.length > 0 && imageNamed(state, tag) !== null
    const held = [...given, ...tags.filter(tag => !isCopyName(tag) && !isStale(tag))]
    return held.some(name => suffixOf(name) === null || awaitsOtherPlatforms(name))
  }

  const tierOf = ({ id, tags }: HeldBuild): ImageUse['role'] | 'unused' => {
    const roles = new Set(uses.filter(use => isMeantBy(use, { id, names: tags })).map(({ role }) => role))
    return (['current', 'rollback', 'older'] as const).find(role => roles.has(role)) ?? 'unused'
  }

  return builds
    .filter(build => tierOf(build) === tier && !isNamed(build))
    .sort((a, b) => a.createdAtMs - b.createdAtMs)
}
