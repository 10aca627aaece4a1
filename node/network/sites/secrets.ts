/** The interface through which the reverse proxy reads the secrets that site rules refer to. */

export type SiteSecret = {
  /** A cache key: it stays the same object while the secret is unchanged. */
  readonly version: object
  /** Decrypts the secret's values, by key. Rejects while this node does not have the encryption key. */
  open(): Promise<ReadonlyMap<string, Uint8Array>>
}

/** Looks up a secret by its namespace-qualified name. Returns null if it does not exist. */
export type SiteSecrets = (name: string) => SiteSecret | null
