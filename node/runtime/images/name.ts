/** Names of images: their registry, repository, tag and digest. Pure. */

const DOCKER_HUB = 'https://index.docker.io/v1/'
const HUB_HOSTS: ReadonlySet<string> = new Set(['docker.io', 'index.docker.io'])

/** The host in a name, if it has one. */
const hostIn = (image: string): string | null => {
  const slash = image.indexOf('/')
  const first = image.slice(0, Math.max(0, slash))
  return /[.:]/.test(first) || first === 'localhost' || first !== first.toLowerCase() ? first : null
}

/** `ghcr.io` of `ghcr.io/web:1`; what names no registry is of Docker Hub, whose credentials have a key of their own. */
export const registryOf = (image: string): string => {
  const host = hostIn(image)
  return host === null || HUB_HOSTS.has(host) ? DOCKER_HUB : host
}

/** Whether a key in Docker's `config.json` has the host of a registry. People write that of Docker Hub in several ways. */
export const isKeyOf = (key: string, registry: string): boolean => {
  const host = key.replace(/^https?:\/\//, '').replace(/\/.*/s, '')
  return registry === DOCKER_HUB ? HUB_HOSTS.has(host) : host === registry
}

const withoutDigest = (image: string): string => image.replace(/@.*/s, '')

/** `docker.io/library/nginx` of `nginx:1`, as engines write it in different ways. */
export const repositoryOf = (image: string): string => {
  const name = withoutDigest(image).replace(/:[^:/]*$/, '')
  const host = hostIn(name)
  const path = host === null ? name : name.slice(host.length + 1)
  if (host !== null && !HUB_HOSTS.has(host)) return `${host}/${path}`
  return `docker.io/${path.includes('/') ? path : `library/${path}`}`
}

/** `1` of `nginx:1`. */
export const tagOf = (image: string): string => /:([^:/]+)$/.exec(withoutDigest(image))?.[1] ?? 'latest'

/** Whether both name one image, as `nginx` and `docker.io/library/nginx:latest` do. */
export const isSameImage = (one: string, other: string): boolean =>
  repositoryOf(one) === repositoryOf(other) &&
  tagOf(one) === tagOf(other) &&
  digestIn(one) === digestIn(other)

/** `nginx` has no host in it. Podman may look for it in several registries. */
export const isShort = (image: string): boolean => hostIn(image) === null

/** The digest in a name, if it has one. */
export const digestIn = (image: string): string | null => {
  const at = image.indexOf('@')
  return at === -1 ? null : image.slice(at + 1)
}

/** `nginx:1@sha256:…`: engines go by the digest, and show the tag to people. */
export const exactName = (image: string, digest: string | undefined): string =>
  digest === undefined || digestIn(image) !== null ? image : `${image}@${digest}`

const pathOf = (repository: string): string => repository.replace(/^[^/]*\/(library\/)?/, '')

/** Whether an engine's image came from the registry of the name. Podman may find a short name in any registry. */
export const isFromRegistry = (image: string, repoDigests: readonly string[]): boolean => {
  const repository = repositoryOf(image)
  return repoDigests
    .map(repositoryOf)
    .some(other => other === repository || (isShort(image) && pathOf(other) === pathOf(repository)))
}

/** The digest among those of an engine's image that belongs to the repository of the name. */
export const digestFor = (image: string, repoDigests: readonly string[]): string | null => {
  const repository = repositoryOf(image)
  const found = repoDigests.find(each => repositoryOf(each) === repository)
  return found === undefined ? null : digestIn(found)
}

/** The host in the names that the cluster gives to images. No registry has them: ICANN keeps `.internal` out of the public DNS. */
const CLUSTER_HOST = 'tutti.internal'
/** What a component of a repository path may be (distribution/reference), of the characters that a namespace has. */
const PATH_COMPONENT = /^[a-z0-9]+((__?|-+)[a-z0-9]+)*$/

export const isClusterName = (image: string): boolean => hostIn(image) === CLUSTER_HOST

/** `tutti.internal/shop/`. A namespace that is no valid component is encoded behind a dot, which no namespace has. */
export const namespacePrefixOf = (namespace: string): string =>
  `${CLUSTER_HOST}/${PATH_COMPONENT.test(namespace) ? namespace : `x.${Buffer.from(namespace).toString('hex')}`}/`

export const isOfNamespace = (image: string, namespace: string): boolean =>
  image.startsWith(namespacePrefixOf(namespace))

export const isOfOtherNamespace = (image: string, namespace: string): boolean =>
  isClusterName(image) && !isOfNamespace(image, namespace)

const COPY_REPOSITORY = `${CLUSTER_HOST}/copy`

/**
 * The tag of a copy from another node, with the ID by which the cluster knows the image. It protects the copy from `docker image prune`. It also
 * translates between Docker's two image stores: the classic one takes the digest of an image's config as its ID, and containerd's that of the
 * manifest.
 */
export const copyNameOf = (id: string): string => `${COPY_REPOSITORY}:${id.replace('sha256:', '')}`

/** Of a tag, or of a name with a digest. */
export const isCopyName = (name: string): boolean => repositoryOf(name) === COPY_REPOSITORY

/** `localId` and `tags`: what an engine shows of an image. */
export const clusterIdOf = (localId: string, tags: readonly string[]): string => {
  const ids = tags.filter(isCopyName).map(tag => `sha256:${tagOf(tag)}`)
  return ids.includes(localId) ? localId : (ids[0] ?? localId)
}
