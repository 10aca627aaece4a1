/** The JSON types for backup targets. */

export type BackupTargetRequest = {
  /** Defaults to `default`, the target of all volumes whose schedule names none. */
  readonly name?: string
  /** `s3:https://HOST/BUCKET`, `sftp:USER@HOST:/PATH`, `sftp://USER@HOST:PORT//PATH`, or an absolute path. */
  readonly url: string
  readonly accessKeyId?: string
  readonly secretAccessKey?: string
  readonly region?: string
  /** The PEM certificate of an S3 server's private CA. */
  readonly caCertificate?: string
  /** A private SSH key without a passphrase. */
  readonly sshKey?: string
  /** The public keys of the SFTP server, as ssh-keyscan prints them. */
  readonly hostKeys?: readonly string[]
}

export type BackupTargetView = {
  readonly name: string
  /** Null for the built-in target `nodes`. */
  readonly url: string | null
  readonly isDefault: boolean
  /** How many volumes have a repository in the target. */
  readonly volumeCount: number
  /** The nodes whose disks have the repositories. Empty for S3 and SFTP. */
  readonly nodes: readonly string[]
  /** The last backup of the cluster's state. */
  readonly stateBackup: {
    readonly id: string
    readonly at: string
    /** False until it includes the current recovery key, all targets, and every volume that has a backup. */
    readonly isComplete: boolean
  } | null
  /** The last attempt to back up the state, if it failed. */
  readonly stateFailure: { readonly at: string; readonly code: string; readonly message: string } | null
  readonly isStateOverdue: boolean
  readonly warnings: readonly string[]
  /** In a cluster that was restored from this target: the volumes that are not back yet, and the node that each awaits. */
  readonly awaitedVolumes: readonly {
    readonly name: string
    readonly node: string
    readonly error: string | null
  }[]
}
