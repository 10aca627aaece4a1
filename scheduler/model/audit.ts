/**
 * The audit log in the replicated state. It has two hash chains ("trails"), in which each record's hash covers all
 * earlier records.
 */

/**
 * The authenticated sender of a write. The receiving node authenticates the sender, and the other nodes trust that
 * node.
 */
export type Actor = {
  /** The identity: `local` for the node's unix socket, or `token/b7k` for the bearer of that token. */
  readonly who: string
  /** The client's address. Null if the client used the unix socket. */
  readonly from: string | null
  /** The id of the node that received the request. */
  readonly node: string
}

/** An `Actor` before the receiving node has added its own id. */
export type Author = Omit<Actor, 'node'>

/**
 * `done` records authenticated requests and their results. `tried` records failed logins. Each trail has its own size
 * limit, so a flood of logins cannot evict records from `done`.
 */
export type TrailName = 'done' | 'tried'

/** An audit event that has no log command of its own, such as a secret read, an exec session or a failed login. */
export type Note = {
  readonly trail: TrailName
  /** When the event happened, by the reporting node's clock. */
  readonly seenAtMs: number
  readonly who: string
  readonly from: string | null
  /** What was done, such as `backup` or `login`. */
  readonly action: string
  /** What the action applied to, such as `cluster` or `node/ash`. Empty if there is no target. */
  readonly target: string
  /** A short description. May be empty. */
  readonly detail: string
  /** `ok`, or the error code of the rejection. */
  readonly outcome: string
}

/** One audit record. The hash chain contains it as JSON, with the fields in this order. */
export type AuditRecord = {
  /** The record's sequence number in its trail, starting at 1. */
  readonly number: number
  /** The index of the Raft log entry that added the record. */
  readonly index: number
  readonly atMs: number
  readonly who: string
  /** The display name of the sender's token. Null if there is none. */
  readonly name: string | null
  readonly from: string | null
  /** The name of the node that received the request, or its id if the node's row was already deleted. */
  readonly node: string
  /** The command type, such as `workload/Apply`. */
  readonly action: string
  readonly target: string
  readonly detail: string
  readonly outcome: string
  readonly requestId: string
}

/** A record as it is stored in the chain: `sha256(previous hash + newline + JSON)`, a space, and the record's JSON. */
export type AuditRow = string

export type Trail = {
  /** The hash of the most recently deleted record, or CHAIN_START if none was deleted yet. */
  readonly anchor: string
  /** The sequence number of the next record. */
  readonly next: number
  /** The retained records by sequence number, oldest first and contiguous. At most AUDIT_KEPT_MAX. */
  readonly rows: ReadonlyMap<number, AuditRow>
}

export type AuditTrails = { readonly [Name in TrailName]: Trail }
