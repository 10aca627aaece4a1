/**
 * The native API's shapes of configs and secrets. Types only, as schema.ts. `configs` and `secrets` have the same routes:
 *
 *   GET    /tutti/v1/configs                    ConfigView
 *   GET    /tutti/v1/configs/:name?version=N    one, with its data; a secret never has any
 *   POST   /tutti/v1/configs                    ConfigRequest → WriteResult
 *   DELETE /tutti/v1/configs/:name              → WriteResult; E_CONFLICT while a workload uses it
 *
 *   POST   /tutti/v1/recovery-key               RecoveryKeyCreated: opens the secrets of a restored backup; shown once
 *   POST   /tutti/v1/unlock                     { key } gives it to a restored cluster → WriteResult
 */

export type RecoveryKeyCreated = { readonly key: string }

export type ConfigView = {
  readonly name: string
  readonly kind: 'config' | 'secret'
  readonly keys: readonly string[]
  /** Counts the changes of its data, from 1. */
  readonly version: number
  readonly immutable: boolean
  readonly labels: Readonly<Record<string, string>>
  /** Workloads that name it. */
  readonly usedBy: readonly string[]
  readonly createdAt: string | null
  readonly modifiedAt: string | null
  /** Earlier data, oldest first. */
  readonly versions: readonly ConfigVersionView[]
  /** In base64. Only of one config, and never of a secret. */
  readonly data?: Readonly<Record<string, string>>
}

export type ConfigVersionView = {
  readonly version: number
  readonly keys: readonly string[]
  /** When it was replaced. */
  readonly endedAt: string
}

export type ConfigRequest = {
  readonly name: string
  /** Values in base64, by their keys. */
  readonly data?: Readonly<Record<string, string>>
  /** Refused when it exists. Absent: refused when it doesn't. */
  readonly create?: boolean
  /** Keys that `data` lacks are removed. Absent: they stay. */
  readonly replace?: boolean
  readonly removeKeys?: readonly string[]
  /** Begins with the data of this earlier version. */
  readonly version?: number
  readonly labels?: Readonly<Record<string, string>>
  readonly immutable?: boolean
}
