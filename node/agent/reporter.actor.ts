/**
 * Writes pod status reports to the Raft log. Reports are batched, coalesced to the latest one per pod, and resent until
 * the replicated state matches. They are idempotent, so duplicates are harmless and retries never stop.
 */
import {
  backoffMs,
  isEnded,
  type NodeId,
  type Pod,
  type PodId,
  type PodReport,
} from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { failureOf, unreachable } from '../diagnostics/errors.ts'

export type ReporterMessage =
  | { readonly type: 'reporter/Report'; readonly report: PodReport }
  | PrivateMessage

type PrivateMessage =
  | { readonly type: 'reporter/Sent'; readonly batch: readonly PodReport[] }
  | { readonly type: 'reporter/SendFailed'; readonly thrown: unknown }
  | { readonly type: 'reporter/Retry' }
  | { readonly type: 'reporter/Compare' }

export type ReporterDeps = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'submit'>
}

/** One command carries at most this many reports, so that it stays small. */
const BATCH_MAX = 128
const SUBMIT_TIMEOUT_MS = 5_000
const RETRY_MS = 100
const RETRY_MS_MAX = 3_000
/** How often the replicated pod records are compared with the latest reports. */
const COMPARE_INTERVAL_MS = 5_000

export const reporterActor = ({ self, consensus }: ReporterDeps): Behavior<ReporterMessage> => {
  /** The latest report of each pod, retained until the pod's record is terminal or deleted. */
  const latest = new Map<PodId, PodReport>()
  const unsent = new Set<PodId>()
  let isSending = false
  let failures = 0
  /** The adaptive batch size: halved when a batch is too large for a log entry, doubled after each success. */
  let batchMax = BATCH_MAX

  const send = (ctx: ActorContext<ReporterMessage>): void => {
    if (isSending || unsent.size === 0) return
    const reports = [...unsent].slice(0, batchMax).flatMap(id => latest.get(id) ?? [])
    isSending = true
    ctx.pipe(
      consensus.submit(
        { type: 'pod/Report', atMs: ctx.wallMs(), node: self, reports },
        { timeoutMs: SUBMIT_TIMEOUT_MS },
      ),
      outcome => {
        if (!outcome.ok) ctx.log.warn('pod reports were rejected', { refusal: outcome.refusal.message })
        return { type: 'reporter/Sent', batch: reports }
      },
      thrown => ({ type: 'reporter/SendFailed', thrown }),
    )
  }

  const sent = (batch: readonly PodReport[]): void => {
    isSending = false
    failures = 0
    batchMax = Math.min(BATCH_MAX, 2 * batchMax)
    // A pod that has a newer report stays queued.
    for (const report of batch) if (latest.get(report.id) === report) unsent.delete(report.id)
  }

  const retryLater = (thrown: unknown, ctx: ActorContext<ReporterMessage>): void => {
    const failure = failureOf(thrown)
    if (failure.code === 'E_TOO_LARGE') batchMax = Math.max(1, Math.floor(batchMax / 2))
    const delayMs = backoffMs(RETRY_MS, RETRY_MS_MAX, failures++)
    ctx.log.debug('pod reports are delayed', { count: unsent.size, delayMs, error: failure.message })
    ctx.after(delayMs, { type: 'reporter/Retry' })
  }

  const compare = (): void => {
    const { pods } = consensus.state()
    for (const [id, report] of latest) {
      const row = pods.get(id)
      if (row === undefined || isEnded(row.state)) forget(id)
      else if (!isRecorded(row, report)) unsent.add(id)
    }
  }

  const forget = (id: PodId): void => {
    latest.delete(id)
    unsent.delete(id)
  }

  return {
    start(ctx) {
      ctx.after(COMPARE_INTERVAL_MS, { type: 'reporter/Compare' })
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'reporter/Report':
          latest.set(message.report.id, message.report)
          unsent.add(message.report.id)
          return send(ctx)
        case 'reporter/Sent':
          sent(message.batch)
          return send(ctx)
        case 'reporter/SendFailed':
          return retryLater(message.thrown, ctx)
        case 'reporter/Retry':
          isSending = false
          return send(ctx)
        case 'reporter/Compare':
          compare()
          ctx.after(COMPARE_INTERVAL_MS, message)
          return send(ctx)
        default:
          return unreachable(message)
      }
    },
  }
}

/**
 * Whether the pod's record already reflects the report. The leader's reason for a stop is not overwritten by a report
 * without a reason.
 */
const isRecorded = (row: Pod, report: PodReport): boolean =>
  row.restarts >= report.restarts &&
  (row.reason === report.reason || (report.reason === null && row.desired === 'stopped')) &&
  row.state === report.state &&
  row.health === report.health &&
  row.failures === report.failures &&
  (report.address === undefined || row.address === report.address) &&
  JSON.stringify(row.blockedPorts) === JSON.stringify(report.blockedPorts) &&
  JSON.stringify(row.containers) === JSON.stringify(report.containers)
