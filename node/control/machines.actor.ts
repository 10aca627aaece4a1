/** On the leader: asks the operator's hook for machines when pods wait for room, and gives idle ones back. */
import {
  type Command,
  type HookCall,
  type MachineHook,
  MachineKeeper,
  type MachineStep,
  type NodeId,
  type Outcome,
  withAnswer,
} from '../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'

/** Rejects with a reason for people when the hook refuses. */
export type CallHook = (hook: MachineHook, call: HookCall) => Promise<void>

export type MachinesDeps = {
  readonly id: string
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit' | 'transferLeadership'>
  readonly callHook: CallHook
}

export type MachinesMessage =
  | { readonly type: 'machines/Check' }
  /** The log has the requests, or not. */
  | { readonly type: 'machines/Tracked'; readonly step: MachineStep; readonly isWritten: boolean }
  | { readonly type: 'machines/Answered'; readonly id: string; readonly problem: string | null }
  | { readonly type: 'machines/Done' }

const CHECK_MS = 1_000
/** The pause after a check, as a multiple of its duration: in a large cluster, it takes as long as several plans. */
const PAUSE_FACTOR = 20
/** While the cluster asks for no machines. */
const CHECK_OFF_MS = 5_000
const SUBMIT_TIMEOUT_MS = 5_000

export const machinesActor = ({ id: self, consensus, callHook }: MachinesDeps): Behavior<MachinesMessage> => {
  const keeper = new MachineKeeper()
  /** Not in the log yet, by the id of their request. */
  const answers = new Map<string, string | null>()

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
    const usualMs = consensus.state().cluster?.machines ? CHECK_MS : CHECK_OFF_MS
    ctx.after(Math.max(usualMs, PAUSE_FACTOR * tookMs), { type: 'machines/Check' })
  }

  const check = (ctx: ActorContext<MachinesMessage>): void => {
    const state = consensus.state()
    const { role, voters } = consensus.status()
    const machines = state.cluster?.machines
    if (machines === undefined || role !== 'leader') return checkLater(ctx)
    const nowMs = ctx.wallMs()
    if (answers.size > 0) {
      const requests = [...answers].reduce(
        (all, [id, problem]) => withAnswer(all, id, { problem, nowMs }),
        machines.requests,
      )
      answers.clear()
      return track({ requests }, ctx)
    }
    const beganMs = ctx.monotonicMs()
    const step = keeper.next(state, { nowMs, self: self as NodeId, voters, id: randomId(ctx) })
    tookMs = ctx.monotonicMs() - beganMs
    if (step === null) return checkLater(ctx)
    if (step.requests !== undefined) return track(step, ctx)
    act(step, ctx)
  }

  /** After its requests are in the log. The next check waits for its end, but not for the hook. */
  const act = (
    { call, drain, activate, leave, transferTo }: MachineStep,
    ctx: ActorContext<MachinesMessage>,
  ): void => {
    const hook = consensus.state().cluster?.machines?.settings.hook
    if (call !== undefined && hook !== undefined) {
      ctx.log.info('hook for machines called', {
        action: call.action,
        count: call.count,
        reason: call.reason,
      })
      ctx.pipe(
        callHook(hook, call),
        () => ({ type: 'machines/Answered', id: call.id, problem: null }),
        thrown => ({ type: 'machines/Answered', id: call.id, problem: messageOf(thrown) }),
      )
    }
    const atMs = ctx.wallMs()
    const done = (work: Promise<unknown>): void =>
      ctx.pipe(
        work,
        () => ({ type: 'machines/Done' }),
        thrown => {
          ctx.log.warn('step for machines failed', { reason: messageOf(thrown) })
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
          return message.isWritten ? act(message.step, ctx) : checkLater(ctx)
        case 'machines/Answered':
          if (message.problem !== null) ctx.log.warn('hook for machines failed', { reason: message.problem })
          return void answers.set(message.id, message.problem)
        case 'machines/Done':
          return checkLater(ctx)
      }
    },
  }
}

/** 64 random bits. */
const randomId = (ctx: ActorContext<MachinesMessage>): string =>
  Array.from({ length: 2 }, () =>
    Math.floor(ctx.random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0'),
  ).join('')
