/** Parses image names into registry, repository, tag and digest. Pure. */

const DOCKER_HUB = 'https://index.docker.io/v1/'
const HUB_HOSTS: ReadonlySet<string> = new Set(['docker.io', 'index.docker.io'])

/** The registry host in an image name, or null if it has none. */
const hostIn = (image: string): string | null => {
  const slash = image.indexOf('/')
  const first = image.slice(0, Math.max(0, slash))
  return /[.:]/.test(first) || first === 'localhost' || first !== first.toLowerCase() ? first : null
}

/**
 * Returns `ghcr.io` for `ghcr.io/web:1`. A name without a registry belongs to Docker Hub, whose credentials have a
 * special key.
 */
export const registryOf = (image: string): string => {
  const host = hostIn(image)
  return host === null || HUB_HOSTS.has(host) ? DOCKER_HUB : host
}

/** Whether a key in Docker's `config.json` has the registry's host. Docker Hub has several spellings. */
export const isKeyOf = (key: string, registry: string): boolean => {
  const host = key.replace(/^https?:\/\//, '').replace(/\/.*/s, '')
  return registry === DOCKER_HUB ? HUB_HOSTS.has(host) : host === registry
}

const withoutDigest = (image: string): string => image.replace(/@.*/s, '')

/** The canonical repository, such as `docker.io/library/nginx` for `nginx:1`. Engines spell it in different ways. */
export const repositoryOf = (image: string): string => {
  const name = withoutDigest(image).replace(/:[^:/]*$/, '')
  const host = hostIn(name)
  const path = host === null ? name : name.slice(host.length + 1)
  if (host !== null && !HUB_HOSTS.has(host)) return `${host}/${path}`
  return `docker.io/${path.includes('/') ? path : `library/${path}`}`
}

/** Returns `1` for `nginx:1`. Defaults to `latest`. */
export const tagOf = (image: string): string => /:([^:/]+)$/.exec(withoutDigest(image))?.[1] ?? 'latest'

/** Whether both name one image, as `nginx` and `docker.io/library/nginx:latest` do. */
export const isSameImage = (one: string, other: string): boolean =>
  repositoryOf(one) === repositoryOf(other) &&
  tagOf(one) === tagOf(other) &&
  digestIn(one) === digestIn(other)

/** Whether the name has no registry host, like `nginx`. Podman may search several registries for such a name. */
export const isShort = (image: string): boolean => hostIn(image) === null

/** The digest in a name, if it has one. */
export const digestIn = (image: string): string | null => {
  const at = image.indexOf('@')
  return at === -1 ? null : image.slice(at + 1)
}

/** Appends the digest: `nginx:1@sha256:…`. Engines resolve by the digest, and the tag is only for display. */
export const exactName = (image: string, digest: string | undefined): string =>
  digest === undefined || digestIn(image) !== null ? image : `${image}@${digest}`

const pathOf = (repository: string): string => repository.replace(/^[^/]*\/(library\/)?/, '')

/**
 * Whether a local image was pulled from the repository that `image` names. Podman may resolve a short name in any
 * registry.
 */
export const isFromRegistry = (image: string, repoDigests: readonly string[]): boolean => {
  const repository = repositoryOf(image)
  return repoDigests
    .map(repositoryOf)
    .some(other => other === repository || (isShort(image) && pathOf(other) === pathOf(repository)))
}

/**
 * Picks the entry of a local image's `RepoDigests` that belongs to the repository of `image`, and returns its digest.
 */
export const digestFor = (image: string, repoDigests: readonly string[]): string | null => {
  const repository = repositoryOf(image)
  const found = repoDigests.find(each => repositoryOf(each) === repository)
  return found === undefined ? null : digestIn(found)
}

/**
 * The registry host in the names of images that are built in the cluster. No real registry can have it, because ICANN
 * reserves `.internal`.
 */
const CLUSTER_HOST = 'tutti.internal'
/**
 * A valid repository path component (distribution/reference), limited to the characters that a namespace can contain.
 */
const PATH_COMPONENT = /^[a-z0-9]+((__?|-+)[a-z0-9]+)*$/

export const isClusterName = (image: string): boolean => hostIn(image) === CLUSTER_HOST

/**
 * Returns a prefix such as `tutti.internal/shop/`. A namespace that is not a valid path component is hex-encoded after
 * `x.`, which cannot collide because namespaces contain no dot.
 */
export const namespacePrefixOf = (namespace: string): string =>
  `${CLUSTER_HOST}/${PATH_COMPONENT.test(namespace) ? namespace : `x.${Buffer.from(namespace).toString('hex')}`}/`

export const isOfNamespace = (image: string, namespace: string): boolean =>
  image.startsWith(namespacePrefixOf(namespace))

export const isOfOtherNamespace = (image: string, namespace: string): boolean =>
  isClusterName(image) && !isOfNamespace(image, namespace)

const COPY_REPOSITORY = `${CLUSTER_HOST}/copy`

/**
 * The tag of an image that was copied from another node. It contains the ID by which the cluster knows the image, and
 * protects the copy from `docker image prune`. It also translates between Docker's two image stores: the classic store
 * uses the config's digest as the ID, and containerd's uses the manifest's digest.
 */
export const copyNameOf = (id: string): string => `${COPY_REPOSITORY}:${id.replace('sha256:', '')}`

/** Accepts a name with either a tag or a digest. */
export const isCopyName = (name: string): boolean => repositoryOf(name) === COPY_REPOSITORY

/** The ID by which the cluster knows an image, given the engine's own ID and tags for it. */
export const clusterIdOf = (localId: string, tags: readonly string[]): string => {
  const ids = tags.filter(isCopyName).map(tag => `sha256:${tagOf(tag)}`)
  return ids.includes(localId) ? localId : (ids[0] ?? localId)
}
