/**
 * Monitors one run of a container: first its postStart hook, then its startup check, then its liveness and readiness
 * checks concurrently. It reports when the run must be restarted, and the container actor restarts it.
 */
import {
  type ContainerSpec,
  type Health,
  type HealthCheck,
  isSame,
  type WaitReason,
} from '../../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior } from '../../actor/actor.ts'
import type { ContainerKey, ContainerState } from '../../runtime/runtime.ts'
import { buildImageCheck, type ImageCheckPolicy } from '../assignments/image-check.ts'
import type { Prober, ProbeTarget } from '../prober/prober.ts'
import { type HookEvent, hookActor } from './hook.actor.ts'
import { type ProbeEvent, probeActor } from './probe.actor.ts'

/** The current health of a run. */
export type RunHealth = {
  /** True once the run has finished starting, so the containers that wait for it may start. */
  readonly hasStarted: boolean
  readonly health: Health
  /** Null if the container has no readiness check. `health` then decides. */
  readonly isReady: boolean | null
  /** A human-readable description of the failing checks. */
  readonly text: string | null
  /** The first failing check, as a structured reason. */
  readonly trouble?: WaitReason | undefined
}

export type ChecksEvent = {
  readonly type: 'checks/Changed'
  readonly runtimeId: string
  readonly now: RunHealth
  /** The run must be replaced. */
  readonly mustEnd: boolean
}

type Kind = 'startup' | 'health' | 'readiness'
/** `name` is unique within the container, which may have several checks of the kind `health`. */
type Probe = { readonly kind: Kind; readonly name: string; readonly check: HealthCheck }
type ChecksMessage =
  | HookEvent
  | { readonly type: 'checks/Probed'; readonly probe: Probe; readonly event: ProbeEvent }

export type ChecksDeps = {
  readonly spec: ContainerSpec
  readonly target: ProbeTarget
  readonly runtimeId: string
  readonly startedAtMs: number
  readonly prober: Prober
  readonly owner: ActorRef<ChecksEvent>
  /** The last known health of an adopted run. Null if the run has just been started. */
  readonly before: RunBefore | null
}

/** The last known health of a run that is already in progress, for example from before the daemon restarted. */
export type RunBefore = Pick<RunHealth, 'health' | 'isReady'>

/** A spec sets no timeout for the post-start hook. A command that has hung for an hour is not expected to finish. */
const POST_START_MS_MAX = 3_600_000

const PREFIXES: Readonly<Record<Kind, readonly [failing: string, failed: string]>> = {
  startup: ['not started yet', 'startup check failed'],
  health: ['not healthy yet', 'health check failed'],
  readiness: ['not ready', 'not ready'],
}

const livenessProbes = ({ health, extraHealth = {} }: ContainerSpec): readonly Probe[] => [
  ...(health === null ? [] : [{ kind: 'health', name: 'health', check: health } as const]),
  ...Object.entries(extraHealth).map(
    ([name, check]) => ({ kind: 'health', name: `health-${name}`, check }) as const,
  ),
]

/** Whether the container has any check or postStart hook. */
const isWatched = (spec: ContainerSpec): boolean => livenessProbes(spec).length > 0 || isAwaited(spec)

const delaysReadiness = (spec: ContainerSpec): boolean =>
  livenessProbes(spec).some(({ check }) => check.delaysReadiness !== false)

const isChecked = (spec: ContainerSpec): boolean =>
  delaysReadiness(spec) || spec.readiness !== undefined || spec.startup !== undefined

/** Whether a new run must pass a check or finish a hook before it is ready. */
const isAwaited = (spec: ContainerSpec): boolean => isChecked(spec) || spec.hooks?.postStart !== undefined

/**
 * The health before the first probe result. `before` is set for an adopted run, whose postStart hook has already run.
 */
