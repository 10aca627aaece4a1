/** The rows for tokens and for the cluster itself: its identity, keys and settings. */
import type { Machines } from './machines.ts'
import type { Labels } from './meta.ts'
import type { ClusterNetwork } from './network.ts'

/** A `join` token admits a node. An `api` token authenticates HTTP API requests that do not use the unix socket. */
export type TokenKind = 'join' | 'api'
export type Role = 'viewer' | 'operator' | 'admin'

/**
 * Permissions that only the admin role includes. Each allows privilege escalation, so other roles get them only by
 * explicit grant.
 */
export type Grant = 'exec' | 'copy' | 'secrets' | 'chaos' | 'host-mounts'

export type Token = {
  /** The public part of the token, shown in lists. */
  readonly id: string
  readonly kind: TokenKind
  /** The SHA-256 hash of the secret, in hex. The secret itself is never stored. */
  readonly secretHash: string
  /** The RBAC role. Used only for `api` tokens. */
  readonly role: Role
  /** The labels that a node receives when it joins with this token. */
  readonly labels: Labels
  /** The remaining uses. Null if unlimited, as for `api` tokens. 0 if the token is used up. */
  readonly usesLeft: number | null
  /**
   * The expiry time in epoch milliseconds. `apply` compares it with the command's timestamp, never with a local clock.
   */
  readonly expiresAtMs: number
  readonly createdAtMs: number
  readonly revoked: boolean
  /** When the token was revoked or used up. Null if neither has happened. */
  readonly endedAtMs: number | null
  /** A display name. It need not be unique. */
  readonly name?: string
  /** The only namespace that an `api` token may read and change. Absent if the token is cluster-wide. */
  readonly namespace?: string
  /** The permissions that an `api` token has in addition to its role. */
  readonly grants?: readonly Grant[]
}

export type Cluster = {
  readonly id: string
  readonly name: string
  /** The cluster's raw Ed25519 public key, in base64. Join tokens pin its hash. */
  readonly publicKey: string
  /** The maximum number of Raft voters, one of VOTERS_MAX_CHOICES. Defaults to VOTERS_MAX_DEFAULT. */
  readonly votersMax?: number
  /**
   * How long to wait before rescheduling the pods of a lost zone. Null means forever. Defaults to ZONE_LOSS_MS_DEFAULT.
   */
  readonly zoneLossMs?: number | null
  /**
   * How long to wait before rescheduling the pods of a lost region. Null means forever. Defaults to
   * REGION_LOSS_MS_DEFAULT.
   */
  readonly regionLossMs?: number | null
  /** How long to wait for a stalled node before declaring it dead. Defaults to STALL_TIMEOUT_MS_DEFAULT. */
  readonly stallTimeoutMs?: number
  /** The cluster autoscaler's settings and requests. Absent if cluster autoscaling is off. */
  readonly machines?: Machines
  /**
   * The cluster's private key (PKCS#8, base64). Members use it to prove their membership to a joining node. API views
   * never include it.
   */
  readonly privateKey: string
  /**
   * The id of the current key for encrypting secrets. The key itself is in each node's `sealedKeys`. Absent until the
   * first secret is written.
   */
  readonly secretKey?: string
  /** Set when a node that held the encryption key has left. The next write of a secret rotates the key. */
  readonly isSecretKeyOld?: true
  /**
   * The encryption keys for secrets, sealed to the recovery key (`text`), and the recovery key's public part (`id`).
   * Absent if no recovery key was created.
   */
  readonly recoveryKey?: { readonly id: string; readonly text: string }
  /**
   * The pod and service CIDR ranges. Absent if the cluster predates protocol 3 and its leader has not chosen ranges
   * yet.
   */
  readonly network?: ClusterNetwork
  readonly createdAtMs: number
}
