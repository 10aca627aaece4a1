/**
 * The status of one container across its runs. Decides what follows an exit or a failed start: a retry with backoff, or
 * a final phase. It performs no IO. The container actor owns the record and carries out the transitions that it
 * returns.
 */
import { failureOf } from '../../diagnostics/errors.ts'
import type { ContainerRun, ContainerState, RunEnd } from '../../runtime/runtime.ts'
import { blockedPortsOf, CONFLICTS_MIN } from './blocked-ports.ts'
import type { RunHealth } from './checks.actor.ts'
import type { ContainerDeps } from './container-message.ts'
import { type ContainerPhase, type ContainerView, runFactsOf } from './container-view.ts'
import { formatError, formatRetry, lastRunText, refusedRunOf, waitReasonOf } from './reasons.ts'
import { engineDelayMs, exitActionOf, isFinalRefusal, restartDelayMs } from './restart.ts'

export type Transition = Pick<ContainerView, 'phase' | 'reason'> & { readonly retryAfterMs?: number }

export class ContainerRecord {
  phase: ContainerPhase = 'waiting'
  reason: string | null = null
  run: ContainerState | null = null
  health: RunHealth = { hasStarted: false, health: 'unknown', isReady: null, text: null }
  /** How the last run exited, or a notice about the current run. Displayed until a run is stable. */
  fault: string | null = null
  /** Why the last start failed. Displayed until a start succeeds. */
  startError: string | null = null
  trouble: ContainerView['trouble']
  restarts: number
  /** The next start replaces an earlier run, so it counts as a restart. */
  isRestart: boolean
  outOfMemory: boolean
  readonly #template: ContainerDeps['template']
  readonly #before: ContainerView
  #exitCode: number | null = null
  #startedAtMs: number | null
  #endedAtMs: number | null
  /** The id of a retained container that could not be started. */
  #unstartedId: string | null = null
  /** Exits and failed starts since the last stable run. */
  #failures = 0
  #engineRetries = 0
  #portConflicts = 0
  #blockedPorts: readonly string[] = []

  constructor({ template, before }: Pick<ContainerDeps, 'template' | 'before'>) {
    this.#template = template
    this.#before = before
    this.restarts = before.restarts
    this.isRestart = before.runtimeId !== null
    this.outOfMemory = before.outOfMemory
    this.#startedAtMs = before.startedAtMs
    this.#endedAtMs = before.endedAtMs
  }

  view(wasProven: boolean): ContainerView {
    return {
      name: this.#before.name,
      image: this.#template?.spec.image ?? null,
      phase: this.phase,
      runtimeId: this.run?.runtimeId ?? this.#unstartedId,
      exitCode: this.#exitCode,
      ...this.health,
      restarts: this.restarts,
      // An init container may have failed while it waited for a database. Once it succeeds, those failures do not count
      // against the pod.
      failures: this.phase === 'done' ? 0 : this.#failures,
      wasProven,
      blockedPorts: this.#blockedPorts,
      reason: this.reason,
      startedAtMs: this.#startedAtMs,
      endedAtMs: this.#endedAtMs,
      outOfMemory: this.outOfMemory,
      trouble: this.phase === 'running' ? this.health.trouble : this.trouble,
      ...runFactsOf(this.run),
    }
  }

  take(run: ContainerState): void {
    this.run = run
    // If the container was already running before the daemon restarted, keep its recorded start time. The runtime's
    // container list may report that time with less precision.
    if (this.#startedAtMs === null || run.runtimeId !== this.#before.runtimeId)
      this.#startedAtMs = run.startedAtMs
  }

  noteRunning(run: ContainerState): void {
    this.take(run)
    this.#exitCode = null
    this.#endedAtMs = null
    this.outOfMemory = false
    this.#engineRetries = 0
    this.#portConflicts = 0
    this.#blockedPorts = []
    this.startError = null
    this.trouble = undefined
  }

  /** The run has lasted long enough to reset the backoff. */
  noteStable(): void {
    this.#failures = 0
    this.fault = null
  }

  noteStopped(end: RunEnd | null, nowMs: number): void {
    this.health = { ...this.health, health: 'unknown' }
    if (this.run !== null) this.#exitCode = end?.exitCode ?? this.#exitCode
    this.#endedAtMs ??= nowMs
  }

  noteExit(code: number | null, why: string, nowMs: number): Transition {
    this.#exitCode = code
    this.#endedAtMs ??= nowMs
    const action = exitActionOf(this.#template?.restart() ?? null, code, this.#failures)
    if (action === 'restart') {
      this.fault = lastRunText(why)
      return this.#delay(why, this.#countFailure())
    }
    this.health = { ...this.health, health: action === 'succeeded' ? 'none' : 'unhealthy' }
    return action === 'succeeded' ? { phase: 'done', reason: null } : { phase: 'failed', reason: why }
  }

  noteStartFailure(thrown: unknown, run: ContainerRun | null): Transition {
    const template = this.#template
    const failure = failureOf(thrown)
    const created = refusedRunOf(failure)
    const why = created?.message ?? formatError(failure)
    this.trouble = waitReasonOf(failure)
    if (failure.code === 'E_RUNTIME_UNAVAILABLE') return this.retryEngine('waiting', why)
    if (failure.code === 'E_PORT_IN_USE') {
      const isBlocked = ++this.#portConflicts >= CONFLICTS_MIN
      if (isBlocked) this.#blockedPorts = blockedPortsOf(failure, run?.pod.ports ?? [])
      const isFixedPort = template?.isKept === true && template.spec.ports.some(({ host }) => host !== null)
      // A port conflict is not the container's fault, so it uses up no attempt if the leader can pick another port or
      // node.
      if (!(isFixedPort && isBlocked)) return this.#retryStart(why, engineDelayMs(this.#portConflicts - 1))
    }
    if (!template?.isKept && !isFinalRefusal(template?.restart() ?? null, failure.code, this.#failures))
      return this.#retryStart(why, this.#countFailure())
    this.health = { ...this.health, health: 'unhealthy' }
    this.#unstartedId = created?.runtimeId ?? null
    this.#exitCode = created?.exitCode ?? null
    return { phase: 'failed', reason: why }
  }

  /** An engine failure has its own backoff and uses up none of the container's attempts. */
  retryEngine(phase: ContainerPhase, reason: string): Transition {
    return { phase, reason, retryAfterMs: engineDelayMs(this.#engineRetries++) }
  }

  /** Counts a failure and returns the backoff before the next attempt. */
  #countFailure(): number {
    const earlier = this.#failures++
    return this.#template === null ? 0 : restartDelayMs(this.#template.restart(), earlier)
  }

  #retryStart(why: string, delayMs: number): Transition {
    this.run = null
    this.startError = formatRetry(why, delayMs)
    return this.#delay(why, delayMs)
  }

  #delay(why: string, delayMs: number): Transition {
    this.isRestart ||= this.run !== null
    this.health = { ...this.health, health: this.run === null ? 'unknown' : 'unhealthy' }
    return { phase: 'delayed', reason: formatRetry(why, delayMs), retryAfterMs: delayMs }
  }
}
