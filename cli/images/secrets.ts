/** Secrets of builds: steps of a Dockerfile read them, and the image has no trace of them. */
import { readFileSync } from 'node:fs'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'

/** `content`: of a variable that is set, or as it stands in a compose file. */
export type SecretSource =
  | { readonly file: string }
  | { readonly variable: string }
  | { readonly content: string }

/** They travel in a header of the request. */
const BYTES_MAX = 7_000

const bytesOf = (id: string, source: SecretSource): Buffer => {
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

/** Null: there are none. Throws E_INVALID. */
export const secretsHeader = (secrets: ReadonlyMap<string, SecretSource>): string | null => {
  if (secrets.size === 0) return null
  const values = [...secrets].map(([id, source]) => [id, bytesOf(id, source)] as const)
  const bytes = values.reduce((sum, [, value]) => sum + value.length, 0)
  if (bytes > BYTES_MAX)
    throw new Failure('E_INVALID', {
      message: `the secrets of a build may have ${BYTES_MAX} bytes in all, and these have ${bytes}`,
      try: 'a token in place of a file of settings',
    })
  const texts = Object.fromEntries(values.map(([id, value]) => [id, value.toString('base64')]))
  return Buffer.from(JSON.stringify(texts)).toString('base64')
}
