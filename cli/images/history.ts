/** The earlier builds of a name: one of them may be reused, and the oldest are removed. */
import { hasCode } from '../../node/diagnostics/errors.ts'
import type { Client } from '../client/client.ts'
import { readJson } from '../client/http.ts'

/** Workloads can go back by ten versions. */
const KEPT_MAX = 11
/** Of the image: the digest in its name. */
const LABEL = 'build.digest'
/** The digest covers the base images of the same project. Builds of earlier versions lack this label. */
const COVERS_BASES = 'build.covers-bases'

export const labelsFor = (digest: string): Readonly<Record<string, string>> => ({
  [LABEL]: digest,
  [COVERS_BASES]: 'true',
})

/** `shop-web:3f2a…` and `shop:2-3f2a…`. A port of a registry is no tag. */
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

type Wanted = {
  readonly image: string
  /** The name that earlier versions gave to the same build. */
  readonly withoutBases: string
  readonly baseImages: readonly string[]
}

/** The name of an image that need not be built again. That of an earlier version will do if that version also built all its bases before it. */
export const findBuild = async (
  client: Client,
  { image, withoutBases, baseImages }: Wanted,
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
 * Removes earlier builds, but none that a workload names or can roll back to. Each may have an image for several kinds of processors. A tag of the user's that looks
 * like ours stays, because its image lacks the label.
 */
export const forgetOld = async (client: Client, name: string): Promise<void> => {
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
  const old = [...builds].sort(([, a], [, b]) => b.createdAt - a.createdAt).slice(KEPT_MAX)
  if (old.length === 0) return
  const named = JSON.stringify((await client.workloads()).map(({ spec }) => spec.pod))
  for (const [, { tags }] of old.filter(([own]) => !named.includes(`"${own}"`)))
    for (const tag of tags)
      await client.engine('DELETE', `images/${tag}`, { query: { unneeded: 1 } }).then(
        answer => answer.resume(),
        () => undefined,
      )
}
