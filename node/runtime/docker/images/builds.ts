/** Manages what builds leave in an engine: built images, copies of them from other nodes, and BuildKit's cache. */
import { request } from '../../engine/calls.ts'
import { type Engine, EngineRefusal } from '../../engine/client.ts'
import type { HeldBuild } from '../../image-store.ts'
import { clusterIdOf, copyNameOf, isCopyName } from '../../images/name.ts'
import { listImages, removeImage } from './calls.ts'

/** The CLI sets this label on each build. Its value is the digest that is also part of the image name. */
const DIGEST_LABEL = 'build.digest'
/** Removing gigabytes of small files takes a while. */
const PRUNE_DEADLINE_MS = 600_000

export const listBuilds = async (engine: Engine): Promise<readonly HeldBuild[]> =>
  (await listImages(engine)).flatMap(({ Id = '', RepoTags, Labels, Created = 0 }) => {
    const tags = (RepoTags ?? []).filter(tag => tag !== '<none>:<none>')
    const digest = Labels?.[DIGEST_LABEL] ?? null
    if (tags.length === 0 || (digest === null && !tags.some(isCopyName))) return []
    return [{ id: clusterIdOf(Id, tags), tags, digest, createdAtMs: Number(Created) * 1_000 }]
  })

/**
 * Removes all tags, and the engine deletes the image with the last one. Returns false if a container uses the image.
 */
export const removeBuild = async (engine: Engine, { id, tags }: HeldBuild): Promise<boolean> => {
  // The copy tag is removed last, because the node finds the image by it.
  for (const tag of tags.toSorted((a, b) => Number(a === copyNameOf(id)) - Number(b === copyNameOf(id))))
    if (!(await removeImage(engine, tag))) return false
  return true
}

/** Skips layers that an image shares, because removing them frees nothing. Returns the freed bytes. */
export const pruneBuildCache = async (engine: Engine, unusedForMs: number): Promise<number> => {
  const options = unusedForMs === 0 ? {} : { filters: JSON.stringify({ until: [`${unusedForMs}ms`] }) }
  try {
    const response = await engine.call(
      { what: 'prune the build cache', withinMs: PRUNE_DEADLINE_MS },
      abortSignal =>
        request<{ readonly SpaceReclaimed?: number }>(engine, {
          path: '/build/prune?',
          method: 'POST',
          options,
          abortSignal,
        }),
    )
    return response.SpaceReclaimed ?? 0
  } catch (thrown) {
    // Podman has no such cache.
    if (thrown instanceof EngineRefusal) return 0
    throw thrown
  }
}

/** Tags an image as a copy. `localId` is this engine's ID for the image that the cluster knows as `id`. */
export const tagCopy = async (engine: Engine, localId: string, id: string): Promise<void> => {
  const [repo = '', tag = ''] = copyNameOf(id).split(':')
  await engine.call('tag an image', abortSignal =>
    engine.docker.getImage(localId).tag({ repo, tag, abortSignal }),
  )
}
