/** Waits for a batch to complete, shows its progress, and reports the result. */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { PodView, WorkloadView } from '../../node/dialects/native/schema/api.ts'
import type { CommandContext } from '../command.ts'
import { errorText } from '../output/error.ts'
import { escapeLine } from '../output/escape.ts'
import type { Style } from '../output/style.ts'
import type { Terminal } from '../output/terminal.ts'
import { elapsed } from '../output/time.ts'
import { type Goal, waitForRollout } from '../rollout.ts'
import { doesNotFit, withEngineHint } from '../rollout-failures.ts'

const POLL_MS = 250
/** The poll interval grows up to this limit while a batch runs. */
const POLL_MS_MAX = 2_000
/** How long all pods may be pending before placement is reported as failed. A node may be about to join. */
const PENDING_TIMEOUT_MS = 3_000
const POLL_FAILURES_MAX = 60

type BatchStatus = NonNullable<WorkloadView['batch']>

/**
 * Resolves with 0 when the batch succeeds, or with the container's exit code when its only pod fails. Throws
 * E_DEPLOY_FAILED, E_PLACEMENT (no node fits) or E_TIMEOUT. On Ctrl-C the batch keeps running, and the result is 130.
 */
export const waitForBatch = async (goal: Goal, session: CommandContext): Promise<number> => {
  const { client, signal, terminal, errorStyle, ownName } = session
  const startedMs = performance.now()
  const line = new BatchLine(terminal, errorStyle)
  let last: WorkloadView | null = null
  let idleSinceMs: number | null = null
  let pollFailures = 0
  const poll = async (): Promise<WorkloadView | null> => {
    try {
      const workload = await client.workload(goal.workload)
      pollFailures = 0
      return workload.modifiedIndex < goal.index ? null : workload
    } catch (thrown) {
      if (last !== null && thrown instanceof Failure && thrown.code === 'E_NOT_FOUND')
        throw wasRemoved(goal.workload)
      const isPassing =
        thrown instanceof Failure && ['E_UNREACHABLE', 'E_NO_LEADER', 'E_BUSY'].includes(thrown.code)
      if (!isPassing || ++pollFailures > POLL_FAILURES_MAX) throw thrown
      return null
    }
  }
  try {
    for (;;) {
      const nowMs = performance.now()
      const workload = await poll()
      last = workload ?? last
      const batch = workload?.batch ?? null
      if (workload !== null) {
        // The cluster does not track batch completion while one of its members runs a version that is too old.
        if (batch === null && workload.running > 0) return await waitForRollout(goal, session)
        line.show(workload, nowMs - startedMs)
        if (batch !== null && batch.state !== 'running') {
          line.end()
          return await reportResult(workload, batch, session)
        }
        const isIdle = workload.pending.length > 0 && workload.running === 0 && workload.healthy === 0
        idleSinceMs = isIdle ? (idleSinceMs ?? nowMs) : null
        if (idleSinceMs !== null && nowMs - idleSinceMs >= PENDING_TIMEOUT_MS) throw doesNotFit(workload)
      }
      await pause(Math.min(POLL_MS_MAX, POLL_MS + (nowMs - startedMs) / 20), undefined, { signal })
    }
  } catch (thrown) {
    line.end()
    if (!signal.aborted) throw await withEngineHint(thrown, goal.workload, session)
    if (signal.reason instanceof Failure) throw timedOut(goal.workload, last, signal.reason)
    terminal.note(
      `detached: ${goal.workload} continues in the background. To watch it: ${ownName} workloads -w ${goal.workload}\n`,
    )
    return 130
  }
}

const wasRemoved = (name: string): Failure =>
  new Failure('E_NOT_FOUND', {
    message: `${name} was removed before its result could be read`,
    try: `tutti events · to keep it longer: --remove-after 1m`,
  })