const initialHealth = (spec: ContainerSpec, before: RunBefore | null): RunHealth => {
  const { readiness, startup } = spec
  const wasHealthy = before?.health === 'healthy'
  const isStarting = before === null ? isAwaited(spec) : isChecked(spec)
  return {
    hasStarted: wasHealthy || (before === null ? !isStarting : startup === undefined),
    health: wasHealthy ? 'healthy' : isStarting ? 'starting' : 'none',
    isReady: readiness === undefined ? null : before?.isReady === true,
    text: null,
  }
}

export const checksActor = (deps: ChecksDeps): Behavior<ChecksMessage> => {
  const { spec, target, prober, owner, runtimeId } = deps
  const { readiness, startup } = spec
  const liveness = livenessProbes(spec)
  const isHealthAwaited = delaysReadiness(spec)
  let now = initialHealth(spec, deps.before)
  let hasBeenReady = now.health === 'healthy'
  /** The messages and structured reasons of failing probes, both keyed by probe name. */
  const messages = new Map<string, string>()
  const failing = new Map<string, WaitReason>()
  /** The liveness probes that have not passed yet, or whose last verdict was `unhealthy`. */
  const unproven = new Set(now.health === 'healthy' ? [] : liveness.map(({ name }) => name))
  let startupProbe: ActorRef<never> | null = null
  /** The run's start time on the monotonic clock. */
  let runSinceMs = 0

  const publish = (change: Partial<RunHealth>, mustEnd = false): void => {
    const text = messages.size === 0 ? null : [...messages.values()].join('; ')
    const [trouble] = failing.values()
    now = { ...now, ...change, text, trouble }
    owner.send({ type: 'checks/Changed', runtimeId, now, mustEnd })
  }

  const watch = (probe: Probe, ctx: ActorContext<ChecksMessage>): ActorRef<never> => {
    const { name, check } = probe
    const relay = {
      path: ctx.self.path,
      send: (event: ProbeEvent) => ctx.self.send({ type: 'checks/Probed', probe, event }),
    }
    const ageMs = ctx.monotonicMs() - runSinceMs
    return ctx.spawn(name, () => probeActor({ check, target, runtimeId, ageMs, prober, owner: relay }))
  }

  const begin = (ctx: ActorContext<ChecksMessage>): void => {
    if (startup === undefined || now.hasStarted) return started(ctx)
    startupProbe = watch({ kind: 'startup', name: 'startup', check: startup }, ctx)
  }

  const started = (ctx: ActorContext<ChecksMessage>): void => {
    for (const probe of liveness) watch(probe, ctx)
    if (readiness !== undefined) watch({ kind: 'readiness', name: 'readiness', check: readiness }, ctx)
    if (now.hasStarted) return
    const isUnchecked = !isHealthAwaited && readiness === undefined
    publish({
      hasStarted: true,
      ...(isUnchecked ? { health: startup === undefined ? 'none' : 'healthy' } : {}),
    })
  }

  const passed = ({ kind, name }: Probe, ctx: ActorContext<ChecksMessage>): void => {
    messages.delete(name)
    failing.delete(name)
    unproven.delete(name)
    if (kind === 'startup') {
      if (startupProbe !== null) ctx.stop(startupProbe)
      startupProbe = null
      return started(ctx)
    }
    if (kind === 'health') return publish(unproven.size === 0 ? { health: 'healthy' } : {})
    hasBeenReady = true
    publish({ isReady: true, ...(isHealthAwaited ? {} : { health: 'healthy' }) })
  }

  const failed = ({ kind, name, check }: Probe, event: ProbeEvent & { readonly text: string }): void => {
    const isOver = event.verdict === 'unhealthy'
    failing.set(name, { type: kind, text: event.text })
    messages.set(name, `${PREFIXES[kind][isOver ? 1 : 0]}: ${event.text}`)
    if (kind === 'readiness')
      return publish({
        isReady: false,
        ...(liveness.length === 0 && !hasBeenReady ? { health: 'starting' } : {}),
      })
    if (kind === 'health' && isOver) unproven.add(name)
    publish(isOver ? { health: 'unhealthy' } : {}, isOver && check.onFailure !== 'report')
  }

  return {
    start(ctx) {
      const ageMs = deps.before === null ? 0 : Math.max(0, ctx.wallMs() - deps.startedAtMs)
      runSinceMs = ctx.monotonicMs() - ageMs
      const hook = spec.hooks?.postStart
      if (hook === undefined || deps.before !== null) return begin(ctx)
      const hookDeps = { hook, target, prober, timeoutMs: POST_START_MS_MAX, owner: ctx.self }
      ctx.spawn('post-start', () => hookActor(hookDeps))
    },
    receive(message, ctx) {
      if (message.type === 'hook/Ended') {
        if (message.result.ok) return begin(ctx)
        messages.set('startup', `postStart hook failed: ${message.result.text}`)
        return publish({ health: 'unhealthy' }, true)
      }
      const { probe, event } = message
      if (event.verdict === 'healthy') passed(probe, ctx)
      else failed(probe, event)
    },
  }
}

