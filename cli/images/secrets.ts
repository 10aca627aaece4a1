/** Build secrets: Dockerfile steps can read them, but they are not stored in the image. */
import { readFileSync } from 'node:fs'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'

/**
 * `content` is the value of an environment variable, or inline content from a Compose file. `variable` names a variable
 * that is not set.
 */
export type SecretSource =
  | { readonly file: string }
  | { readonly variable: string }
  | { readonly content: string }

/** Limit on all secrets of a build together, because they are sent in one HTTP header. */
const BYTES_MAX = 7_000

const readSecret = (id: string, source: SecretSource): Buffer => {
  if ('content' in source) return Buffer.from(source.content)
  const message = `the secret ${id} of the build cannot be read`
  if ('variable' in source)
    throw new Failure('E_INVALID', { message, why: `the variable ${source.variable} is not set` })
  try {
    return readFileSync(source.file)
  } catch (cause) {
    throw new Failure('E_INVALID', { message, why: messageOf(cause) }, { cause })
  }
}

/** Encodes the secrets as a header value. Returns null if there are none. Throws E_INVALID. */
export const secretsHeader = (secrets: ReadonlyMap<string, SecretSource>): string | null => {
  if (secrets.size === 0) return null
  const values = [...secrets].map(([id, source]) => [id, readSecret(id, source)] as const)
  const bytes = values.reduce((sum, [, value]) => sum + value.length, 0)
  if (bytes > BYTES_MAX)
    throw new Failure('E_INVALID', {
      message: `the secrets of a build may have ${BYTES_MAX} bytes in all, and these have ${bytes}`,
      try: 'use a token instead of a whole configuration file',
    })
  const texts = Object.fromEntries(values.map(([id, value]) => [id, value.toString('base64')]))
  return Buffer.from(JSON.stringify(texts)).toString('base64')
}
