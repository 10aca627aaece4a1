/** All error codes, with their HTTP status and exit code, and the `Failure` class that carries them. */

/** Exit codes of the CLI: 1 failure, 2 usage, 3 not found, 4 conflict, 5 auth, 6 unreachable or no quorum, 7 placement, 8 deploy failed, 124 timeout. */
export const ERRORS = {
  E_INVALID: { status: 400, exit: 2 },
  E_USAGE: { status: 400, exit: 2 },
  E_AUTH: { status: 401, exit: 5 },
  E_FORBIDDEN: { status: 403, exit: 5 },
  E_NOT_FOUND: { status: 404, exit: 3 },
  E_CONFLICT: { status: 409, exit: 4 },
  E_STALE_PLAN: { status: 409, exit: 4 },
  E_NAME_TAKEN: { status: 409, exit: 4 },
  E_VERSION: { status: 409, exit: 4 },
  E_ALREADY_INITIALISED: { status: 409, exit: 4 },
  E_NODE_LEFT: { status: 403, exit: 5 },
  E_LOG_LOST: { status: 403, exit: 5 },
  E_JOIN_TOKEN_UNKNOWN: { status: 403, exit: 5 },
  E_JOIN_TOKEN_EXPIRED: { status: 403, exit: 5 },
  E_JOIN_TOKEN_SPENT: { status: 403, exit: 5 },
  E_JOIN_TOKEN_REVOKED: { status: 403, exit: 5 },
  E_JOIN_TOKEN_MALFORMED: { status: 400, exit: 2 },
  E_JOIN_WRONG_CLUSTER: { status: 403, exit: 5 },
  E_REQUEST_TIMEOUT: { status: 408, exit: 6 },
  E_TOO_LARGE: { status: 413, exit: 2 },
  E_BUSY: { status: 429, exit: 6 },
  E_NO_LEADER: { status: 503, exit: 6 },
  E_NO_QUORUM: { status: 503, exit: 6 },
  E_UNREACHABLE: { status: 503, exit: 6 },
  E_TIMEOUT: { status: 504, exit: 124 },
  E_PORT_IN_USE: { status: 500, exit: 1 },
  E_DISK_FULL: { status: 507, exit: 1 },
  E_DISK_DAMAGED: { status: 500, exit: 1 },
  E_DISK_FAILED: { status: 500, exit: 1 },
  E_BACKUP_FULL: { status: 507, exit: 1 },
  E_BACKUP_PASSWORD: { status: 409, exit: 4 },
  E_BACKUP_LOCKED: { status: 409, exit: 4 },
  E_BACKUP_DAMAGED: { status: 500, exit: 1 },
  E_BACKUP_HOOK: { status: 500, exit: 1 },
  E_BACKUP_FAILED: { status: 500, exit: 1 },
  E_RUNTIME_UNAVAILABLE: { status: 503, exit: 1 },
  E_IMAGE_MISSING: { status: 500, exit: 1 },
  E_COMMAND_INVALID: { status: 500, exit: 1 },
  E_NAME_IN_USE: { status: 409, exit: 4 },
  E_PLACEMENT: { status: 409, exit: 7 },
  E_DEPLOY_FAILED: { status: 500, exit: 8 },
  E_INTERNAL: { status: 500, exit: 1 },
} as const

export type ErrorCode = keyof typeof ERRORS

export type ErrorFacts = Readonly<Record<string, string | number | boolean | null>>

/** The text of an error: what happened, why, and what to try, such as a command. */
export type ErrorText = { readonly message: string; readonly why?: string; readonly try?: string }

/** Machine-readable facts about an error, and its cause. */
type ErrorDetails = { readonly facts?: ErrorFacts; readonly cause?: unknown }

/**
 * An error with a stable code and a message for the user, such as invalid input, a conflict, or a failing disk, socket
 * or container engine. `failureOf` wraps any other exception as E_INTERNAL.
 */
