/**
 * The actor for one pod on its node. The pod's state only moves forward, from `assigned` to a terminal state. The actor
 * starts and stops the containers in order and combines their status into one report. The pod terminates when its main
 * containers complete, a container fails for good, or the agent stops it.
 */
import assert from 'node:assert'
import { isEnded, type PodState } from '../../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import { messageOf, unreachable } from '../../diagnostics/errors.ts'
import type { ContainerState } from '../../runtime/runtime.ts'
import { buildReport, type ContainerView, laterState, stateOf } from '../container/container-view.ts'
import { durationText } from '../container/reasons.ts'
import { type FilesMessage, filesActor, hasLiveMounts } from './files.actor.ts'
import { type SpawnedMember, spawnMembers } from './members.ts'
import type { PodDeps, PodMessage } from './pod-message.ts'
import { isAnyUp, needsReinit, nextToStart, outcomeOf, restoreOutcome, resumeInits } from './pod-order.ts'
import { Shutdown } from './shutdown.ts'

const FIND_RETRY_MS = 1_000

export const podActor = (deps: PodDeps): Behavior<PodMessage> => {
  const { pod, revision, owner } = deps
  const members = new Map<string, SpawnedMember>()
  let state: PodState = isEnded(pod.state) ? 'stopping' : pod.state
  /** A pod-level reason, which replaces the containers' messages in the report. */
  let reason: string | null = null
  const before = restoreOutcome(pod, revision, deps.desired === 'running')
  let end = before?.end ?? null
  let isReported = deps.desired !== 'gone'
  let stopGraceMs = pod.stopGraceMs ?? revision?.pod.stopGraceMs ?? deps.stopGraceMs
  let hasFound = false
  /** True while connections are drained: the pod is stopping, but its containers have not been signalled yet. */
  let isDraining = false
  /**
   * True for a legacy pod without a sandbox. The other containers share the network of the first one and start after
   * it.
   */
  let isFirstAlone = false
  let lastReport = ''
  let files: ActorRef<FilesMessage> | null = null

  const views = (): ContainerView[] => [...members.values()].map(member => member.view)

  const report = (): void => {
    if (!isReported) return
    const next = buildReport({ id: pod.id, state, reason: shutdown.closeError ?? reason }, views())
    const key = JSON.stringify(next)
    if (key === lastReport) return
    lastReport = key
    owner.send({ type: 'pod/Reported', report: next })
  }

  const reportStopping = (): void => {
    state = laterState(state, 'stopping')
    report()
  }

  const finish = (ctx: ActorContext<PodMessage>): void => {
    assert(end !== null && !isEnded(state), 'a pod ends once')
    state = end
    report()
    owner.send({ type: 'pod/Ended', id: pod.id })
    ctx.stop()
  }

  const shutdown = new Shutdown({ ...deps, members, reportStopping, finish })

  const find = (ctx: ActorContext<PodMessage>): void =>
    ctx.pipe(
      deps.list(),
      found => ({ type: 'pod/Found', found: found.filter(deps.isOwn) }),
      thrown => ({ type: 'pod/FindFailed', thrown }),
    )

  const addMembers = (found: readonly ContainerState[], ctx: ActorContext<PodMessage>): void => {
    const template = revision?.pod ?? { labels: {}, containers: [] }
    isFirstAlone = found.some(({ ownsNetwork }) => ownsNetwork === true)
    const source = { ...deps, template, lacksSandbox: isFirstAlone }
    for (const member of spawnMembers(source, { found, stopGraceMs: () => stopGraceMs }, ctx))
      members.set(member.view.name, member)
    if (revision === null) return
    if (hasLiveMounts(source)) files = ctx.spawn('.files', () => filesActor({ ...deps, source, views }))
    for (const member of resumeInits([...members.values()], revision.restart))
      members.set(member.view.name, member)
  }

  const begin = (member: SpawnedMember): void => {
    if (member.hasBegun) return
    member.hasBegun = true
    member.ref.send({ type: 'container/Begin', found: member.found })
  }

  const startEligible = (): void => {
    for (const member of nextToStart([...members.values()], { isFirstAlone })) begin(member)
  }

  const found = (containers: readonly ContainerState[], ctx: ActorContext<PodMessage>): void => {
    hasFound = true
    reason = before?.reason ?? null
    addMembers(containers, ctx)
    if (end === 'stopped') return drainAndStop(ctx)
    // Adopt the existing containers before stopping them, so that their exit codes are recorded.
    for (const member of members.values()) if (end !== null && member.found !== null) begin(member)
    if (end !== null) return stopAll({ isRemoved: false }, ctx)
    if (members.size === 0) {
      end = 'failed'
      reason = 'its workload was removed before it was started'
      return finish(ctx)
    }
    startEligible()
    const deadlineMs = revision?.pod.activeDeadlineMs
    if (deadlineMs === undefined) return
    // The deadline counts from the pod's placement on this node. Clocks of two nodes may differ.
    const ageMs = Math.max(0, ctx.wallMs() - pod.createdAtMs)
    ctx.after(Math.max(0, deadlineMs - ageMs), { type: 'pod/Overdue', deadlineMs })
  }

  const overdue = (deadlineMs: number, ctx: ActorContext<PodMessage>): void => {
    if (end !== null) return
    end = 'failed'
    reason = `exceeded its deadline of ${durationText(deadlineMs)}`
    stopAll({ isRemoved: false }, ctx)
  }

  /** Drains the pod's connections, then stops its containers. */
  const drainAndStop = (ctx: ActorContext<PodMessage>): void => {
    isDraining = isReported && isAnyUp([...members.values()])
    if (!isDraining) return stopAll({ isRemoved: !deps.keepsOutput() }, ctx)
    reportStopping()
    const ended = () => ({ type: 'pod/TrafficEnded' }) as const
    ctx.pipe(deps.endTraffic(), ended, ended)
  }

  const trafficEnded = (ctx: ActorContext<PodMessage>): void => {
    if (!isDraining) return
    isDraining = false
    stopAll({ isRemoved: !deps.keepsOutput() }, ctx)
  }

  const stopAll = ({ isRemoved }: { readonly isRemoved: boolean }, ctx: ActorContext<PodMessage>): void =>
    shutdown.begin({ isRemoved, graceMs: stopGraceMs }, ctx)

  const changed = (view: ContainerView, ctx: ActorContext<PodMessage>): void => {
    const member = members.get(view.name)
    assert(member !== undefined, 'a view comes from one of the pod’s containers')
    const previous = member.view
    member.view = view
    if (shutdown.hasBegun) return shutdown.advance(ctx)
    files?.send({ type: 'files/Check' })
    if (isDraining) return isAnyUp([...members.values()]) ? report() : trafficEnded(ctx)
    startEligible()
    if (isFirstAlone && view.name === members.keys().next().value) followFirst(previous, view)
    state = laterState(state, stateOf(views()))
    decideEnd(ctx)
    if (!shutdown.hasBegun) report()
  }

  /** Restarts the other containers when the first one has restarted, because they share its network namespace. */
  const followFirst = (previous: ContainerView, view: ContainerView): void => {
    const isNewRun =
      view.phase === 'running' && previous.phase !== 'running' && view.restarts > previous.restarts
    if (!isNewRun) return
    for (const member of members.values())
      if (member.view.name !== view.name) member.ref.send({ type: 'container/Recycle' })
  }

  const decideEnd = (ctx: ActorContext<PodMessage>): void => {
    const outcome = outcomeOf([...members.values()])
    if (outcome === null) return
    ;({ end, reason } = outcome)
    stopAll({ isRemoved: false }, ctx)
  }

  const stop = (message: PodMessage & { type: 'pod/Stop' }, ctx: ActorContext<PodMessage>): void => {
    isReported = message.isReported
    stopGraceMs = message.graceMs ?? stopGraceMs
    // An explicit grace period also limits connection draining. A pod that is fenced or no longer reported is not
    // drained.
    const trafficMsMax = isReported && message.why === undefined ? message.graceMs : 0
    if (trafficMsMax !== undefined) ctx.after(trafficMsMax, { type: 'pod/TrafficEnded' })
    if (end === 'stopped') return
    end = 'stopped'
    reason = message.why ?? null
    // The pod's record says why it is stopped. Earlier failure messages would hide that reason.
    for (const member of members.values()) member.view = { ...member.view, reason: null }
    if (hasFound) return drainAndStop(ctx)
    reportStopping()
  }

  const audit = (ctx: ActorContext<PodMessage>, isAfterOutage = false): void => {
    if (!hasFound || end !== null) return
    const runIds = new Map([...members].map(([name, { view }]) => [name, view.runtimeId]))
    ctx.pipe(
      deps.list(),
      containers => ({
        type: 'pod/Audited',
        runIds,
        isAfterOutage,
        found: containers.filter(deps.isOwn),
      }),
      () => ({ type: 'pod/AuditFailed' }),
    )
  }

  const engineBack = (ctx: ActorContext<PodMessage>): void => {
    for (const member of members.values()) member.ref.send({ type: 'container/TryNow' })
    shutdown.retryClose(ctx)
    audit(ctx, true)
  }

  const audited = (
    { runIds, found, isAfterOutage }: PodMessage & { type: 'pod/Audited' },
    ctx: ActorContext<PodMessage>,
  ): void => {
    if (isAfterOutage && !shutdown.hasBegun && needsReinit([...members.values()], found)) {
      owner.send({ type: 'pod/Reset', id: pod.id })
      return ctx.stop()
    }
    for (const [name, { ref }] of members) {
      const current = found.find(({ key }) => key.container === name) ?? null
      ref.send({ type: 'container/Audited', runId: runIds.get(name) ?? null, found: current })
    }
  }

  return {
    start: find,
    receive(message, ctx) {
      switch (message.type) {
        case 'pod/Found':
          return found(message.found, ctx)
        case 'pod/FindFailed':
          reason = messageOf(message.thrown)
          report()
          return void ctx.after(FIND_RETRY_MS, { type: 'pod/FindAgain' })
        case 'pod/FindAgain':
          return find(ctx)
        case 'pod/Stop':
          return stop(message, ctx)
        case 'pod/TrafficEnded':
          return trafficEnded(ctx)
        case 'pod/Exited': {
          const { key, ...exit } = message.event
          return members.get(key.container)?.ref.send({ ...exit, type: 'container/Exited' })
        }
        case 'pod/Paused': {
          const { key, isPaused } = message.event
          return members.get(key.container)?.ref.send({ type: 'container/Paused', isPaused })
        }
        case 'pod/EngineBack':
          return engineBack(ctx)
        case 'pod/ObjectsChanged':
          for (const { ref } of members.values()) ref.send({ type: 'container/TryNow' })
          return files?.send({ type: 'files/Check' })
        case 'pod/WorkloadChanged':
          for (const { ref } of members.values()) ref.send({ type: 'container/Recheck' })
          return
        case 'pod/Audit':
          return audit(ctx)
        case 'pod/Audited':
          return audited(message, ctx)
        case 'pod/Overdue':
          return overdue(message.deadlineMs, ctx)
        case 'pod/AuditFailed':
          return
        case 'pod/Closed':
        case 'pod/CloseFailed':
        case 'pod/CloseAgain':
          return shutdown.receive(message, ctx)
        case 'container/Changed':
          return changed(message.view, ctx)
        default:
          return unreachable(message)
      }
    },
  }
}
