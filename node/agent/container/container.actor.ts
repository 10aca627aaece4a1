/**
 * The actor for one container of a pod: it prepares, starts, monitors, restarts and stops the container. It makes one
 * runtime call at a time. A stop that is requested during a call (`isStopping`) takes effect when the call returns, so
 * that no container is leaked.
 */
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import { failureOf, unreachable } from '../../diagnostics/errors.ts'
import type { ContainerState, RunEnd } from '../../runtime/runtime.ts'
import { type ChecksEvent, type RunBefore, RunChecks, type RunHealth } from './checks.actor.ts'
import type { ContainerDeps, ContainerExited, ContainerMessage } from './container-message.ts'
import { ContainerRecord, type Transition } from './container-record.ts'
import type { ContainerPhase } from './container-view.ts'
import { type HaltMessage, haltActor } from './halt.actor.ts'
import { type LaunchEvent, type LaunchMessage, launchActor } from './launch.actor.ts'
import { formatExit } from './reasons.ts'

type Context = ActorContext<ContainerMessage>
type Exit = Pick<ContainerState, 'exitCode' | 'outOfMemory'>

/**
 * The poll interval for a missing dependency. A changed config triggers a retry at once, but the arrival of a secret's
 * decryption key does not.
 */
const OBJECTS_RETRY_MS = 10_000

