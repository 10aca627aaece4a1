/** The native API's types for configs and secrets. */

export type RecoveryKeyCreated = { readonly key: string }

export type ConfigView = {
  readonly name: string
  readonly kind: 'config' | 'secret'
  readonly keys: readonly string[]
  /** Starts at 1 and increases with each change of the data. */
  readonly version: number
  readonly immutable: boolean
  readonly labels: Readonly<Record<string, string>>
  /** The workloads that reference the config. */
  readonly usedBy: readonly string[]
  readonly createdAt: string | null
  readonly modifiedAt: string | null
  /** Earlier versions, oldest first. */
  readonly versions: readonly ConfigVersionView[]
  /** The values in base64. Present only when a single config is requested, and never for a secret. */
  readonly data?: Readonly<Record<string, string>>
}

export type ConfigVersionView = {
  readonly version: number
  readonly keys: readonly string[]
  /** When this version was replaced. */
  readonly endedAt: string
}

export type ConfigRequest = {
  readonly name: string
  /** The values in base64, by key. */
  readonly data?: Readonly<Record<string, string>>
  /** If true, the config must not exist yet. Otherwise it must exist. */
  readonly create?: boolean
  /** If true, keys that are not in `data` are removed. Otherwise they stay. */
  readonly replace?: boolean
  readonly removeKeys?: readonly string[]
  /** Start from the data of this earlier version. */
  readonly version?: number
  readonly labels?: Readonly<Record<string, string>>
  readonly immutable?: boolean
}
