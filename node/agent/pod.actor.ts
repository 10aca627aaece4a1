/**
 * One pod's life on its node: one-way from assigned to an end. It starts and ends its containers in order, joins their views into one
 * report, and ends when the main ones are done, one has failed, or it is told to.
 */
import assert from 'node:assert'
import { isEnded, type PodState } from '../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../actor/actor.ts'
import { messageOf, unreachable } from '../diagnostics/errors.ts'
import type { ContainerState } from '../runtime/runtime.ts'
import { firstContainerOf, keyOf, podKeyOf } from './assignments/assignments.ts'
import { findImageCheckPolicy } from './assignments/image-check.ts'
import { resolveRun } from './assignments/resolve.ts'
import { containerIn } from './assignments/template.ts'
import { containerActor } from './container.actor.ts'
import type { ContainerMessage } from './container-message.ts'
import { type ContainerView, isFinal, laterState, reportOf, stateOf, viewBefore } from './container-view.ts'
import { type FilesMessage, filesActor, hasLiveMounts } from './files.actor.ts'
import type { PodDeps, PodMessage } from './pod-message.ts'
import {
  endingBefore,
  hasEndedWhole,
  isAnyUp,
  type Member,
  mayBegin,
  nextToEnd,
  outcomeOf,
  restartPolicyOf,
  resumeInits,
  roleOf,
} from './pod-order.ts'
import { durationText } from './reasons.ts'
import { engineDelayMs } from './restart.ts'

const FIND_RETRY_MS = 1_000

/** Sidecars are asked last; each still gets this long, unless the whole pod gets less (as in Kubernetes). */
const SIDECAR_GRACE_MS_MIN = 2_000

/** `isRemoved`: its containers go; otherwise they are kept for their logs. */
type Ending = { readonly isRemoved: boolean; readonly graceMs: number; readonly sinceMs: number }

type OwnMember = Member & {
  readonly ref: ActorRef<ContainerMessage>
  view: ContainerView
  hasBegun: boolean
  /** The end that it was told of. */
  told: Ending | null
}

