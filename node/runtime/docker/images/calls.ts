/** Single questions to an engine about its images. */
import { engineVersion, inspectImage, isPodman, request } from '../../engine/calls.ts'
import { type Engine, isStatus, onStatus } from '../../engine/client.ts'
import type { RegistryAuth } from '../../images/credentials.ts'
import { isShort } from '../../images/name.ts'
import { digestFromRegistry } from '../../images/registry.ts'

/** Files of large images take a while to go. */
const REMOVE_DEADLINE_MS = 120_000

export type PresentImage = {
  readonly Id?: string
  readonly Size?: number
  /** In a list: seconds since the epoch. */
  readonly Created?: number | string
  /** Only in a list. */
  readonly Labels?: Readonly<Record<string, string>> | null
  readonly Os?: string
  readonly Architecture?: string
  readonly RepoTags?: readonly string[] | null | undefined
  readonly RepoDigests?: readonly string[] | null | undefined
}

/** `reference`: a name, with or without a digest, or an id. */
export const findImage = (engine: Engine, reference: string): Promise<PresentImage | null> =>
  inspectImage(engine, reference, 'look for an image').catch(onStatus([404], null))

/** `linux/amd64`, as images name it. */
export const platformOf = ({ Os = '', Architecture = '' }: PresentImage): string => `${Os}/${Architecture}`

export const enginePlatform = async (engine: Engine): Promise<string> => {
  const { Os, Arch } = await engineVersion(engine)
  return platformOf({ Os, Architecture: Arch })
}

export const listImages = (engine: Engine): Promise<readonly PresentImage[]> =>
  engine.call('list images', abortSignal => engine.docker.listImages({ abortSignal }))

/** `id`: or a tag. False when a container uses the image, or an ID has several tags. */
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

/** The digest of a name in its registry now. */
export const askRegistry = async (
  engine: Engine,
  image: string,
  auth: RegistryAuth | null,
  signal: AbortSignal,
): Promise<string | null> => {
  signal.throwIfAborted()
  if (!(await isPodman(engine))) return askEngine(engine, image, auth, signal)
  if (isShort(image)) throw new Error('Podman may find its short name in several registries')
  return digestFromRegistry(image, auth, signal)
}

/** The library has a call for this, but one that cannot be aborted. */
const askEngine = (
  engine: Engine,
  image: string,
  auth: RegistryAuth | null,
  signal: AbortSignal,
): Promise<string | null> =>
  engine.call('ask a registry for a digest', async deadline => {
    const answer = await request<{ readonly Descriptor?: { readonly digest?: string } }>(engine, {
      path: `/distribution/${image}/json`,
      abortSignal: AbortSignal.any([deadline, signal]),
      ...(auth === null ? {} : { authconfig: auth }),
    })
    return answer.Descriptor?.digest ?? null
  })
