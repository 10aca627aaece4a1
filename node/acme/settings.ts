/** Which ACME server the cluster uses, and how it identifies itself there. */
import type { State } from '../../scheduler/index.ts'
import type { Vault } from '../secrets/vault.ts'
import { AUTHORITY, secretNameOf } from './names.ts'
import { readValue } from './read-value.ts'

/** Let's Encrypt. Whoever publishes a site accepts its terms. */
export const PUBLIC_DIRECTORY = 'https://acme-v02.api.letsencrypt.org/directory'
/** `off` in place of a directory. */
const OFF = 'off'

/** The secret for external account binding. It has the reserved prefix of certificates, whose hostnames always contain a dot. */
export const EXTERNAL_ACCOUNT = secretNameOf('eab')

export type ExternalAccount = {
  readonly keyId: string
  /** In base64url. */
  readonly hmacKey: string
}

export type AcmeServer = {
  readonly directory: string
  /** The contact of the account. */
  readonly email: string | null
  /** Signs the server's own TLS certificate. Null: a public CA does. */
  readonly ca: string | null
  readonly externalAccount: ExternalAccount | null
}

/** Returns the first error, or null if the values of the secret are valid. */
export const validateExternalAccount = (values: ReadonlyMap<string, Uint8Array>): string | null => {
  const text = (key: string): string =>
    Buffer.from(values.get(key) ?? [])
      .toString()
      .trim()
  if (text('key-id') === '') return 'it needs key-id'
  return /^[\w+/-]{2,}={0,2}$/.test(text('hmac-key')) ? null : 'it needs hmac-key, in base64url'
}

/** Null: the cluster orders no certificates. */
export const readAcmeServer = async (
  state: State,
  vault: Pick<Vault, 'open'>,
): Promise<AcmeServer | null> => {
  const read = async (name: string, key: string): Promise<string | null> =>
    (await readValue(state, name, key, vault))?.trim() ?? null
  const directory = (await read(AUTHORITY, 'directory')) ?? PUBLIC_DIRECTORY
  if (directory === OFF) return null
  const [keyId, hmacKey] = [await read(EXTERNAL_ACCOUNT, 'key-id'), await read(EXTERNAL_ACCOUNT, 'hmac-key')]
  return {
    directory,
    email: await read(AUTHORITY, 'email'),
    ca: await read(AUTHORITY, 'ca.crt'),
    externalAccount: keyId === null || hmacKey === null ? null : { keyId, hmacKey },
  }
}
