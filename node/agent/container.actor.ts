/**
 * One container of one pod: prepares, starts, watches, restarts and stops it. One runtime call at a time; what is
 * wanted meanwhile (`isStopping`) is obeyed when the call has answered, so that nothing is left running behind.
 */
import type { ActorContext, ActorRef, Behavior } from '../actor/actor.ts'
import { failureOf, unreachable } from '../diagnostics/errors.ts'
import type { ContainerRun, ContainerState, RunEnd } from '../runtime/runtime.ts'
import { blockedPortsOf, REFUSALS_TOLD } from './blocked-ports.ts'
import { type ChecksEvent, type RunBefore, RunChecks, type RunHealth } from './checks.actor.ts'
import type { ContainerDeps, ContainerExited, ContainerMessage } from './container-message.ts'
import { type ContainerPhase, type ContainerView, runFactsOf } from './container-view.ts'
import { type HaltMessage, haltActor } from './halt.actor.ts'
import { type LaunchEvent, type LaunchMessage, launchActor } from './launch.actor.ts'
import { exitText, lastRunText, refusalText, refusedRunOf, retryText, troubleOf } from './reasons.ts'
import { engineDelayMs, exitActionOf, isFinalRefusal, restartDelayMs } from './restart.ts'

type Context = ActorContext<ContainerMessage>
type Exit = Pick<ContainerState, 'exitCode' | 'outOfMemory'>

/** What it waits for is told when it changes; keys of secrets are not. */
const OBJECTS_RETRY_MS = 10_000

