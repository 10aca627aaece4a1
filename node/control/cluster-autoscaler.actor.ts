/**
 * Drives the cluster autoscaler on the leader. It calls the operator's hook to add machines when pods are pending for
 * lack of capacity, and to remove idle machines.
 */
import {
  ClusterAutoscaler,
  type Command,
  type HookCall,
  type MachineHook,
  type MachineStep,
  type NodeId,
  type Outcome,
  withResult,
} from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'

/** Rejects with a human-readable reason if the hook fails. */
export type CallHook = (hook: MachineHook, call: HookCall) => Promise<void>

export type MachinesDeps = {
  readonly id: string
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit' | 'transferLeadership'>
  readonly callHook: CallHook
}

export type MachinesMessage =
  | { readonly type: 'machines/Check' }
  /** The attempt to commit the step's machine requests has finished. `isWritten` says whether it succeeded. */
  | { readonly type: 'machines/Tracked'; readonly step: MachineStep; readonly isWritten: boolean }
  | { readonly type: 'machines/HookDone'; readonly id: string; readonly problem: string | null }
  | { readonly type: 'machines/Done' }

const CHECK_MS = 1_000
/**
 * The pause after a check, as a multiple of its duration. In a large cluster, a check costs as much as several
 * scheduling plans.
 */
const PAUSE_FACTOR = 20
/** The check interval while cluster autoscaling is disabled. */
const CHECK_OFF_MS = 5_000
const SUBMIT_TIMEOUT_MS = 5_000

export const machinesActor = ({ id: self, consensus, callHook }: MachinesDeps): Behavior<MachinesMessage> => {
  const autoscaler = new ClusterAutoscaler()
  /** Hook results that are not committed yet, by request id: an error message, or null for success. */
  const results = new Map<string, string | null>()

  const submit = async (command: Command): Promise<Outcome> =>
    consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })

  const track = (step: MachineStep, ctx: ActorContext<MachinesMessage>): void => {
    const command = { type: 'cluster/TrackMachines', atMs: ctx.wallMs(), requests: step.requests! } as const
    ctx.pipe(
      submit(command),
      ({ ok }) => ({ type: 'machines/Tracked', step, isWritten: ok }),
      () => ({ type: 'machines/Tracked', step, isWritten: false }),
    )
  }

  let tookMs = 0
  const checkLater = (ctx: ActorContext<MachinesMessage>): void => {
    const intervalMs = consensus.state().cluster?.machines ? CHECK_MS : CHECK_OFF_MS
    ctx.after(Math.max(intervalMs, PAUSE_FACTOR * tookMs), { type: 'machines/Check' })
  }

  const check = (ctx: ActorContext<MachinesMessage>): void => {
    const state = consensus.state()
    const { role, voters } = consensus.status()
    const machines = state.cluster?.machines
    if (machines === undefined || role !== 'leader') return checkLater(ctx)
    const nowMs = ctx.wallMs()
    if (results.size > 0) {
      const requests = [...results].reduce(
        (all, [id, problem]) => withResult(all, id, { problem, nowMs }),
        machines.requests,
      )
      results.clear()
      return track({ requests }, ctx)
    }
    const beganMs = ctx.monotonicMs()
    const step = autoscaler.next(state, { nowMs, self: self as NodeId, voters, id: randomId(ctx) })
    tookMs = ctx.monotonicMs() - beganMs
    if (step === null) return checkLater(ctx)
    if (step.requests !== undefined) return track(step, ctx)
    execute(step, ctx)
  }

  /**
   * Executes a step once its requests are committed. The next check waits for the step's command, but not for the hook.
   */
  const execute = (
    { call, drain, activate, leave, transferTo }: MachineStep,
    ctx: ActorContext<MachinesMessage>,
  ): void => {
    const hook = consensus.state().cluster?.machines?.settings.hook
    if (call !== undefined && hook !== undefined) {
      ctx.log.info('cluster autoscaler hook called', {
        action: call.action,
        count: call.count,
        reason: call.reason,
      })
      ctx.pipe(
        callHook(hook, call),
        () => ({ type: 'machines/HookDone', id: call.id, problem: null }),
        thrown => ({ type: 'machines/HookDone', id: call.id, problem: messageOf(thrown) }),
      )
    }
    const atMs = ctx.wallMs()
    const done = (work: Promise<unknown>): void =>
      ctx.pipe(
        work,
        () => ({ type: 'machines/Done' }),
        thrown => {
          ctx.log.warn('cluster autoscaler step failed', { reason: messageOf(thrown) })
          return { type: 'machines/Done' }
        },
      )
    if (drain !== undefined) return done(submit({ type: 'node/Drain', atMs, id: drain }))
    if (activate !== undefined) return done(submit({ type: 'node/Activate', atMs, id: activate }))
    if (leave !== undefined) return done(submit({ type: 'node/Leave', atMs, id: leave }))
    if (transferTo !== undefined)
      return done(consensus.transferLeadership({ to: transferTo, timeoutMs: SUBMIT_TIMEOUT_MS }))
    checkLater(ctx)
  }

  return {
    start: checkLater,
    receive(message, ctx) {
      switch (message.type) {
        case 'machines/Check':
          return check(ctx)
        case 'machines/Tracked':
          return message.isWritten ? execute(message.step, ctx) : checkLater(ctx)
        case 'machines/HookDone':
          if (message.problem !== null)
            ctx.log.warn('cluster autoscaler hook failed', { reason: message.problem })
          return void results.set(message.id, message.problem)
        case 'machines/Done':
          return checkLater(ctx)
      }
    },
  }
}

/** Returns 64 random bits in hex. */
const randomId = (ctx: ActorContext<MachinesMessage>): string =>
  Array.from({ length: 2 }, () =>
    Math.floor(ctx.random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0'),
  ).join('')
