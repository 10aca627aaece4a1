/** Sends built images to their registry, with the credentials that `docker login` has left on this machine. */
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import { findAuth } from '../../node/runtime/images/credentials.ts'
import { type PushedImage, putList } from '../../node/runtime/images/registry.ts'
import { readLines } from '../client/http.ts'
import type { CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { variantName } from './processors.ts'

type Session = Pick<CommandContext, 'client' | 'terminal'>

/** A colon before the last slash belongs to the port of a registry. */
const TAG = /:([^:/]+)$/
const LIST_DEADLINE_MS = 30_000

/** Throws E_INVALID with what the registry says. */
export const pushImage = async (name: string, { client, terminal }: Session): Promise<void> => {
  terminal.note(`pushing ${escapeLine(name)}\n`)
  const { auth, trouble } = await findAuth(name)
  const answer = await client.engine('POST', `images/${name.replace(TAG, '')}/push`, {
    query: { tag: tagOf(name) },
    headers: { 'x-registry-auth': headerOf(auth ?? {}) },
  })
  for await (const line of readLines(answer)) {
    const { error } = line as { readonly error?: string }
    if (error !== undefined) throw refusal(name, [error, ...(trouble === null ? [] : [trouble])])
  }
}

/** `image`: what was built, for each of the platforms. In the registry, each of the names means the images for all of them. */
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
      throw refusal(name, [messageOf(thrown)])
    })
  }
}

const tag = async (from: string, to: string, { client }: Session): Promise<void> => {
  const query = { repo: to.replace(TAG, ''), tag: tagOf(to) }
  const answer = await client.engine('POST', `images/${from}/tag`, { query })
  answer.resume()
}

const tagOf = (name: string): string => TAG.exec(name)?.[1] ?? 'latest'

const refusal = (name: string, reasons: readonly string[]): Failure =>
  new Failure('E_INVALID', {
    message: `${escapeLine(name)} cannot be pushed`,
    why: reasons.map(escapeLine).join('; '),
    try: `docker login ${/^[^/]*[.:][^/]*(?=\/)/.exec(name)?.[0] ?? ''}`.trim(),
  })

/** An engine refuses a push without it, and wants the padding, which Node leaves out of `base64url`. */
const headerOf = (auth: object): string =>
  Buffer.from(JSON.stringify(auth)).toString('base64').replaceAll('+', '-').replaceAll('/', '_')