export class Failure extends Error {
  readonly code: ErrorCode
  readonly facts: ErrorFacts
  readonly why: string | undefined
  readonly hint: string | undefined

  constructor(
    code: ErrorCode,
    text: string | (ErrorText & ErrorDetails),
    { facts = {}, cause }: ErrorDetails = typeof text === 'string' ? {} : text,
  ) {
    const parts = typeof text === 'string' ? { message: text } : text
    super(parts.message, cause === undefined ? undefined : { cause })
    this.name = 'Failure'
    this.code = code
    this.facts = facts
    this.why = parts.why
    this.hint = parts.try
  }
}

/** The message of anything that was thrown. */
export const messageOf = (thrown: unknown): string =>
  thrown instanceof Error ? thrown.message : String(thrown)

/** Converts anything thrown to a Failure. Other errors get `code`. */
export const failureOf = (thrown: unknown, code: ErrorCode = 'E_INTERNAL'): Failure =>
  thrown instanceof Failure ? thrown : new Failure(code, messageOf(thrown), { cause: thrown })

/** Strings in errors from other nodes are truncated to this length. */
const TEXT_CHARACTERS_MAX = 4_096

/** The wire format of a Failure between nodes. */
export type FailureMessage = {
  readonly code: string
  readonly message: string
  readonly why: string | null
  readonly try: string | null
  readonly facts: ErrorFacts
}

export const failureMessageOf = (failure: Failure): FailureMessage => ({
  code: failure.code,
  message: failure.message,
  why: failure.why ?? null,
  try: failure.hint ?? null,
  facts: failure.facts,
})

const isCode = (code: unknown): code is ErrorCode => typeof code === 'string' && Object.hasOwn(ERRORS, code)

const truncate = (value: unknown): string | null =>
  typeof value === 'string' ? value.slice(0, TEXT_CHARACTERS_MAX) : null

const parseFacts = (value: unknown): ErrorFacts => {
  if (typeof value !== 'object' || value === null) return {}
  const plain = Object.entries(value).filter(
    ([, fact]) => fact === null || ['string', 'number', 'boolean'].includes(typeof fact),
  )
  return Object.fromEntries(plain) as ErrorFacts
}

/** Whether `thrown` is a Failure with one of these codes. */
export const hasCode = (thrown: unknown, ...codes: readonly ErrorCode[]): thrown is Failure =>
  thrown instanceof Failure && codes.includes(thrown.code)

type FailureText = ConstructorParameters<typeof Failure>[1]

export const invalid = (text: FailureText): Failure => new Failure('E_INVALID', text)

export const conflict = (text: FailureText): Failure => new Failure('E_CONFLICT', text)

export const notFound = (text: FailureText): Failure => new Failure('E_NOT_FOUND', text)

/** Returns a `catch` handler that replaces a Failure with this code by `other`, and rethrows everything else. */
export const insteadOf =
  (code: ErrorCode, other: Failure) =>
  (thrown: unknown): never => {
    throw hasCode(thrown, code) ? other : thrown
  }

/** Creates the E_INVALID error for an invalid field of a request. */
export const invalidField = (field: string, message: string): Failure =>
  invalid({ message, facts: { field } })

/** Rebuilds a Failure from its wire format. Accepts any value, because a peer's message may be malformed. */
export const failureFrom = (value: unknown): Failure => {
  const fields = (typeof value === 'object' && value !== null ? value : {}) as Record<string, unknown>
  const [why, hint] = [truncate(fields.why), truncate(fields.try)]
  return new Failure(isCode(fields.code) ? fields.code : 'E_INTERNAL', {
    message: truncate(fields.message) ?? 'the peer failed without giving a reason',
    ...(why === null ? {} : { why }),
    ...(hint === null ? {} : { try: hint }),
    facts: parseFacts(fields.facts),
  })
}

/** The exhaustiveness check for the default branch of a `switch`: a missing case is a type error. */
export const unreachable = (missing: never): never => {
  throw new Error(`no such case: ${JSON.stringify(missing)}`)
}