export const containerActor = (deps: ContainerDeps): Behavior<ContainerMessage> => {
  const { key, template, runtime, prober, owner } = deps
  const record = new ContainerRecord(deps)
  let isStopping = false
  let isRemoved = false
  let { stopGraceMs } = deps
  /** A runtime call is in flight. */
  let isBusy = false
  /** Incremented for each timer, so that stale timers are ignored. */
  let epoch = 0
  let launching: ActorRef<LaunchMessage> | null = null
  const checks = new RunChecks({ key, prober, template })
  let halting: { readonly ref: ActorRef<HaltMessage>; readonly then: 'restart' | 'stopped' } | null = null
  /** A counter for unique names of child actors. */
  let childCount = 0
  /** An exit event that arrived before the start call returned. */
  let earlyExit: ContainerExited | null = null

  const enter = (phase: ContainerPhase, reason: string | null): void => {
    record.phase = phase
    record.reason = reason
    owner.send({ type: 'container/Changed', view: record.view(checks.wasProven) })
  }

  const follow = ({ phase, reason, retryAfterMs }: Transition, ctx: Context): void => {
    enter(phase, reason)
    if (retryAfterMs !== undefined) waitFor(retryAfterMs, ctx)
  }

  /** The current run, unless a runtime call is about to replace or stop it. */
  const steadyRun = (): ContainerState | null => (record.phase === 'running' && !isBusy ? record.run : null)

  const waitFor = (delayMs: number, ctx: Context): void => {
    ctx.after(delayMs, { type: 'container/Due', epoch: ++epoch })
  }

  const begin = (ctx: Context): void => {
    if (template === null) return enter('failed', 'its workload was removed before it was started')
    epoch++
    isBusy = true
    earlyExit = null
    const { assign } = template
    const create = () => launchActor({ assign, runtime, owner: ctx.self })
    launching = ctx.spawn(`launch-${++childCount}`, create, { onCrash: 'escalate' })
  }

  const advanced = ({ phase: next, text, remark }: LaunchEvent & { type: 'launch/Advanced' }): void => {
    if (isStopping) return
    record.fault ??= remark
    enter(next, text ?? record.startError ?? record.fault)
  }

  /** Handles the result of a launch. A stop that was requested meanwhile takes precedence. */
  const launched = ({ result, run }: LaunchEvent & { type: 'launch/Ended' }, ctx: Context): void => {
    isBusy = false
    launching = null
    if (isStopping || result.type === 'cancelled') return halt('stopped', ctx)
    if (result.type === 'started') return started(result.state, ctx)
    if (result.type === 'refused') return follow(record.noteStartFailure(result.thrown, run), ctx)
    record.trouble = result.trouble
    follow({ phase: 'waiting', reason: result.reason, retryAfterMs: OBJECTS_RETRY_MS }, ctx)
  }

  /**
   * Records the run's health. `hasStarted` stays true once set, so dependent containers do not wait again after a
   * restart.
   */
  const recordHealth = ({ hasStarted, ...health }: RunHealth): void => {
    record.health = { ...health, hasStarted: record.health.hasStarted || hasStarted }
    checks.note(record.health)
  }

  const onRunning = (state: ContainerState, isAdopted: boolean, ctx: Context): void => {
    record.noteRunning(state)
    beginChecks(state, isAdopted ? deps.before : null, ctx)
    settleLater(state.runtimeId, ctx)
  }

  const beginChecks = (run: ContainerState, before: RunBefore | null, ctx: Context): void => {
    // Without a template nothing probes the container, so the last known health stays. An update may leave the pod here
    // for a long time.
    const { hasStarted, health, isReady } = deps.before
    recordHealth(checks.begin(run, before, ctx) ?? { hasStarted, health, isReady, text: null })
    enter('running', record.fault ?? record.health.text)
  }

  const recheck = (ctx: Context): void => {
    const run = steadyRun()
    if (run !== null && checks.isOutdated()) beginChecks(run, record.health, ctx)
  }

  const paused = (isPaused: boolean, ctx: Context): void => {
    const current = steadyRun()
    if (current === null || isPaused === (current.isPaused === true)) return
    const { isPaused: _, ...run } = current
    record.run = isPaused ? { ...run, isPaused } : run
    checks.begin(record.run, record.health, ctx)
    enter('running', record.reason)
  }

  const settleLater = (runtimeId: string, ctx: Context): void => {
    const stableMs = template?.restart().backoffMsMax ?? 0
    if (stableMs > 0) ctx.after(stableMs, { type: 'container/Settled', runtimeId })
  }

  const settled = (runtimeId: string, ctx: Context): void => {
    if (record.phase !== 'running' || record.run?.runtimeId !== runtimeId) return
    const { health, text } = record.health
    if (health !== 'healthy' && health !== 'none') return settleLater(runtimeId, ctx)
    record.noteStable()
    enter('running', text)
  }

  const endChecks = (ctx: Context): void => {
    checks.end(ctx)
    record.health = {
      ...record.health,
      text: null,
      isReady: template?.spec.readiness === undefined ? null : false,
    }
  }

  /** Handles a container that exited on its own. */
  const exitedWith = (exit: Exit, ctx: Context): void => {
    record.outOfMemory = exit.outOfMemory
    ended(exit.exitCode, formatExit(exit.exitCode, exit.outOfMemory), ctx)
  }

  const ended = (code: number | null, why: string, ctx: Context): void => {
    endChecks(ctx)
    follow(record.noteExit(code, why, ctx.wallMs()), ctx)
  }

  const halt = (then: 'restart' | 'stopped', ctx: Context): void => {
    const { phase, run, reason } = record
    const hook = template?.spec.hooks?.preStop
    const preStop =
      phase === 'running' && hook !== undefined && run !== null
        ? { hook, target: { key, ...run.probe } }
        : null
    endChecks(ctx)
    epoch++
    isBusy = true
    // Clear the earlier failure reason: the requester of the stop supplies the reason now.
    if (then === 'stopped') enter('stopping', phase === 'stopping' ? reason : null)
    const options = { preStop, graceMs: stopGraceMs, isRemoved: then === 'stopped' && isRemoved }
    const create = () => haltActor({ key, runtime, prober, ...options, owner: ctx.self })
    const ref = ctx.spawn(`halt-${++childCount}`, create, { onCrash: 'escalate' })
    halting = { ref, then }
  }

  const checked = ({ runtimeId, now: next, mustEnd }: ChecksEvent, ctx: Context): void => {
    if (runtimeId !== steadyRun()?.runtimeId) return
    recordHealth(next)
    enter('running', next.text ?? record.fault)
    if (mustEnd) halt('restart', ctx)
  }

  const halted = (end: RunEnd | null, ctx: Context): void => {
    const then = halting?.then
    halting = null
    isBusy = false
    if (isStopping && then === 'restart') return halt('stopped', ctx)
    if (then === 'stopped') {
      record.noteStopped(isRemoved ? null : end, ctx.wallMs())
      return enter('stopped', null)
    }
    // The run was stopped for a restart, usually after a failed check, so it counts as a failure whatever its exit
    // code.
    ended(null, record.reason ?? 'health check failed', ctx)
  }

  const exited = (message: ContainerExited, ctx: Context): void => {
    if (record.phase === 'starting') earlyExit = message
    if (message.runtimeId === record.run?.runtimeId) halting?.ref.send({ type: 'halt/Exited' })
    if (message.runtimeId === steadyRun()?.runtimeId) exitedWith(message, ctx)
  }

  /**
   * Compares the run with a runtime listing, to catch an exit whose event was lost while the engine or the daemon was
   * down.
   */
  const audit = (runId: string | null, found: ContainerState | null, ctx: Context): void => {
    if (steadyRun()?.runtimeId !== runId) return
    if (found === null) return ended(null, 'the container is gone', ctx)
    if (found.state === 'exited') return exitedWith(found, ctx)
    if (found.runtimeId === runId) return paused(found.isPaused === true, ctx)
    // A start that a previous daemon process requested has completed late and replaced the run.
    endChecks(ctx)
    onRunning(found, true, ctx)
  }

  const adopt = (found: ContainerState | null, ctx: Context): void => {
    if (isStopping) return halt('stopped', ctx)
    if (found === null) return begin(ctx)
    record.isRestart = true
    if (found.state === 'running') return onRunning(found, true, ctx)
    record.take(found)
    exitedWith(found, ctx)
  }

  const started = (state: ContainerState, ctx: Context): void => {
    if (record.isRestart) record.restarts++
    record.isRestart = true
    onRunning(state, false, ctx)
    const early = earlyExit?.runtimeId === state.runtimeId ? earlyExit : null
    earlyExit = null
    if (early !== null) exited(early, ctx)
    else if (state.state === 'exited') exitedWith(state, ctx)
  }

  const stopNow = (ctx: Context): void => {
    isStopping = true
    launching?.send({ type: 'launch/Cancel' })
    if (!isBusy) halt('stopped', ctx)
  }

  const due = (ctx: Context): void => {
    if (isStopping) return halt('stopped', ctx)
    if (record.phase === 'running') return halt('restart', ctx)
    begin(ctx)
  }

  const tryNow = (ctx: Context): void => {
    const isWaiting = (record.phase === 'waiting' && epoch > 0) || record.phase === 'stopping'
    if (isWaiting && !isBusy) due(ctx)
  }

  const recycle = (ctx: Context): void => {
    if (steadyRun() === null) return
    record.reason = 'restarted with the first container of its pod'
    halt('restart', ctx)
  }

  const haltFailed = (thrown: unknown, ctx: Context): void => {
    halting = null
    isBusy = false
    follow(record.retryEngine(record.phase, failureOf(thrown).message), ctx)
  }

  return {
    receive(message, ctx) {
      switch (message.type) {
        case 'container/Begin':
          return adopt(message.found, ctx)
        case 'container/Audited':
          return audit(message.runId, message.found, ctx)
        case 'container/Exited':
          return exited(message, ctx)
        case 'container/Paused':
          return paused(message.isPaused, ctx)
        case 'container/Recycle':
          return recycle(ctx)
        case 'container/TryNow':
          return tryNow(ctx)
        case 'container/Recheck':
          return recheck(ctx)
        case 'container/Stop':
          isRemoved = message.isRemoved
          stopGraceMs = message.graceMs
          return stopNow(ctx)
        case 'launch/Advanced':
          return advanced(message)
        case 'launch/Ended':
          return launched(message, ctx)
        case 'halt/Done':
          return halted(message.end, ctx)
        case 'halt/Failed':
          return haltFailed(message.thrown, ctx)
        case 'container/Due':
          return message.epoch === epoch && !isBusy ? due(ctx) : undefined
        case 'container/Settled':
          return settled(message.runtimeId, ctx)
        case 'checks/Changed':
          return checked(message, ctx)
        default:
          return unreachable(message)
      }
    },
  }
}
