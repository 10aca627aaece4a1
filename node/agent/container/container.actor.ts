/**
 * One container of one pod: prepares, starts, watches, restarts and stops it. One runtime call at a time; what is
 * wanted meanwhile (`isStopping`) is obeyed when the call has answered, so that nothing is left running behind.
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
import { exitText } from './reasons.ts'

type Context = ActorContext<ContainerMessage>
type Exit = Pick<ContainerState, 'exitCode' | 'outOfMemory'>

/** What it waits for is told when it changes; keys of secrets are not. */
const OBJECTS_RETRY_MS = 10_000

export const containerActor = (deps: ContainerDeps): Behavior<ContainerMessage> => {
  const { key, template, runtime, prober, owner } = deps
  const record = new ContainerRecord(deps)
  let isStopping = false
  let isRemoved = false
  let { stopGraceMs } = deps
  /** A runtime call is under way. */
  let isBusy = false
  /** Grows with each wait, so that a timer of a former one is ignored. */
  let turn = 0
  let launching: ActorRef<LaunchMessage> | null = null
  const checks = new RunChecks({ key, prober, template })
  let halting: { readonly ref: ActorRef<HaltMessage>; readonly then: 'restart' | 'stopped' } | null = null
  /** Names its children. */
  let childCount = 0
  /** An exit that was told before the start's own answer arrived. */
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
    ctx.after(delayMs, { type: 'container/Due', turn: ++turn })
  }

  const begin = (ctx: Context): void => {
    if (template === null) return enter('failed', 'its workload was removed before it was started')
    turn++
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

  /** A stop that was asked for meanwhile comes before anything else. */
  const launched = ({ result, run }: LaunchEvent & { type: 'launch/Ended' }, ctx: Context): void => {
    isBusy = false
    launching = null
    if (isStopping || result.type === 'cancelled') return halt('stopped', ctx)
    if (result.type === 'started') return started(result.state, ctx)
    if (result.type === 'refused') return follow(record.noteStartFailure(result.thrown, run), ctx)
    record.trouble = result.trouble
    follow({ phase: 'waiting', reason: result.reason, retryAfterMs: OBJECTS_RETRY_MS }, ctx)
  }

  /** Once it has started, what waits for it does not wait again. */
  const learn = ({ hasStarted, ...health }: RunHealth): void => {
    record.health = { ...health, hasStarted: record.health.hasStarted || hasStarted }
    checks.note(record.health)
  }

  const runs = (state: ContainerState, isAdopted: boolean, ctx: Context): void => {
    record.noteRunning(state)
    beginChecks(state, isAdopted ? deps.before : null, ctx)
    settleLater(state.runtimeId, ctx)
  }

  const beginChecks = (run: ContainerState, before: RunBefore | null, ctx: Context): void => {
    // Without a template nobody checks it, so what was found out last stands: an update may leave it here for long.
    const { hasStarted, health, isReady } = deps.before
    learn(checks.begin(run, before, ctx) ?? { hasStarted, health, isReady, text: null })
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
    const wellMs = template?.restart().backoffMsMax ?? 0
    if (wellMs > 0) ctx.after(wellMs, { type: 'container/Settled', runtimeId })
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

  /** It ended by itself. */
  const exitedWith = (exit: Exit, ctx: Context): void => {
    record.outOfMemory = exit.outOfMemory
    ended(exit.exitCode, exitText(exit.exitCode, exit.outOfMemory), ctx)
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
    turn++
    isBusy = true
    // Who wanted the stop says why; what was wrong before is no reason any more.
    if (then === 'stopped') enter('stopping', phase === 'stopping' ? reason : null)
    const options = { preStop, graceMs: stopGraceMs, isRemoved: then === 'stopped' && isRemoved }
    const create = () => haltActor({ key, runtime, prober, ...options, owner: ctx.self })
    const ref = ctx.spawn(`halt-${++childCount}`, create, { onCrash: 'escalate' })
    halting = { ref, then }
  }

  const checked = ({ runtimeId, now: next, mustEnd }: ChecksEvent, ctx: Context): void => {
    if (runtimeId !== steadyRun()?.runtimeId) return
    learn(next)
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
    // Whatever the code was, the run was ended because it was not well.
    ended(null, record.reason ?? 'health check failed', ctx)
  }

  const exited = (message: ContainerExited, ctx: Context): void => {
    if (record.phase === 'starting') earlyExit = message
    if (message.runtimeId === record.run?.runtimeId) halting?.ref.send({ type: 'halt/Exited' })
    if (message.runtimeId === steadyRun()?.runtimeId) exitedWith(message, ctx)
  }

  /** Compares with a listing: catches an exit whose event was lost while the engine or this program was away. */
  const audit = (asked: string | null, found: ContainerState | null, ctx: Context): void => {
    if (steadyRun()?.runtimeId !== asked) return
    if (found === null) return ended(null, 'the container is gone', ctx)
    if (found.state === 'exited') return exitedWith(found, ctx)
    if (found.runtimeId === asked) return paused(found.isPaused === true, ctx)
    // A start of a former life of this program arrived late and took the place.
    endChecks(ctx)
    runs(found, true, ctx)
  }

  const adopt = (found: ContainerState | null, ctx: Context): void => {
    if (isStopping) return halt('stopped', ctx)
    if (found === null) return begin(ctx)
    record.isRestart = true
    if (found.state === 'running') return runs(found, true, ctx)
    record.take(found)
    exitedWith(found, ctx)
  }

  const started = (state: ContainerState, ctx: Context): void => {
    if (record.isRestart) record.restarts++
    record.isRestart = true
    runs(state, false, ctx)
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
    const isWaiting = (record.phase === 'waiting' && turn > 0) || record.phase === 'stopping'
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
          return audit(message.asked, message.found, ctx)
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
          return message.turn === turn && !isBusy ? due(ctx) : undefined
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
