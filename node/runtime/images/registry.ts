/** What engines have no call for, asked of a registry itself by the OCI Distribution Specification. */
import { hash } from 'node:crypto'
import { isLoopback } from '../../../scheduler/index.ts'
import { type AddressGuard, guardBySpelling, guardedFetch, isSuccess, readText } from '../guarded-get.ts'
import type { RegistryAuth } from './credentials.ts'
import { repositoryOf, tagOf } from './name.ts'

/** An index of several platforms comes first, so that one digest serves all of them. */
const MANIFEST_TYPES = [
  'application/vnd.oci.image.index.v1+json',
  'application/vnd.docker.distribution.manifest.list.v2+json',
  'application/vnd.oci.image.manifest.v1+json',
  'application/vnd.docker.distribution.manifest.v2+json',
].join(', ')

/** Podman cannot say it. Throws an error with the registry's reason. */
export const digestFromRegistry = async (
  image: string,
  auth: RegistryAuth | null,
  signal: AbortSignal,
): Promise<string> => {
  const answer = await askFor(
    image,
    { method: 'HEAD', headers: { accept: MANIFEST_TYPES } },
    { auth, signal },
  )
  const digest = answer.headers.get('docker-content-digest')
  if (answer.ok && digest !== null) return digest
  if (answer.status === 404) throw new Error('manifest unknown')
  throw new Error(`the registry answers with status ${answer.status}`)
}

type Platform = { readonly os: string; readonly architecture: string; readonly variant?: string }

/** An image for one kind of processor, by the name under which it was pushed. */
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

/** The name means all of them from now on: each engine takes the one for its processor. They must be in the same repository. */
export const putList = async (
  image: string,
  images: readonly PushedImage[],
  access: Access,
): Promise<void> => {
  const manifests: Descriptor[] = []
  for (const each of images) manifests.push(await fetchDescriptor(each, access))
  const mediaType = manifests.every(each => each.mediaType.includes('.docker.')) ? DOCKER_LIST : OCI_INDEX
  const body = JSON.stringify({ schemaVersion: 2, mediaType, manifests })
  const answer = await askFor(image, { method: 'PUT', headers: { 'content-type': mediaType }, body }, access)
  if (!answer.ok) throw new Error(`the registry answers with status ${answer.status}`)
}

/** Only the registry knows it for certain. Docker's two image stores report a push differently, and containerd's may push an OCI manifest or index. */
const fetchDescriptor = async ({ name, platform }: PushedImage, access: Access): Promise<Descriptor> => {
  const answer = await askFor(name, { method: 'GET', headers: { accept: MANIFEST_TYPES } }, access)
  if (!answer.ok) throw new Error(`the registry answers with status ${answer.status} for ${name}`)
  const bytes = Buffer.from(await answer.arrayBuffer())
  const { mediaType = answer.headers.get('content-type') ?? '', manifests } = JSON.parse(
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

type Question = {
  readonly method: string
  readonly headers: Readonly<Record<string, string>>
  readonly body?: string
}

/** About the manifest of the name. */
const askFor = async (image: string, question: Question, { auth, signal }: Access): Promise<Response> => {
  const repository = repositoryOf(image)
  const host = repository.slice(0, repository.indexOf('/'))
  const path = repository.slice(host.length + 1)
  // Engines take plain HTTP from their own machine too.
  const origin = `${isLoopback(host.replace(/:\d+$/, '')) ? 'http' : 'https'}://${host === 'docker.io' ? 'registry-1.docker.io' : host}`
  const ask = (authorization: string | null): Promise<Response> =>
    fetch(`${origin}/v2/${path}/manifests/${tagOf(image)}`, {
      ...question,
      headers: { ...question.headers, ...(authorization === null ? {} : { authorization }) },
      signal,
    })
  const first = await ask(null)
  const challenge = first.status === 401 ? first.headers.get('www-authenticate') : null
  return challenge === null
    ? first
    : ask(await authorizationFor(challenge, auth, { guard: guardBySpelling(new URL(origin)), signal }))
}

const TOKEN_BYTES_MAX = 1024 * 1024

/** The registry chooses the URL of the token, and gets what it answers. So a remote registry cannot name this machine. */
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
  const answer = await guardedFetch(url, {
    ...options,
    headers: basic === null ? {} : { authorization: basic },
  })
  const text = await readText(answer, TOKEN_BYTES_MAX)
  if (!isSuccess(answer) || text === null)
    throw new Error(`the registry gives no token: status ${answer.statusCode}`)
  const { token, access_token } = JSON.parse(text) as { token?: string; access_token?: string }
  return `Bearer ${token ?? access_token}`
}