export const containerActor = (deps: ContainerDeps): Behavior<ContainerMessage> => {
  const { key, template, runtime, prober, owner } = deps
  let phase: ContainerPhase = 'waiting'
  let current: ContainerState | null = null
  let exitCode: number | null = null
  let now: RunHealth = { hasStarted: false, health: 'unknown', isReady: null, text: null }
  let reason: string | null = null
  /** How the last run ended, or what is to be known of this one, until the next has run well; and why the last try gave no run, until one does. */
  let fault: string | null = null
  let refusal: string | null = null
  let trouble: ContainerView['trouble']
  /** A kept container that could not be started. */
  let refusedId: string | null = null
  let totalRestarts = deps.before.restarts
  let { startedAtMs, endedAtMs, outOfMemory } = deps.before
  let restartsSinceWell = 0
  let isStopping = false
  let isRemoved = false
  let { stopGraceMs } = deps
  /** A runtime call is under way. */
  let isBusy = false
  let retries = 0
  let portRefusals = 0
  let blockedPorts: readonly string[] = []
  /** Grows with each wait, so that a timer of a former one is ignored. */
  let turn = 0
  let launching: ActorRef<LaunchMessage> | null = null
  const checks = new RunChecks({ key, prober, template })
  let halting: { readonly ref: ActorRef<HaltMessage>; readonly then: 'restart' | 'stopped' } | null = null
  /** Names its children. */
  let childCount = 0
  /** An exit that was told before the start's own answer arrived. */
  let earlyExit: ContainerExited | null = null
  /** The next start replaces a run that has been, so it counts as a restart. */
  let isRestart = deps.before.runtimeId !== null

  const show = (): void =>
    owner.send({
      type: 'container/Changed',
      view: {
        name: key.container,
        image: template?.spec.image ?? null,
        phase,
        runtimeId: current?.runtimeId ?? refusedId,
        exitCode,
        ...now,
        restarts: totalRestarts,
        // An init container may have waited for a database, which is no fault of its pod.
        failures: phase === 'done' ? 0 : restartsSinceWell,
        wasProven: checks.wasProven,
        blockedPorts,
        reason,
        startedAtMs,
        endedAtMs,
        outOfMemory,
        trouble: phase === 'running' ? now.trouble : trouble,
        ...runFactsOf(current),
      },
    })

  const enter = (next: ContainerPhase, why: string | null): void => {
    phase = next
    reason = why
    show()
  }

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
    fault ??= remark
    enter(next, text ?? refusal ?? fault)
  }

  /** A stop that was asked for meanwhile comes before anything else. */
  const launched = ({ result, run }: LaunchEvent & { type: 'launch/Ended' }, ctx: Context): void => {
    isBusy = false
    launching = null
    if (isStopping || result.type === 'cancelled') return halt('stopped', ctx)
    if (result.type === 'started') return started(result.state, ctx)
    if (result.type === 'refused') return refused(result.thrown, run, ctx)
    ;({ trouble } = result)
    enter('waiting', result.reason)
    waitFor(OBJECTS_RETRY_MS, ctx)
  }

  const take = (state: ContainerState): void => {
    current = state
    // A listing may tell the time less exactly than the start did.
    if (startedAtMs === null || state.runtimeId !== deps.before.runtimeId) startedAtMs = state.startedAtMs
  }

  /** Once it has started, what waits for it does not wait again. */
  const learn = ({ hasStarted, ...health }: RunHealth): void => {
    now = { ...health, hasStarted: now.hasStarted || hasStarted }
    checks.note(now)
  }

  const runs = (state: ContainerState, isAdopted: boolean, ctx: Context): void => {
    take(state)
    exitCode = null
    endedAtMs = null
    outOfMemory = false
    retries = 0
    portRefusals = 0
    blockedPorts = []
    refusal = null
    trouble = undefined
    beginChecks(state, isAdopted ? deps.before : null, ctx)
    settleLater(state.runtimeId, ctx)
  }

  const beginChecks = (run: ContainerState, before: RunBefore | null, ctx: Context): void => {
    // Without a template nobody checks it, so what was found out last stands: an update may leave it here for long.
    learn(checks.begin(run, before, ctx) ?? { ...deps.before, text: null })
    enter('running', fault ?? now.text)
  }

  const recheck = (ctx: Context): void => {
    if (phase === 'running' && !isBusy && current !== null && checks.isOutdated())
      beginChecks(current, now, ctx)
  }

  const paused = (isPaused: boolean, ctx: Context): void => {
    if (phase !== 'running' || isBusy || current === null || isPaused === (current.isPaused === true)) return
    const { isPaused: _, ...run } = current
    current = isPaused ? { ...run, isPaused } : run
    checks.begin(current, now, ctx)
    enter('running', reason)
  }

  const settleLater = (runtimeId: string, ctx: Context): void => {
    const wellMs = template?.restart().backoffMsMax ?? 0
    if (wellMs > 0) ctx.after(wellMs, { type: 'container/Settled', runtimeId })
  }

  const settled = (runtimeId: string, ctx: Context): void => {
    if (phase !== 'running' || current?.runtimeId !== runtimeId) return
    if (now.health !== 'healthy' && now.health !== 'none') return settleLater(runtimeId, ctx)
    restartsSinceWell = 0
    fault = null
    enter('running', now.text)
  }

  const endChecks = (ctx: Context): void => {
    checks.end(ctx)
    now = { ...now, text: null, isReady: template?.spec.readiness === undefined ? null : false }
  }

  /** It ended by itself. */
  const exitedWith = (exit: Exit, ctx: Context): void => {
    ;({ outOfMemory } = exit)
    ended(exit.exitCode, exitText(exit.exitCode, exit.outOfMemory), ctx)
  }

  const ended = (code: number | null, why: string, ctx: Context): void => {
    endChecks(ctx)
    exitCode = code
    endedAtMs ??= ctx.wallMs()
    const sequel = exitActionOf(template?.restart() ?? null, code, restartsSinceWell)
    if (sequel === 'restart') {
      fault = lastRunText(why)
      again(why, ctx)
      return
    }
    now = { ...now, health: sequel === 'succeeded' ? 'none' : 'unhealthy' }
    enter(sequel === 'succeeded' ? 'done' : 'failed', sequel === 'succeeded' ? null : why)
  }

  /** Waits for the next try; returns what is said meanwhile. */
  const again = (why: string, ctx: Context): string => {
    const delayMs = template === null ? 0 : restartDelayMs(template.restart(), restartsSinceWell)
    restartsSinceWell++
    return delay(why, delayMs, ctx)
  }

  const delay = (why: string, delayMs: number, ctx: Context): string => {
    isRestart = isRestart || current !== null
    now = { ...now, health: current === null ? 'unknown' : 'unhealthy' }
    const said = retryText(why, delayMs)
    enter('delayed', said)
    waitFor(delayMs, ctx)
    return said
  }

  const refused = (thrown: unknown, run: ContainerRun | null, ctx: Context): void => {
    const failure = failureOf(thrown)
    const made = refusedRunOf(failure)
    const why = made?.words ?? refusalText(failure)
    trouble = troubleOf(failure)
    if (failure.code === 'E_RUNTIME_UNAVAILABLE') {
      enter('waiting', why)
      return waitFor(engineDelayMs(retries++), ctx)
    }
    if (failure.code === 'E_PORT_IN_USE' && ++portRefusals >= REFUSALS_TOLD)
      blockedPorts = blockedPortsOf(failure, run?.pod.ports ?? [])
    const isFixedPort = template?.isKept === true && template.spec.ports.some(({ host }) => host !== null)
    const isInUse = failure.code === 'E_PORT_IN_USE' && !(isFixedPort && portRefusals >= REFUSALS_TOLD)
    // Not the container's fault, so it costs no attempt where the leader finds another place.
    if (isInUse) {
      current = null
      refusal = delay(why, engineDelayMs(portRefusals - 1), ctx)
      return
    }
    if (template?.isKept || isFinalRefusal(template?.restart() ?? null, failure.code, restartsSinceWell)) {
      now = { ...now, health: 'unhealthy' }
      refusedId = made?.runtimeId ?? null
      exitCode = made?.exitCode ?? null
      return enter('failed', why)
    }
    current = null
    refusal = again(why, ctx)
  }

  const halt = (then: 'restart' | 'stopped', ctx: Context): void => {
    const hook = template?.spec.hooks?.preStop
    const preStop =
      phase === 'running' && hook !== undefined && current !== null
        ? { hook, target: { key, ...current.probe } }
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
    if (phase !== 'running' || isBusy || runtimeId !== current?.runtimeId) return
    learn(next)
    enter('running', next.text ?? fault)
    if (mustEnd) halt('restart', ctx)
  }

  const halted = (end: RunEnd | null, ctx: Context): void => {
    const then = halting?.then
    halting = null
    isBusy = false
    if (isStopping && then === 'restart') return halt('stopped', ctx)
    if (then === 'stopped') {
      now = { ...now, health: 'unknown' }
      if (!isRemoved && current !== null) exitCode = end?.exitCode ?? exitCode
      endedAtMs ??= ctx.wallMs()
      return enter('stopped', null)
    }
    // Whatever the code was, the run was ended because it was not well.
    ended(null, reason ?? 'health check failed', ctx)
  }

  const exited = (message: ContainerExited, ctx: Context): void => {
    if (phase === 'starting') earlyExit = message
    if (message.runtimeId === current?.runtimeId) halting?.ref.send({ type: 'halt/Exited' })
    const isCurrent = phase === 'running' && !isBusy && message.runtimeId === current?.runtimeId
    if (isCurrent) exitedWith(message, ctx)
  }

  /** Compares with a listing: catches an exit whose event was lost while the engine or this program was away. */
  const audit = (asked: string | null, found: ContainerState | null, ctx: Context): void => {
    if (phase !== 'running' || isBusy || current === null || current.runtimeId !== asked) return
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
    isRestart = true
    if (found.state === 'running') return runs(found, true, ctx)
    take(found)
    exitedWith(found, ctx)
  }

  const started = (state: ContainerState, ctx: Context): void => {
    if (isRestart) totalRestarts++
    isRestart = true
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
    if (phase === 'running') return halt('restart', ctx)
    begin(ctx)
  }

  const tryNow = (ctx: Context): void => {
    const isWaiting = (phase === 'waiting' && turn > 0) || phase === 'stopping'
    if (isWaiting && !isBusy) due(ctx)
  }

  const recycle = (ctx: Context): void => {
    if (phase !== 'running' || isBusy) return
    reason = 'restarted with the first container of its pod'
    halt('restart', ctx)
  }

  const haltFailed = (thrown: unknown, ctx: Context): void => {
    halting = null
    isBusy = false
    enter(phase, failureOf(thrown).message)
    waitFor(engineDelayMs(retries++), ctx)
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
