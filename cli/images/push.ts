/** Pushes built images to their registry, with the credentials that `docker login` has stored on this machine. */
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import { findAuth } from '../../node/runtime/images/credentials.ts'
import { type PushedImage, putList } from '../../node/runtime/images/registry.ts'
import { readLines } from '../client/http.ts'
import type { CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { variantName } from './platforms.ts'

type Session = Pick<CommandContext, 'client' | 'terminal'>

/** Matches the tag of an image name. A colon before the last slash belongs to a registry port. */
const TAG = /:([^:/]+)$/
const LIST_DEADLINE_MS = 30_000

/** Throws E_INVALID with the registry's error. */
export const pushImage = async (name: string, { client, terminal }: Session): Promise<void> => {
  terminal.note(`pushing ${escapeLine(name)}\n`)
  const { auth, lookupError } = await findAuth(name)
  const response = await client.engine('POST', `images/${name.replace(TAG, '')}/push`, {
    query: { tag: tagOf(name) },
    headers: { 'x-registry-auth': encodeAuth(auth ?? {}) },
  })
  for await (const line of readLines(response)) {
    const { error } = line as { readonly error?: string }
    if (error !== undefined) throw pushError(name, [error, ...(lookupError === null ? [] : [lookupError])])
  }
}

/** Pushes each platform's variant of `image`, and then a manifest list of all variants under each of `names`. */
export const pushVariants = async (
  image: string,
  { names, platforms }: { readonly names: readonly string[]; readonly platforms: readonly string[] },
  session: Session,
): Promise<void> => {
  for (const name of names) {
    const images: PushedImage[] = []
    for (const platform of platforms) {
      const [own, variant] = [variantName(image, platform), variantName(name, platform)]
      if (variant !== own) await tag(own, variant, session)
      const [os = '', architecture = '', version] = platform.split('/')
      const parts = { os, architecture, ...(version === undefined ? {} : { variant: version }) }
      await pushImage(variant, session)
      images.push({ name: variant, platform: parts })
      if (variant !== own) (await session.client.engine('DELETE', `images/${variant}`)).resume()
    }
    session.terminal.note(`pushing ${escapeLine(name)} for ${platforms.join(' and ')}\n`)
    const { auth } = await findAuth(name)
    const options = { auth, signal: AbortSignal.timeout(LIST_DEADLINE_MS) }
    await putList(name, images, options).catch(thrown => {
      throw pushError(name, [messageOf(thrown)])
    })
  }
}

const tag = async (from: string, to: string, { client }: Session): Promise<void> => {
  const query = { repo: to.replace(TAG, ''), tag: tagOf(to) }
  const response = await client.engine('POST', `images/${from}/tag`, { query })
  response.resume()
}

const tagOf = (name: string): string => TAG.exec(name)?.[1] ?? 'latest'

const pushError = (name: string, reasons: readonly string[]): Failure =>
  new Failure('E_INVALID', {
    message: `${escapeLine(name)} cannot be pushed`,
    why: reasons.map(escapeLine).join('; '),
    try: `docker login ${/^[^/]*[.:][^/]*(?=\/)/.exec(name)?.[0] ?? ''}`.trim(),
  })

/**
 * Encodes the `X-Registry-Auth` header, which the engine requires for a push. It needs padding, which Node's
 * `base64url` omits.
 */
const encodeAuth = (auth: object): string =>
  Buffer.from(JSON.stringify(auth)).toString('base64').replaceAll('+', '-').replaceAll('/', '_')