type RunChecksDeps = Pick<ChecksDeps, 'prober'> & {
  readonly key: ContainerKey
  /** Null if the template is gone. Nothing is checked then. */
  readonly template: { readonly spec: ContainerSpec; imagePolicy(): ImageCheckPolicy } | null
}

const UNCHECKED_TEXT = 'runs without a health check, so service_healthy waits only until it has started'

/** Manages the checks of a container's current run. The checks are suspended while the container is paused. */
export class RunChecks {
  readonly #deps: RunChecksDeps
  #current: ActorRef<never> | null = null
  /** The policy that the current checks were built from. */
  #policy: ImageCheckPolicy | null = null
  #count = 0
  #isProven = false
  /** Whether the previous run passed a health or readiness check. */
  wasProven = false

  constructor(deps: RunChecksDeps) {
    this.#deps = deps
  }

  /**
   * Starts the checks and returns the health before the first probe result. Returns null if the template is gone, so
   * that nothing is checked.
   */
  begin(run: ContainerState, before: RunBefore | null, ctx: Parent): RunHealth | null {
    const { key, template, prober } = this.#deps
    this.end(ctx)
    if (template === null) return null
    this.#policy = template.imagePolicy()
    const spec = withImageCheck(template.spec, run, this.#policy, before)
    if (!isWatched(spec)) {
      const text = this.#policy.isRequired ? UNCHECKED_TEXT : null
      return { ...initialHealth(spec, before), health: 'none', text }
    }
    const { runtimeId, startedAtMs } = run
    const deps = { spec, target: { key, ...run.probe }, runtimeId, startedAtMs, prober, before }
    if (!run.isPaused)
      this.#current = ctx.spawn(`checks-${++this.#count}`, () => checksActor({ ...deps, owner: ctx.self }))
    return initialHealth(spec, before)
  }

  /** Whether the workload has changed its settings for the image's check. Such a change replaces no pod. */
  isOutdated(): boolean {
    const { template } = this.#deps
    return template?.spec.health === null && !isSame(this.#policy, template.imagePolicy())
  }

  /** Records the health of the current run. */
  note({ health, isReady }: RunHealth): void {
    this.#isProven ||= health === 'healthy' || isReady === true
  }

  end(ctx: Parent): void {
    if (this.#current === null) return
    ctx.stop(this.#current)
    this.#current = null
    this.wasProven = this.#isProven
    this.#isProven = false
  }
}

/**
 * Adds the image's HEALTHCHECK to the spec. A run that started without that check stays without it, so that neither an
 * upgrade nor reapplying an unchanged file takes a pod out of service.
 */
const withImageCheck = (
  spec: ContainerSpec,
  { image }: ContainerState,
  { check }: ImageCheckPolicy,
  before: RunBefore | null,
): ContainerSpec =>
  spec.health !== null || check === null || image?.health === undefined || before?.health === 'none'
    ? spec
    : { ...spec, health: buildImageCheck(image.health, check) }

type Parent = Pick<ActorContext<ChecksEvent>, 'self' | 'spawn' | 'stop'>
