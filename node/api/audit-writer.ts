/**
 * The audit writer. It appends audit events that have no command of their own, such as backups and failed logins, to
 * the Raft log. Identical failed attempts are coalesced and rate-limited, so that they cannot fill the log.
 */
import { type Command, NOTES_MAX, type NodeId, type Note } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { type ErrorCode, failureOf, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'

/** Identical failed attempts within this window are coalesced into one event with a count. */
const COALESCE_MS = 5_000
/**
 * Token bucket for events about failed attempts: a node may write this many at once, and regains one per `REFILL_MS`.
 */
const BURST = 30
const REFILL_MS = 30_000
/** The maximum number of distinct failed attempts in the queue. Further attempts are only counted. */
const WAITING_MAX = 24
/**
 * The maximum number of completed actions in the queue. Only authorised callers cause them, so this limit guards
 * against bugs.
 */
const ACTIONS_MAX = 1_000
const SUBMIT_TIMEOUT_MS = 10_000
/** The delay between retries. A batch is retried until it is committed. */
const RETRY_MS = 5_000
/** Errors that a retry would only repeat. */
const PERMANENT_ERRORS: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  'E_INVALID',
  'E_FORBIDDEN',
  'E_TOO_LARGE',
])

export type AuditEvent = Omit<Note, 'seenAtMs'>

export type AuditWriter = { note(event: AuditEvent): void; stop(): void }

type Waiting = { readonly note: Note; count: number }

/** A retry reuses the request id, so the log records the events only once. */
type Batch = { readonly requestId: string; readonly command: Extract<Command, { type: 'audit/Note' }> }

export type AuditDeps = {
  readonly node: { readonly id: string }
  readonly consensus: Pick<Consensus, 'state' | 'submit'>
  readonly clock: Clock
  randomId(): string
  readonly log: Log
}

export const createAuditWriter = ({ node, consensus, clock, randomId, log }: AuditDeps): AuditWriter => {
  let actions: Note[] = []
  let omitted = 0
  const waiting = new Map<string, Waiting>()
  /** The batch that is in flight or waits for a retry. */
  let batch: Batch | null = null
  let hasFailed = false
  let isBusy = false
  let isStopped = false
  let cancel: (() => void) | null = null
  /** The time at which the token bucket is full again. */
  let fullAtMs = 0

  const coalesce = (note: Note): void => {
    const key = [note.who, note.from, note.action, note.target, note.outcome].join('\n')
    const known = waiting.get(key)
    if (known !== undefined) known.count++
    else if (waiting.size < WAITING_MAX) waiting.set(key, { note, count: 1 })
    else omitted++
  }

  /**
   * Dequeues the failed attempts that the rate limit allows now. The others stay queued, and their counts keep growing.
   */
  const takeAttempts = (max: number): readonly Note[] => {
    const nowMs = clock.monotonicMs()
    const owed = Math.ceil(Math.max(0, fullAtMs - nowMs) / REFILL_MS)
    const taken = [...waiting].slice(0, Math.max(0, Math.min(max, BURST - owed)))
    for (const [key] of taken) waiting.delete(key)
    fullAtMs = Math.max(fullAtMs, nowMs) + taken.length * REFILL_MS
    const notes = taken.map(([, { note, count }]) =>
      count === 1 ? note : { ...note, detail: withCount(note, count) },
    )
    const last = notes.at(-1)
    if (omitted === 0 || last === undefined) return notes
    const others = `${last.detail === '' ? '' : `${last.detail}; `}${omitted} others omitted`
    omitted = 0
    return [...notes.slice(0, -1), { ...last, detail: others }]
  }

  const logDropped = (notes: readonly Note[], why: string): void => {
    for (const note of notes) log.warn('audit event not recorded', { ...note, error: why })
  }

  const nextBatch = (): Batch | null => {
    const sent = actions.splice(0, NOTES_MAX)
    const notes = [...sent, ...takeAttempts(NOTES_MAX - sent.length)]
    if (notes.length === 0) return null
    const command = { type: 'audit/Note', atMs: clock.wallMs(), node: node.id as NodeId, notes } as const
    return { requestId: randomId(), command }
  }

  /** Returns false if the batch must be sent again. */
  const submit = async ({ requestId, command }: Batch): Promise<boolean> => {
    try {
      const outcome = await consensus.submit(command, { requestId, timeoutMs: SUBMIT_TIMEOUT_MS })
      if (!outcome.ok) logDropped(command.notes, outcome.refusal.message)
    } catch (thrown) {
      if (!PERMANENT_ERRORS.has(failureOf(thrown).code)) {
        if (!hasFailed) log.warn('audit events not committed yet, retrying', { error: messageOf(thrown) })
        hasFailed = true
        return false
      }
      logDropped(command.notes, messageOf(thrown))
    }
    hasFailed = false
    return true
  }

  const flush = async (): Promise<void> => {
    cancel = null
    if (isBusy || isStopped) return
    batch ??= nextBatch()
    if (batch !== null) {
      isBusy = true
      if (await submit(batch)) batch = null
      isBusy = false
    }
    if (batch !== null) schedule(RETRY_MS)
    else if (actions.length > 0) schedule(0)
    else if (waiting.size > 0) schedule(COALESCE_MS)
  }

  const schedule = (delayMs: number): void => {
    if (isStopped) return
    cancel?.()
    cancel = clock.after(delayMs, () => void flush())
  }

  return {
    note(event) {
      const note = { ...event, seenAtMs: clock.wallMs() }
      log.info('audit event', note)
      if (note.trail === 'tried') {
        coalesce(note)
        if (cancel === null && !isBusy) schedule(COALESCE_MS)
        return
      }
      if (actions.length < ACTIONS_MAX) actions.push(note)
      else logDropped([note], 'the audit queue is full')
      if (!isBusy && batch === null) schedule(0)
    },
    stop() {
      isStopped = true
      cancel?.()
      logDropped([...(batch?.command.notes ?? []), ...actions], 'the node is stopping')
      actions = []
      batch = null
      waiting.clear()
    },
  }
}

const withCount = ({ detail }: Note, count: number): string =>
  `${detail === '' ? '' : `${detail}, `}${count} times`

type RejectedJoin = {
  readonly peer: string
  readonly host: string
  readonly token: string | null
  readonly code: ErrorCode
}

/** Returns a callback that records rejected join attempts in the audit trail. */
export const auditFailedJoin =
  ({ note }: AuditWriter) =>
  ({ peer, host, token, code }: RejectedJoin): void =>
    note({
      trail: 'tried',
      who: token === null ? 'unknown' : `token/${token}`,
      from: host,
      action: 'join',
      target: `peer/${peer}`,
      detail: '',
      outcome: code,
    })
