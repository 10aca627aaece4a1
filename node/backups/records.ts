/**
 * What the replicated state knows about backup targets, as stored objects. Only admins and the daemons write them.
 * Pure, and small enough to load in a cluster that has no backups.
 */
import { type Command, defineKind, type NodeId, type ObjectKind, type State } from '../../scheduler/index.ts'

/** The built-in target: the disk of another node. It has no record. */
export const NODES_TARGET = 'nodes'
/** The target of volumes whose policy names none. While it is not set, they use NODES_TARGET. */
export const DEFAULT_TARGET = 'default'
/** The path of the repository with the cluster's state, within each target. */
export const STATE_PATH = 'cluster'
/** The one file in each snapshot of that repository. A tag with this prefix has the target's name. */
export const STATE_FILE = 'cluster.tutti'
export const TARGET_TAG = 'target='

/** The transport's service for streams to the repositories on a node. */
export const BACKUP_SERVICE = 'backup-repository'

export type Credentials = Partial<Record<'accessKeyId' | 'secretAccessKey' | 'sshKey', string>>

export type TargetRecord = {
  /** `s3:…`, `sftp:…` or an absolute path, in restic's syntax. It contains no credentials. */
  readonly url: string
  readonly region?: string
  /** The public keys of the SFTP server, as `TYPE BASE64`. */
  readonly hostKeys?: readonly string[]
  /** The PEM certificate of an S3 server's private CA. */
  readonly caCertificate?: string
  /** The credentials, encrypted like the values of a secret. */
  readonly sealed: Readonly<Record<string, string>>
}

/** Where a repository is. `node` is set for NODES_TARGET and for directories: the node whose disk has it. */
export type RepositoryLocation = { readonly target: string; readonly node?: NodeId }

/** A repository that this cluster has created or written to. */
export type RepositoryRecord = RepositoryLocation & {
  readonly path: string
  /** The target's URL at that time. Absent for NODES_TARGET. */
  readonly url?: string
  /** The restic key that the cluster's password opens. With this hint, restic runs scrypt only once. */
  readonly keyId: string
  /** The id of the recovery key that opens the repository. */
  readonly recoveryId?: string
  /** Set while a replaced recovery key opens it too. */
  readonly hasOldKeys?: true
}

/** `password` is the restic password of all repositories. `recovery` is the recovery key with this `id`. */
export type KeyRecord = { readonly id?: string; readonly sealed: Readonly<Record<string, string>> }

/** The backups of the cluster's state in one target. The object has the target's name. */
export type StateBackupRecord = {
  /** When the first attempt was made. */
  readonly sinceMs: number
  /** `index` is the last log entry that the backup includes. */
  readonly last?: {
    readonly id: string
    readonly atMs: number
    readonly index: number
    readonly node?: NodeId
    /** A digest of the settings whose change makes the next backup due at once. */
    readonly inputs: string
  }
  /** The last attempt, if it failed. */
  readonly failure?: { readonly atMs: number; readonly code: string; readonly message: string }
}

/** Written by `tutti restore TARGET`. The object is named `cluster`. */
export type RestoreRecord = {
  readonly atMs: number
  /** The target that the cluster was restored from. */
  readonly target: string
  /** A restore drill: the cluster never writes to a target. */
  readonly isReadOnly?: true
  /** The names of the destroyed nodes, by id. A volume that is still bound to one of them awaits its restore. */
  readonly nodes: Readonly<Record<string, string>>
  /** Why the last attempt to restore a volume failed. */
  readonly errors: readonly { readonly volume: string; readonly message: string }[]
}

export const TARGET_KIND = defineKind<TargetRecord>('backup-target')
export const REPOSITORY_KIND = defineKind<RepositoryRecord>('backup-repository')
export const KEY_KIND = defineKind<KeyRecord>('backup-key')
export const STATE_BACKUP_KIND = defineKind<StateBackupRecord>('state-backup')
export const RESTORE_KIND = defineKind<RestoreRecord>('cluster-restore')

type Objects = Pick<State, 'objects'>
type Put = Omit<Extract<Command, { type: 'object/Put' }>, 'atMs'>

/** Builds the command that stores a record. `checkIndex` 0 requires that it does not exist yet. */
export const putRecord = <Document>(
  kind: ObjectKind<Document>,
  name: string,
  document: Document,
  checkIndex: number | null = null,
): Put => ({
  type: 'object/Put',
  spec: { type: 'stored', kind: kind.name, name },
  manifest: { dialect: kind.dialect, text: JSON.stringify(document) },
  checkIndex,
})

/** The name under which a record's values are encrypted. No secret can have it, so no pod can mount them. */
export const sealedNameOf = (kind: Pick<ObjectKind, 'key'>, name: string): string => `#${kind.key(name)}`

export const resolveTargetName = (state: Objects, name: string | undefined): string =>
  name ?? (TARGET_KIND.get(state, DEFAULT_TARGET) === undefined ? NODES_TARGET : DEFAULT_TARGET)

/** Whether the repository's target still has the same URL, and its node is still a member. */
export const isReachable = (
  state: Pick<State, 'objects' | 'nodes'>,
  { target, url, node }: RepositoryRecord,
): boolean =>
  url === TARGET_KIND.read(state, target)?.url &&
  (node === undefined || (state.nodes.get(node)?.state ?? 'left') !== 'left')

export const listRepositories = (state: Pick<State, 'objects' | 'nodes'>): readonly RepositoryRecord[] =>
  REPOSITORY_KIND.list(state)
    .flatMap(row => REPOSITORY_KIND.documentOf(row) ?? [])
    .filter(record => isReachable(state, record))

/**
 * Whether the recovery key can open repositories. `unknown`: an older version created it, which did not keep it.
 */
export const recoveryKeyStateOf = (
  state: Pick<State, 'objects' | 'cluster'>,
): 'none' | 'unknown' | 'known' => {
  const id = state.cluster?.recoveryKey?.id
  if (id === undefined) return 'none'
  return KEY_KIND.read(state, 'recovery')?.id === id ? 'known' : 'unknown'
}

export const lacksRecoveryKey = (
  state: Pick<State, 'objects' | 'cluster'>,
  { recoveryId }: RepositoryRecord,
): boolean => recoveryKeyStateOf(state) === 'known' && recoveryId !== state.cluster?.recoveryKey?.id
