/** Reads the ACME settings: which server the cluster uses, and the account's contact and credentials. */
import type { State } from '../../scheduler/index.ts'
import type { Vault } from '../secrets/vault.ts'
import { ACME_CONFIG, secretNameOf } from './names.ts'
import { readValue } from './read-value.ts'

/** The default server, Let's Encrypt. Publishing a site implies accepting its terms of service. */
export const PUBLIC_DIRECTORY = 'https://acme-v02.api.letsencrypt.org/directory'
/** The value of the `directory` setting that disables ACME. */
const OFF = 'off'

/**
 * Name of the secret for external account binding. It shares the reserved prefix of certificate secrets, but cannot
 * collide with one, because their hostnames always contain a dot.
 */
export const EXTERNAL_ACCOUNT = secretNameOf('eab')

export type ExternalAccount = {
  readonly keyId: string
  /** The HMAC key, encoded as base64url. */
  readonly hmacKey: string
}

export type AcmeServer = {
  readonly directory: string
  /** The account's contact address. */
  readonly email: string | null
  /** The CA certificate for verifying the ACME server's TLS certificate. Null means the public CAs. */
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

/** Returns null if ACME is disabled. */
export const readAcmeServer = async (
  state: State,
  vault: Pick<Vault, 'open'>,
): Promise<AcmeServer | null> => {
  const read = async (name: string, key: string): Promise<string | null> =>
    (await readValue(state, name, key, vault))?.trim() ?? null
  const directory = (await read(ACME_CONFIG, 'directory')) ?? PUBLIC_DIRECTORY
  if (directory === OFF) return null
  const [keyId, hmacKey] = [await read(EXTERNAL_ACCOUNT, 'key-id'), await read(EXTERNAL_ACCOUNT, 'hmac-key')]
  return {
    directory,
    email: await read(ACME_CONFIG, 'email'),
    ca: await read(ACME_CONFIG, 'ca.crt'),
    externalAccount: keyId === null || hmacKey === null ? null : { keyId, hmacKey },
  }
}
