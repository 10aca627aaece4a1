/** Waits until a batch has ended, shows how far it is, and tells the result. */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../../node/diagnostics/errors.ts'
import type { PodView, WorkloadView } from '../../node/dialects/native/schema.ts'
import type { CommandContext } from '../command.ts'
import { errorText } from '../output/error.ts'
import { escapeLine } from '../output/escape.ts'
import type { Style } from '../output/style.ts'
import type { Terminal } from '../output/terminal.ts'
import { elapsed } from '../output/time.ts'
import { type Goal, waitForRollout } from '../rollout.ts'
import { doesNotFit, withEngineCure } from '../rollout-failures.ts'

const POLL_MS = 250
/** Of a batch that takes long. */
const POLL_MS_MAX = 2_000
/** How long nothing may run before that is the answer: a node may be about to join. */
const PATIENCE_MS = 3_000
const LOST_ANSWERS_MAX = 60

type Ended = NonNullable<WorkloadView['batch']>

/**
 * Resolves with 0 when the batch has succeeded. When its only pod has failed, with the exit code of its container. Throws Failure:
 * E_DEPLOY_FAILED, E_PLACEMENT (nothing fits), E_TIMEOUT. After Ctrl-C the batch goes on, and the result is 130.
 */
export const waitForBatch = async (goal: Goal, session: CommandContext): Promise<number> => {
  const { client, signal, terminal, errorStyle, ownName } = session
  const startedMs = performance.now()
  const line = new BatchLine(terminal, errorStyle)
  let last: WorkloadView | null = null
  let idleSinceMs: number | null = null
  let lostAnswers = 0
  const look = async (): Promise<WorkloadView | null> => {
    try {
      const workload = await client.workload(goal.workload)
      lostAnswers = 0
      return workload.modifiedIndex < goal.index ? null : workload
    } catch (thrown) {
      if (last !== null && thrown instanceof Failure && thrown.code === 'E_NOT_FOUND')
        throw wasRemoved(goal.workload)
      const isPassing =
        thrown instanceof Failure && ['E_UNREACHABLE', 'E_NO_LEADER', 'E_BUSY'].includes(thrown.code)
      if (!isPassing || ++lostAnswers > LOST_ANSWERS_MAX) throw thrown
      return null
    }
  }
  try {
    for (;;) {
      const nowMs = performance.now()
      const workload = await look()
      last = workload ?? last
      const batch = workload?.batch ?? null
      if (workload !== null) {
        // While a member is too old for the end of batches.
        if (batch === null && workload.running > 0) return await waitForRollout(goal, session)
        line.show(workload, nowMs - startedMs)
        if (batch !== null && batch.state !== 'running') {
          line.end()
          return await tellEnd(workload, batch, session)
        }
        const isIdle = workload.pending.length > 0 && workload.running === 0 && workload.healthy === 0
        idleSinceMs = isIdle ? (idleSinceMs ?? nowMs) : null
        if (idleSinceMs !== null && nowMs - idleSinceMs >= PATIENCE_MS) throw doesNotFit(workload)
      }
      await pause(Math.min(POLL_MS_MAX, POLL_MS + (nowMs - startedMs) / 20), undefined, { signal })
    }
  } catch (thrown) {
    line.end()
    if (!signal.aborted) throw await withEngineCure(thrown, goal.workload, session)
    if (signal.reason instanceof Failure) throw timedOut(goal.workload, last, signal.reason)
    terminal.note(
      `detached: ${goal.workload} goes on by itself. Look again: ${ownName} workloads -w ${goal.workload}\n`,
    )
    return 130
  }
}

const wasRemoved = (name: string): Failure =>
  new Failure('E_NOT_FOUND', {
    message: `${name} was removed before its result could be read`,
    try: `tutti events · a later removal: --remove-after 1m`,
  })

const timedOut = (name: string, last: WorkloadView | null, { message }: Failure): Failure =>
  new Failure('E_TIMEOUT', {
    message: `${name} has not ended yet: ${last?.batch?.succeeded ?? 0} of ${last?.wanted ?? '?'} succeeded`,
    why: message,
    try: `it goes on by itself; look again: tutti workloads -w ${name}`,
  })

const tellEnd = async (workload: WorkloadView, batch: Ended, session: CommandContext): Promise<number> => {
  const { terminal, errorStyle, ownName } = session
  const { name, spec } = workload
  if (batch.state === 'succeeded') {
    const took = elapsed((batch.endedAtMs ?? batch.startedAtMs) - batch.startedAtMs)
    const next = `what it printed: ${ownName} logs ${name} · again: ${ownName} restart ${name}`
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
    try: `tutti logs ${failed?.name ?? name} · tutti explain ${failed?.name ?? name} · again: tutti restart ${name}`,
  })
  const exitCode = spec.count === 1 ? exitCodeOf(failed) : null
  if (exitCode === null) throw failure
  terminal.note(errorText(failure, errorStyle, ownName))
  return exitCode
}

/** Null: it has none but 0. */
const exitCodeOf = (pod: PodView | undefined): number | null =>
  pod?.containers.find(({ exitCode }) => exitCode !== null && exitCode !== 0)?.exitCode ?? null

/** Where no terminal shows it, such as in the log of a build. */
const EVERY_MS = 10_000

/** The progress as one line: drawn again in place on a terminal, now and then otherwise. */
class BatchLine {
  readonly #terminal: Terminal
  readonly #style: Style
  #isDrawn = false
  #told = ''
  #toldMs = Number.NEGATIVE_INFINITY

  constructor(terminal: Terminal, style: Style) {
    this.#terminal = terminal
    this.#style = style
  }

  show(workload: WorkloadView, nowMs: number): void {
    const text = textOf(workload)
    if (this.#terminal.isErrorTTY) {
      const line = ` ${this.#style.state('running')}  ${text}  ${elapsed(nowMs)}`
      this.#terminal.note(`${this.#isDrawn ? '\u001b[1A\u001b[0J' : ''}${line}\n`)
      this.#isDrawn = true
      return
    }
    if (text === this.#told || nowMs - this.#toldMs < EVERY_MS) return
    this.#told = text
    this.#toldMs = nowMs
    this.#terminal.note(` ${text}  ${elapsed(nowMs)}\n`)
  }

  /** The last line stays. */
  end(): void {
    this.#isDrawn = false
  }
}

/** `job 3/10 succeeded, 2 running, 1 failed`. */
const textOf = ({ name, batch, spec, running, failed, failing = 0, pending }: WorkloadView): string => {
  const parts = [
    `${batch?.succeeded ?? 0}/${spec.count} succeeded`,
    ...(running > 0 ? [`${running} running`] : []),
    ...(failed > 0 ? [`${failed} failed`] : []),
    ...(failing > 0 ? [`${failing} tried again`] : []),
    ...(pending[0] === undefined ? [] : [`${pending.length} waiting: ${pending[0].reason}`]),
  ]
  return escapeLine(`${name} ${parts.join(', ')}`)
}