const timedOut = (name: string, last: WorkloadView | null, { message }: Failure): Failure =>
  new Failure('E_TIMEOUT', {
    message: `${name} has not completed yet: ${last?.batch?.succeeded ?? 0} of ${last?.wanted ?? '?'} succeeded`,
    why: message,
    try: `it continues in the background; to watch it: tutti workloads -w ${name}`,
  })

const reportResult = async (
  workload: WorkloadView,
  batch: BatchStatus,
  session: CommandContext,
): Promise<number> => {
  const { terminal, errorStyle, ownName } = session
  const { name, spec } = workload
  if (batch.state === 'succeeded') {
    const took = elapsed((batch.endedAtMs ?? batch.startedAtMs) - batch.startedAtMs)
    const next = `output: ${ownName} logs ${name} · run again: ${ownName} restart ${name}`
    terminal.note(
      `${errorStyle.done} ${escapeLine(name)} succeeded: ${batch.succeeded}/${spec.count} in ${took}\n    ${escapeLine(next)}\n`,
    )
    return 0
  }
  const pods = await session.client.pods({ workload: name, all: true })
  const failed = pods.findLast(pod => pod.state === 'failed' && pod.generation === workload.generation)
  const failure = new Failure('E_DEPLOY_FAILED', {
    message: `${name} failed: ${batch.succeeded}/${spec.count} succeeded`,
    why: batch.reason ?? 'its pods have failed',
    try: `tutti logs ${failed?.name ?? name} · tutti explain ${failed?.name ?? name} · run again: tutti restart ${name}`,
  })
  const exitCode = spec.count === 1 ? exitCodeOf(failed) : null
  if (exitCode === null) throw failure
  terminal.note(errorText(failure, errorStyle, ownName))
  return exitCode
}

/** The first non-zero exit code of the pod's containers, or null. */
const exitCodeOf = (pod: PodView | undefined): number | null =>
  pod?.containers.find(({ exitCode }) => exitCode !== null && exitCode !== 0)?.exitCode ?? null

/** The minimum interval between progress lines when stderr is not a terminal, such as in a CI log. */
const PRINT_EVERY_MS = 10_000

/** One line of progress. A terminal redraws it in place; other outputs get a new line periodically. */
class BatchLine {
  readonly #terminal: Terminal
  readonly #style: Style
  #isDrawn = false
  #printed = ''
  #printedMs = Number.NEGATIVE_INFINITY

  constructor(terminal: Terminal, style: Style) {
    this.#terminal = terminal
    this.#style = style
  }

  show(workload: WorkloadView, nowMs: number): void {
    const text = formatProgress(workload)
    if (this.#terminal.isErrorTTY) {
      const line = ` ${this.#style.state('running')}  ${text}  ${elapsed(nowMs)}`
      this.#terminal.note(`${this.#isDrawn ? '\u001b[1A\u001b[0J' : ''}${line}\n`)
      this.#isDrawn = true
      return
    }
    if (text === this.#printed || nowMs - this.#printedMs < PRINT_EVERY_MS) return
    this.#printed = text
    this.#printedMs = nowMs
    this.#terminal.note(` ${text}  ${elapsed(nowMs)}\n`)
  }

  /** Leaves the last line on the screen. */
  end(): void {
    this.#isDrawn = false
  }
}

/** Formats progress as `job 3/10 succeeded, 2 running, 1 failed`. */
const formatProgress = ({
  name,
  batch,
  spec,
  running,
  failed,
  failing = 0,
  pending,
}: WorkloadView): string => {
  const parts = [
    `${batch?.succeeded ?? 0}/${spec.count} succeeded`,
    ...(running > 0 ? [`${running} running`] : []),
    ...(failed > 0 ? [`${failed} failed`] : []),
    ...(failing > 0 ? [`${failing} retrying`] : []),
    ...(pending[0] === undefined ? [] : [`${pending.length} waiting: ${pending[0].reason}`]),
  ]
  return escapeLine(`${name} ${parts.join(', ')}`)
}