export const podActor = (deps: PodDeps): Behavior<PodMessage> => {
  const { cluster, pod, revision, runtime, owner } = deps
  const members = new Map<string, OwnMember>()
  let state: PodState = isEnded(pod.state) ? 'stopping' : pod.state
  /** Said for the whole pod instead of its containers' sentences. */
  let reason: string | null = null
  const before = endingBefore(pod, revision, deps.wanted === 'running')
  let end = before?.end ?? null
  let isReported = deps.wanted !== 'gone'
  let stopGraceMs = pod.stopGraceMs ?? revision?.pod.stopGraceMs ?? deps.stopGraceMs
  let hasFound = false
  /** It is to stop, and its containers are not told yet, because clients are still served. */
  let isServing = false
  /** The pod is from before pods had a sandbox: the others use the network of the first, and begin after it. */
  let isFirstAlone = false
  let ending: Ending | null = null
  /** Grows with each try to close the pod. */
  let closeTurn = 0
  /** Why it is closed, while that is under way. */
  let closing: Ending | null = null
  let closeProblem: string | null = null
  let lastReport = ''
  let files: ActorRef<FilesMessage> | null = null

  const views = (): ContainerView[] => [...members.values()].map(member => member.view)

  const report = (): void => {
    if (!isReported) return
    const next = reportOf({ id: pod.id, state, reason: closeProblem ?? reason }, views())
    const key = JSON.stringify(next)
    if (key === lastReport) return
    lastReport = key
    owner.send({ type: 'pod/Reported', report: next })
  }

  const find = (ctx: ActorContext<PodMessage>): void =>
    ctx.pipe(
      deps.list(),
      found => ({ type: 'pod/Found', found: found.filter(deps.isOwn) }),
      thrown => ({ type: 'pod/FindFailed', thrown }),
    )

  /** A container's actor for each of the template, and for what is left of an unknown one. */
  const enlist = (found: readonly ContainerState[], ctx: ActorContext<PodMessage>): void => {
    const template = revision?.pod ?? { labels: {}, containers: [] }
    const names = new Set([
      ...template.containers.map(spec => spec.name),
      ...(revision === null ? pod.containers.map(status => status.name) : []),
      ...found.map(({ key }) => key.container),
    ])
    const firstContainer = firstContainerOf(template.containers) || [...names][0]
    isFirstAlone = found.some(({ ownsNetwork }) => ownsNetwork === true)
    const source = { ...deps, template, lacksSandbox: isFirstAlone }
    const latest = (name: string) => containerIn(deps.latestRevision(), name)
    for (const name of names) {
      const spec = containerIn(revision, name)
      const role = roleOf(spec)
      const view = viewBefore(pod, name, { image: spec?.image ?? null, isFirst: name === firstContainer })
      const create = () =>
        containerActor({
          key: keyOf(cluster, pod, name),
          template:
            spec === undefined || revision === null
              ? null
              : {
                  assign: () => resolveRun(source, latest(name) ?? spec, deps.sources),
                  spec,
                  restart: () => restartPolicyOf(role, deps.latestRevision()?.restart ?? revision.restart),
                  imagePolicy: () => findImageCheckPolicy(deps.sources.state(), pod, deps.sources.podHooks),
                  isKept: template.keepContainers === true,
                },
          runtime,
          prober: deps.prober,
          owner: ctx.self,
          stopGraceMs,
          before: view,
        })
      // Anew on its own it would wait for a beginning that was said already; the pod finds out what runs.
      const ref = ctx.spawn(name, create, { onCrash: 'escalate' })
      const before = found.find(({ key }) => key.container === name) ?? null
      members.set(name, { ref, role, view, hasBegun: false, found: before, told: null })
    }
    if (revision === null) return
    if (hasLiveMounts(source)) files = ctx.spawn('.files', () => filesActor({ ...deps, source, views }))
    for (const member of resumeInits([...members.values()], revision.restart))
      members.set(member.view.name, member)
  }

  const begin = (member: OwnMember): void => {
    if (member.hasBegun) return
    member.hasBegun = true
    member.ref.send({ type: 'container/Begin', found: member.found })
  }

  const beginWhatMay = (): void => {
    for (const member of mayBegin([...members.values()], { isFirstAlone })) begin(member)
  }

  const found = (containers: readonly ContainerState[], ctx: ActorContext<PodMessage>): void => {
    hasFound = true
    reason = before?.reason ?? null
    enlist(containers, ctx)
    if (end === 'stopped') return retire(ctx)
    // Those that were found are taken over first, so that their exit codes are kept.
    for (const member of members.values()) if (end !== null && member.found !== null) begin(member)
    if (end !== null) return endAll({ isRemoved: false }, ctx)
    if (members.size === 0) {
      end = 'failed'
      reason = 'its workload was removed before it was started'
      return finish(ctx)
    }
    beginWhatMay()
    const deadlineMs = revision?.pod.activeDeadlineMs
    if (deadlineMs === undefined) return
    // From when it came to this node, as in Kubernetes. Clocks of two nodes may differ.
    const ageMs = Math.max(0, ctx.wallMs() - pod.createdAtMs)
    ctx.after(Math.max(0, deadlineMs - ageMs), { type: 'pod/Overdue', deadlineMs })
  }

  const overdue = (deadlineMs: number, ctx: ActorContext<PodMessage>): void => {
    if (end !== null) return
    end = 'failed'
    reason = `not done after ${durationText(deadlineMs)}, its limit`
    endAll({ isRemoved: false }, ctx)
  }

  /** Clients are served to the end before its containers are told. */
  const retire = (ctx: ActorContext<PodMessage>): void => {
    isServing = isReported && isAnyUp([...members.values()])
    if (!isServing) return endAll({ isRemoved: !deps.keepsOutput() }, ctx)
    state = laterState(state, 'stopping')
    report()
    const ended = () => ({ type: 'pod/TrafficEnded' }) as const
    ctx.pipe(deps.endTraffic(), ended, ended)
  }

  const trafficEnded = (ctx: ActorContext<PodMessage>): void => {
    if (!isServing) return
    isServing = false
    endAll({ isRemoved: !deps.keepsOutput() }, ctx)
  }

  const endAll = (options: { readonly isRemoved: boolean }, ctx: ActorContext<PodMessage>): void => {
    ending = { ...options, graceMs: stopGraceMs, sinceMs: ctx.monotonicMs() }
    endNext(ending, ctx)
  }

  const endNext = (now: Ending, ctx: ActorContext<PodMessage>): void => {
    const isOver = (view: ContainerView) => (now.isRemoved ? view.phase === 'stopped' : isFinal(view))
    const next = nextToEnd([...members.values()], isOver)
    if (next.length === 0) return close(now, ctx)
    state = laterState(state, 'stopping')
    report()
    const leftMs = now.graceMs - (ctx.monotonicMs() - now.sinceMs)
    const graceMs = Math.max(leftMs, Math.min(now.graceMs, SIDECAR_GRACE_MS_MIN))
    for (const member of next) {
      if (member.told === now) continue
      member.told = now
      member.ref.send({ type: 'container/Stop', isRemoved: now.isRemoved, graceMs })
    }
  }

  /** Releases what the containers shared: an ended pod holds no port. */
  const close = (now: Ending, ctx: ActorContext<PodMessage>): void => {
    if (closing !== null) return
    closing = now
    closeTurn++
    ctx.pipe(
      runtime.closePod(podKeyOf(cluster, pod)),
      () => ({ type: 'pod/Closed' }),
      thrown => ({ type: 'pod/CloseFailed', thrown }),
    )
  }

  const closed = (ctx: ActorContext<PodMessage>): void => {
    const isLast = closing === ending
    closing = null
    closeProblem = null
    return isLast ? finish(ctx) : closeAgain(ctx)
  }

  const closeFailed = (thrown: unknown, ctx: ActorContext<PodMessage>): void => {
    closing = null
    closeProblem = messageOf(thrown)
    state = laterState(state, 'stopping')
    report()
    ctx.after(engineDelayMs(closeTurn - 1), { type: 'pod/CloseAgain', turn: closeTurn })
  }

  /** The pod may have been told to go meanwhile, with its containers. */
  const closeAgain = (ctx: ActorContext<PodMessage>): void => {
    if (ending !== null) endNext(ending, ctx)
  }

  const finish = (ctx: ActorContext<PodMessage>): void => {
    assert(end !== null && !isEnded(state), 'a pod ends once')
    state = end
    report()
    owner.send({ type: 'pod/Ended', id: pod.id })
    ctx.stop()
  }

  const changed = (view: ContainerView, ctx: ActorContext<PodMessage>): void => {
    const member = members.get(view.name)
    assert(member !== undefined, 'a view comes from one of the pod’s containers')
    const former = member.view
    member.view = view
    if (ending !== null) return endNext(ending, ctx)
    files?.send({ type: 'files/Check' })
    if (isServing) return isAnyUp([...members.values()]) ? report() : trafficEnded(ctx)
    beginWhatMay()
    if (isFirstAlone && view.name === members.keys().next().value) followFirst(former, view)
    state = laterState(state, stateOf(views()))
    decideEnd(ctx)
    if (ending === null) report()
  }

  /** The others live in the first one's network: when that is a new one, they must be new as well. */
  const followFirst = (former: ContainerView, view: ContainerView): void => {
    const isNewRun = view.phase === 'running' && former.phase !== 'running' && view.restarts > former.restarts
    if (!isNewRun) return
    for (const member of members.values())
      if (member.view.name !== view.name) member.ref.send({ type: 'container/Recycle' })
  }

  const decideEnd = (ctx: ActorContext<PodMessage>): void => {
    const outcome = outcomeOf([...members.values()])
    if (outcome === null) return
    ;({ end, reason } = outcome)
    endAll({ isRemoved: false }, ctx)
  }

  const stop = (message: PodMessage & { type: 'pod/Stop' }, ctx: ActorContext<PodMessage>): void => {
    isReported = message.isReported
    stopGraceMs = message.graceMs ?? stopGraceMs
    // Who gives the containers a time for this stop does not wait longer for clients.
    const trafficMsMax = isReported && message.why === undefined ? message.graceMs : 0
    if (trafficMsMax !== undefined) ctx.after(trafficMsMax, { type: 'pod/TrafficEnded' })
    if (end === 'stopped') return
    end = 'stopped'
    reason = message.why ?? null
    // The row says who wanted it to stop; what was wrong before would hide that.
    for (const member of members.values()) member.view = { ...member.view, reason: null }
    if (hasFound) return retire(ctx)
    state = laterState(state, 'stopping')
    report()
  }

  const audit = (ctx: ActorContext<PodMessage>, isAfterOutage = false): void => {
    if (!hasFound || end !== null) return
    const asked = new Map([...members].map(([name, { view }]) => [name, view.runtimeId]))
    ctx.pipe(
      deps.list(),
      containers => ({
        type: 'pod/Audited',
        asked,
        isAfterOutage,
        found: containers.filter(deps.isOwn),
      }),
      () => ({ type: 'pod/AuditFailed' }),
    )
  }

  const engineBack = (ctx: ActorContext<PodMessage>): void => {
    for (const member of members.values()) member.ref.send({ type: 'container/TryNow' })
    if (closeTurn > 0) closeAgain(ctx)
    audit(ctx, true)
  }

  const audited = (
    { asked, found, isAfterOutage }: PodMessage & { type: 'pod/Audited' },
    ctx: ActorContext<PodMessage>,
  ): void => {
    if (isAfterOutage && ending === null && hasEndedWhole([...members.values()], found)) {
      owner.send({ type: 'pod/StartsOver', id: pod.id })
      return ctx.stop()
    }
    for (const [name, { ref }] of members) {
      const current = found.find(({ key }) => key.container === name) ?? null
      ref.send({ type: 'container/Audited', asked: asked.get(name) ?? null, found: current })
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
          return closed(ctx)
        case 'pod/CloseFailed':
          return closeFailed(message.thrown, ctx)
        case 'pod/CloseAgain':
          return message.turn === closeTurn ? closeAgain(ctx) : undefined
        case 'container/Changed':
          return changed(message.view, ctx)
        default:
          return unreachable(message)
      }
    },
  }
}
