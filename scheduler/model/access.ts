/** Tokens and the cluster's own identity, as replicated state. */
import type { Machines } from './machines.ts'
import type { Labels } from './meta.ts'
import type { ClusterNetwork } from './network.ts'

/** `join` admits a node; `api` opens the HTTP API off the unix socket. */
export type TokenKind = 'join' | 'api'
export type Role = 'viewer' | 'operator' | 'admin'

/** Permissions that only admins have by their role. Each would let its holder exceed the role, so each is granted by name. */
export type Grant = 'exec' | 'copy' | 'secrets' | 'chaos' | 'host-mounts'

export type Token = {
  /** Public part, shown in lists. */
  readonly id: string
  readonly kind: TokenKind
  /** SHA-256 of the secret, hex. The secret itself is never stored. */
  readonly secretHash: string
  /** For `api` tokens. */
  readonly role: Role
  /** Labels that a node joining with it receives. */
  readonly labels: Labels
  /** Uses left; null: unlimited (api tokens). 0: spent. */
  readonly usesLeft: number | null
  /** Milliseconds since the epoch; compared with the time inside the command, never a local clock. */
  readonly expiresAtMs: number
  readonly createdAtMs: number
  readonly revoked: boolean
  /** When it was revoked or used for the last time. Null: neither has happened. */
  readonly endedAtMs: number | null
  /** For people; not unique. */
  readonly name?: string
  /** For `api` tokens: it can read and change only this namespace. Absent: the whole cluster. */
  readonly namespace?: string
  /** For `api` tokens: permissions beyond the role. */
  readonly grants?: readonly Grant[]
}

export type Cluster = {
  readonly id: string
  readonly name: string
  /** Raw Ed25519 public key, base64; its hash is pinned in join tokens. */
  readonly publicKey: string
  /** How many nodes vote at most: one of VOTERS_MAX_CHOICES; absent: VOTERS_MAX_DEFAULT. */
  readonly votersMax?: number
  /** How long the pods of a lost zone wait for it; null: forever; absent: ZONE_LOSS_MS_DEFAULT. */
  readonly zoneLossMs?: number | null
  /** The same for a lost region; absent: REGION_LOSS_MS_DEFAULT. */
  readonly regionLossMs?: number | null
  /** Absent: the cluster asks for no machines. */
  readonly machines?: Machines
  /** PKCS#8, base64. Every member holds it and can prove membership to a joiner; views never show it. */
  readonly privateKey: string
  /** The id of the key that encrypts secrets; each node's row has the key itself. Absent: there was no secret yet. */
  readonly secretKey?: string
  /** A node that had this key has left: the next secret gets a new one. */
  readonly isSecretKeyOld?: true
  /** The keys of secrets for the holder of the recovery key. `id`: its public part. Absent: none was made. */
  readonly recoveryKey?: { readonly id: string; readonly text: string }
  /** Absent: the cluster is from before protocol 3, and its leader has chosen none yet. */
  readonly network?: ClusterNetwork
  readonly createdAtMs: number
}
