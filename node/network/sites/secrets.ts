/** The secrets that site rules name, as the proxy needs them. */

export type SiteSecret = {
  /** The same object for as long as the secret is unchanged. */
  readonly version: object
  /** The values by key. Rejects while this node has no key for secrets. */
  open(): Promise<ReadonlyMap<string, Uint8Array>>
}

/** `name`: with its namespace. Null: there is no such secret. */
export type SiteSecrets = (name: string) => SiteSecret | null
