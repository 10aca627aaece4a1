/** A minimal registry client (OCI Distribution Specification), for operations that engines have no API for. */
import { hash } from 'node:crypto'
import { isLoopback } from '../../../scheduler/index.ts'
import { type AddressGuard, guardBySpelling, guardedFetch, isSuccess, readText } from '../guarded-get.ts'
import type { RegistryAuth } from './credentials.ts'
import { repositoryOf, tagOf } from './name.ts'

/** Multi-platform indexes come first, so that one digest serves all platforms. */
const MANIFEST_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ')

/** Resolves a tag to its digest, which Podman's API cannot do. Throws an error with the registry's reason. */
export const digestFromRegistry = async (
  image: string,
  auth: RegistryAuth | null,
  signal: AbortSignal,
): Promise<string> => {
  const response = await callRegistry(
    image,
    { method: 'HEAD', headers: { accept: MANIFEST_TYPES } },
    { auth, signal },
  )
  const digest = response.headers.get('docker-content-digest')
  if (response.ok && digest !== null) return digest
  if (response.status === 404) throw new Error('manifest unknown')
  throw new Error(`the registry responded with status ${response.status}`)
}

type Platform = { readonly os: string; readonly architecture: string; readonly variant?: string }

/** A single-platform image, and the name under which it was pushed. */
export type PushedImage = { readonly name: string; readonly platform: Platform }

type Descriptor = {
  readonly mediaType: string
  readonly digest: string
  readonly size: number
  readonly platform?: Platform
}
type Access = { readonly auth: RegistryAuth | null; readonly signal: AbortSignal }

const DOCKER_LIST = 'application/vnd.docker.distribution.manifest.list.v2+json'
const OCI_INDEX = 'application/vnd.oci.image.index.v1+json'

/**
 * Pushes a manifest list under the name `image`, from which each engine picks its own platform. All images must be in
 * the same repository.
 */
export const putList = async (
  image: string,
  images: readonly PushedImage[],
  access: Access,
): Promise<void> => {
  const manifests: Descriptor[] = []
  for (const each of images) manifests.push(await fetchDescriptor(each, access))
  const mediaType = manifests.every(each => each.mediaType.includes('.docker.')) ? DOCKER_LIST : OCI_INDEX
  const body = JSON.stringify({ schemaVersion: 2, mediaType, manifests })
  const response = await callRegistry(
    image,
    { method: 'PUT', headers: { 'content-type': mediaType }, body },
    access,
  )
  if (!response.ok) throw new Error(`the registry responded with status ${response.status}`)
}

/**
 * Fetches the descriptor from the registry, the only reliable source. Docker's two image stores report a push
 * differently, and containerd's may push an OCI manifest or index.
 */
const fetchDescriptor = async ({ name, platform }: PushedImage, access: Access): Promise<Descriptor> => {
  const response = await callRegistry(name, { method: 'GET', headers: { accept: MANIFEST_TYPES } }, access)
  if (!response.ok) throw new Error(`the registry responded with status ${response.status} for ${name}`)
  const bytes = Buffer.from(await response.arrayBuffer())
  const { mediaType = response.headers.get('content-type') ?? '', manifests } = JSON.parse(
    bytes.toString(),
  ) as {
    readonly mediaType?: string
    readonly manifests?: readonly Descriptor[]
  }
  if (manifests === undefined)
    return { mediaType, digest: `sha256:${hash('sha256', bytes)}`, size: bytes.length, platform }
  const own = manifests.find(each => each.platform?.architecture === platform.architecture)
  if (own === undefined) throw new Error(`${name} has no image for ${platform.architecture}`)
  return { ...own, platform }
}

type ManifestRequest = {
  readonly method: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string
}

/** Sends a request for the image's manifest, and authenticates if the registry demands it. */
const callRegistry = async (
  image: string,
  request: ManifestRequest,
  { auth, signal }: Access,
): Promise<Response> => {
  const repository = repositoryOf(image)
  const host = repository.slice(0, repository.indexOf('/'))
  const path = repository.slice(host.length + 1)
  // Engines also use plain HTTP for a registry on loopback.
  const origin = `${isLoopback(host.replace(/:\d+$/, '')) ? 'http' : 'https'}://${host === 'docker.io' ? 'registry-1.docker.io' : host}`
  const send = (authorization: string | null): Promise<Response> =>
    fetch(`${origin}/v2/${path}/manifests/${tagOf(image)}`, {
      ...request,
      headers: { ...request.headers, ...(authorization === null ? {} : { authorization }) },
      signal,
    })
  const first = await send(null)
  const challenge = first.status === 401 ? first.headers.get('www-authenticate') : null
  return challenge === null
    ? first
    : send(await authorizationFor(challenge, auth, { guard: guardBySpelling(new URL(origin)), signal }))
}

const TOKEN_BYTES_MAX = 1024 * 1024

/**
 * The registry chooses the token URL and receives its response. So an SSRF guard stops a remote registry from pointing
 * it at this machine.
 */
const authorizationFor = async (
  challenge: string,
  auth: RegistryAuth | null,
  options: { readonly guard: AddressGuard; readonly signal: AbortSignal },
): Promise<string | null> => {
  const { username, password } = auth ?? {}
  const basic =
    username === undefined ? null : `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`
  if (!/^bearer /i.test(challenge)) return basic
  const parameters = Object.fromEntries(
    [...challenge.matchAll(/\b(\w+)="([^"]*)"/g)].map(([, key, value]) => [key, value]),
  ) as Readonly<Record<string, string>>
  const { realm = '', service = '', scope = '' } = parameters
  const url = new URL(realm)
  url.searchParams.set('service', service)
  url.searchParams.set('scope', scope)
  const response = await guardedFetch(url, {
    ...options,
    headers: basic === null ? {} : { authorization: basic },
  })
  const text = await readText(response, TOKEN_BYTES_MAX)
  if (!isSuccess(response) || text === null)
    throw new Error(`the registry gives no token: status ${response.statusCode}`)
  const { token, access_token } = JSON.parse(text) as { token?: string; access_token?: string }
  return `Bearer ${token ?? access_token}`
}
