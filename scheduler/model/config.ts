/** Configs and secrets: files and values for containers, stored separately from workloads. */

export type Config = {
  readonly type: 'config'
  /** The contents by file name. They are in base64, because rows must be plain JSON data. */
  readonly data: Readonly<Record<string, string>>
  /** Set for a secret. Its values are encrypted with the cluster's key. */
  readonly secret?: true
  /** If set, `data` cannot be changed. */
  readonly immutable?: true
}

/** Configs and secrets share their names: a config and a secret cannot have the same name. */
export type ConfigKind = 'config' | 'secret'

/** A previous version of a config's data. */
export type ConfigVersion = {
  /** The version number, starting at 1. The current data has the number that follows the last stored version. */
  readonly number: number
  /** When this version was replaced. */
  readonly endedAtMs: number
  readonly data: Config['data']
}
