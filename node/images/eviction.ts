/** Decides which builds a node may evict, and in which order. Pure. */
import type { State } from '../../scheduler/index.ts'
import type { HeldBuild } from '../runtime/image-store.ts'
import { isCopyName } from '../runtime/images/name.ts'
import { type ImageUse, idsOfName, imageNamed, isMeantBy, listImageUses, namedImages } from './names.ts'

/** `unused`: no version of a workload names the build. */
export type EvictionTier = 'unused' | Exclude<ImageUse['role'], 'current'>

/** The builds for all platforms of an image are done within this time. */
const BUILD_MS_MAX = 24 * 3_600_000
/** `-linux-arm64` behind the digest. */
const PLATFORM = /^(-[a-z0-9]+){2,3}$/

/** The builds of one tier, the oldest first. */
export const findEvictable = (
  state: Pick<State, 'objects' | 'workloads'>,
  builds: readonly HeldBuild[],
  { tier, nowMs }: { readonly tier: EvictionTier; readonly nowMs: number },
): readonly HeldBuild[] => {
  const uses = listImageUses(state)
  const names = namedImages(state)

  /** The newest build of a name has that plain name, and people may have given it others. */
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
    // The engine's tag is stale if the cluster has moved the name on. A build that has just ended has no names in the cluster yet.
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
