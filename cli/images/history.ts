/** Manages the earlier builds of an image name: finds one that can be reused, and garbage-collects the oldest. */
import { hasCode } from '../../node/diagnostics/errors.ts'
import type { Client } from '../client/client.ts'
import { readJson } from '../client/http.ts'

/** Retains the current build plus ten, because a workload can be rolled back by ten versions. */
const RETAINED_MAX = 11
/** Image label that holds the digest in the image's tag. */
const LABEL = 'build.digest'
/** Image label that marks a digest that covers the project's base images. Builds by earlier Tutti versions lack it. */
const COVERS_BASES = 'build.covers-bases'

export const labelsFor = (digest: string): Readonly<Record<string, string>> => ({
  [LABEL]: digest,
  [COVERS_BASES]: 'true',
})

/**
 * Appends the digest as a tag (`shop-web:3f2a…`) or to an existing tag (`shop:2-3f2a…`). A registry port does not count
 * as a tag.
 */
export const withDigest = (name: string, digest: string): string =>
  /:[^/]*$/.test(name) ? `${name}-${digest}` : `${name}:${digest}`

type Inspected = {
  readonly Created: string
  readonly Config?: { readonly Labels?: Readonly<Record<string, string>> | null }
}

const inspect = async (client: Client, image: string): Promise<Inspected | null> => {
  try {
    return (await readJson(await client.engine('GET', `images/${image}/json`))) as Inspected
  } catch (thrown) {
    if (hasCode(thrown, 'E_NOT_FOUND')) return null
    throw thrown
  }
}

type BuildNames = {
  readonly image: string
  /** The name that earlier Tutti versions gave the same build. Their digest did not cover base images. */
  readonly withoutBases: string
  readonly baseImages: readonly string[]
}

/**
 * Returns the name of an existing image that makes the build unnecessary, or null. An image from an earlier Tutti
 * version is reused if all its bases also come from such a version and are not newer than the image.
 */
export const findBuild = async (
  client: Client,
  { image, withoutBases, baseImages }: BuildNames,
): Promise<string | null> => {
  if ((await inspect(client, image)) !== null) return image
  const earlier = baseImages.length === 0 ? null : await inspect(client, withoutBases)
  if (earlier === null) return null
  const images = [earlier, ...(await Promise.all(baseImages.map(base => inspect(client, base))))]
  const isAsOld = (each: Inspected | null): boolean =>
    each !== null &&
    each.Config?.Labels?.[COVERS_BASES] === undefined &&
    Date.parse(each.Created) <= Date.parse(earlier.Created)
  return images.every(isAsOld) ? withoutBases : null
}

type Listed = {
  readonly Created: number
  readonly RepoTags: readonly string[] | null
  readonly Labels: Readonly<Record<string, string>> | null
}

/**
 * Removes old builds, except those that a workload uses or can roll back to. A build may have one image per platform. A
 * user's tag that resembles a digest tag is retained, because its image lacks the digest label.
 */
export const pruneBuilds = async (client: Client, name: string): Promise<void> => {
  const all = (await readJson(await client.engine('GET', 'images/json'))) as readonly Listed[]
  const builds = new Map<string, { readonly createdAt: number; readonly tags: readonly string[] }>()
  for (const { Created, RepoTags, Labels } of all) {
    const { [LABEL]: digest } = Labels ?? {}
    if (digest === undefined) continue
    const own = withDigest(name, digest)
    const found = (RepoTags ?? []).filter(tag => tag === own || tag.startsWith(`${own}-`))
    const { createdAt = 0, tags = [] } = builds.get(own) ?? {}
    if (found.length > 0)
      builds.set(own, { createdAt: Math.max(createdAt, Created), tags: [...tags, ...found] })
  }
  const old = [...builds].sort(([, a], [, b]) => b.createdAt - a.createdAt).slice(RETAINED_MAX)
  if (old.length === 0) return
  const named = JSON.stringify((await client.workloads()).map(({ spec }) => spec.pod))
  for (const [, { tags }] of old.filter(([own]) => !named.includes(`"${own}"`)))
    for (const tag of tags)
      await client.engine('DELETE', `images/${tag}`, { query: { unneeded: 1 } }).then(
        response => response.resume(),
        () => undefined,
      )
}
