/**
 * Writes audit events that are no commands, such as backups and failed logins, to the log. Equal failed attempts are counted
 * and rate-limited, so that they cannot fill the log.
 */
import { type Command, NOTES_MAX, type NodeId, type Note } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { type ErrorCode, failureOf, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'

/** Equal attempts within this time become one event with a count. */
const GATHER_MS = 5_000
/** Events about attempts that one node may write at once. After each pause one more is allowed. */
const TRIED_BURST = 30
const TRIED_PAUSE_MS = 30_000
/** Different attempts that wait. More than these are only counted. */
const WAITING_MAX = 24
/** Completed actions that wait. Only authorised callers cause them, so the limit is against bugs. */
const ACTS_MAX = 1_000
const SUBMIT_TIMEOUT_MS = 10_000
/** Until the log has the events. */
const RETRY_MS = 5_000
/** A retry would fail again. */
const FINAL: ReadonlySet<ErrorCode> = new Set<ErrorCode>(['E_INVALID', 'E_FORBIDDEN', 'E_TOO_LARGE'])

export type AuditEvent = Omit<Note, 'seenAtMs'>

export type AuditWriter = { note(sighting: AuditEvent): void; stop(): void }

type Waiting = { readonly note: Note; count: number }

/** A retry has the same id, so the events are recorded once. */
type Batch = { readonly requestId: string; readonly command: Extract<Command, { type: 'audit/Note' }> }

export type AuditDeps = {
  readonly node: { readonly id: string }
  readonly consensus: Pick<Consensus, 'state' | 'submit'>
  readonly clock: Clock
  randomId(): string
  readonly log: Log
}

export const createAuditWriter = ({ node, consensus, clock, randomId, log }: AuditDeps): AuditWriter => {
  let acts: Note[] = []
  let leftOut = 0
  const waiting = new Map<string, Waiting>()
  /** Being sent, or waiting for a retry. */
  let batch: Batch | null = null
  let hasFailed = false
  let isBusy = false
  let isStopped = false
  let cancel: (() => void) | null = null
  /** When the full burst of events about attempts is allowed again. */
  let wholeAtMs = 0

  const gather = (note: Note): void => {
    const key = [note.who, note.from, note.action, note.target, note.outcome].join('\n')
    const known = waiting.get(key)
    if (known !== undefined) known.count++
    else if (waiting.size < WAITING_MAX) waiting.set(key, { note, count: 1 })
    else leftOut++
  }

  /** Attempts that may be written now. The others wait, and are counted. */
  const takeAttempts = (max: number): readonly Note[] => {
    const nowMs = clock.monotonicMs()
    const owed = Math.ceil(Math.max(0, wholeAtMs - nowMs) / TRIED_PAUSE_MS)
    const taken = [...waiting].slice(0, Math.max(0, Math.min(max, TRIED_BURST - owed)))
    for (const [key] of taken) waiting.delete(key)
    wholeAtMs = Math.max(wholeAtMs, nowMs) + taken.length * TRIED_PAUSE_MS
    const notes = taken.map(([, { note, count }]) =>
      count === 1 ? note : { ...note, detail: counted(note, count) },
    )
    const last = notes.at(-1)
    if (leftOut === 0 || last === undefined) return notes
    const others = `${last.detail === '' ? '' : `${last.detail}; `}${leftOut} others are left out`
    leftOut = 0
    return [...notes.slice(0, -1), { ...last, detail: others }]
  }

  const forget = (): void => {
    acts = []
    batch = null
    waiting.clear()
  }

  const lost = (notes: readonly Note[], why: string): void => {
    for (const note of notes) log.warn('audit event not recorded', { ...note, error: why })
  }

  const nextBatch = (): Batch | null => {
    const sent = acts.splice(0, NOTES_MAX)
    const notes = [...sent, ...takeAttempts(NOTES_MAX - sent.length)]
    if (notes.length === 0) return null
    const command = { type: 'audit/Note', atMs: clock.wallMs(), node: node.id as NodeId, notes } as const
    return { requestId: randomId(), command }
  }

  /** False: to be sent again. */
  const submit = async ({ requestId, command }: Batch): Promise<boolean> => {
    try {
      const outcome = await consensus.submit(command, { requestId, timeoutMs: SUBMIT_TIMEOUT_MS })
      if (!outcome.ok) lost(command.notes, outcome.refusal.message)
    } catch (thrown) {
      if (!FINAL.has(failureOf(thrown).code)) {
        if (!hasFailed) log.warn('audit events wait for the log', { error: messageOf(thrown) })
        hasFailed = true
        return false
      }
      lost(command.notes, messageOf(thrown))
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
    else if (acts.length > 0) schedule(0)
    else if (waiting.size > 0) schedule(GATHER_MS)
  }

  const schedule = (delayMs: number): void => {
    if (isStopped) return
    cancel?.()
    cancel = clock.after(delayMs, () => void flush())
  }

  return {
    note(sighting) {
      const note = { ...sighting, seenAtMs: clock.wallMs() }
      log.info('audit event', note)
      if (note.trail === 'tried') {
        gather(note)
        if (cancel === null && !isBusy) schedule(GATHER_MS)
        return
      }
      if (acts.length < ACTS_MAX) acts.push(note)
      else lost([note], 'too many events wait for the log')
      if (!isBusy && batch === null) schedule(0)
    },
    stop() {
      isStopped = true
      cancel?.()
      lost([...(batch?.command.notes ?? []), ...acts], 'the node stops')
      forget()
    },
  }
}

const counted = ({ detail }: Note, count: number): string =>
  `${detail === '' ? '' : `${detail}, `}${count} times`

type RefusedJoin = {
  readonly peer: string
  readonly host: string
  readonly token: string | null
  readonly code: ErrorCode
}

/** Writes refused joins to the audit trail. */
export const auditFailedJoin =
  ({ note }: AuditWriter) =>
  ({ peer, host, token, code }: RefusedJoin): void =>
    note({
      trail: 'tried',
      who: token === null ? 'unknown' : `token/${token}`,
      from: host,
      action: 'join',
      target: `peer/${peer}`,
      detail: '',
      outcome: code,
    })
