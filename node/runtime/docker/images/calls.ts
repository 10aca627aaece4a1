/** Single engine API calls for images. */
import { engineVersion, inspectImage, isPodman, request } from '../../engine/calls.ts'
import { type Engine, isStatus, onStatus } from '../../engine/client.ts'
import type { RegistryAuth } from '../../images/credentials.ts'
import { isShort } from '../../images/name.ts'
import { digestFromRegistry } from '../../images/registry.ts'

/** Deleting a large image takes a while. */
const REMOVE_DEADLINE_MS = 120_000

export type LocalImage = {
  readonly Id?: string
  readonly Size?: number
  /** In a listing, seconds since the epoch. */
  readonly Created?: number | string
  /** Set only in a listing. */
  readonly Labels?: Readonly<Record<string, string>> | null
  readonly Os?: string
  readonly Architecture?: string
  readonly RepoTags?: readonly string[] | null | undefined
  readonly RepoDigests?: readonly string[] | null | undefined
}

/** `reference` is a name, with or without a digest, or an ID. Returns null if the image is missing. */
export const findImage = (engine: Engine, reference: string): Promise<LocalImage | null> =>
  inspectImage(engine, reference, 'find an image').catch(onStatus([404], null))

/** The platform in OCI notation, such as `linux/amd64`. */
export const platformOf = ({ Os = '', Architecture = '' }: LocalImage): string => `${Os}/${Architecture}`

export const enginePlatform = async (engine: Engine): Promise<string> => {
  const { Os, Arch } = await engineVersion(engine)
  return platformOf({ Os, Architecture: Arch })
}

export const listImages = (engine: Engine): Promise<readonly LocalImage[]> =>
  engine.call('list images', abortSignal => engine.docker.listImages({ abortSignal }))

/** `id` may also be a tag. Returns false if a container uses the image, or if an ID has several tags. */
export const removeImage = async (engine: Engine, id: string): Promise<boolean> => {
  try {
    await engine.call({ what: 'remove an image', withinMs: REMOVE_DEADLINE_MS }, abortSignal =>
      engine.docker.getImage(id).remove({ force: false, abortSignal }),
    )
    return true
  } catch (thrown) {
    if (isStatus(thrown, 404)) return true
    if (isStatus(thrown, 409, 500)) return false
    throw thrown
  }
}

/** Resolves an image name to its current digest in the registry. */
export const fetchDigest = async (
  engine: Engine,
  image: string,
  auth: RegistryAuth | null,
  signal: AbortSignal,
): Promise<string | null> => {
  signal.throwIfAborted()
  if (!(await isPodman(engine))) return resolveByEngine(engine, image, auth, signal)
  if (isShort(image)) throw new Error('Podman may resolve its short name in several registries')
  return digestFromRegistry(image, auth, signal)
}

/** Uses a raw request, because dockerode's method for this cannot be aborted. */
const resolveByEngine = (
  engine: Engine,
  image: string,
  auth: RegistryAuth | null,
  signal: AbortSignal,
): Promise<string | null> =>
  engine.call('resolve an image digest', async deadline => {
    const response = await request<{ readonly Descriptor?: { readonly digest?: string } }>(engine, {
      path: `/distribution/${image}/json`,
      abortSignal: AbortSignal.any([deadline, signal]),
      ...(auth === null ? {} : { authconfig: auth }),
    })
    return response.Descriptor?.digest ?? null
  })
