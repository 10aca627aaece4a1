/**
 * The node agent, comparable to the kubelet. It watches the local replica of the cluster state and runs the pods that
 * are assigned to this node. It never schedules: it only reads assignments and reports status, so pods keep running
 * without a leader.
 *
 * The agent spawns one actor per pod (`pod/`), and each pod actor spawns one actor per container (`container/`).
 * `assignments/` turns a pod's record into run requests for the runtime, and `prober/` performs health probes. The
 * reporter writes pod status to the Raft log, the lease actor fences pods that must not run twice, and the sweeper
 * removes this node's containers that belong to no pod. A periodic resync with the runtime covers lost events. A pod's
 * "row" is its record in the replicated state.
 */

import {
  areOnlyVolumeReports,
  isEnded,
  type NodeId,
  type Pod,
  type PodId,
  versionOfRows,
} from '../../scheduler/index.ts'
import type { ActorContext, ActorRef, Behavior, SpawnOptions } from '../actor/actor.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { unreachable } from '../diagnostics/errors.ts'
import type { PodGuard } from '../runtime/pod-guard.ts'
import type { Runtime, RuntimeEvent } from '../runtime/runtime.ts'
import { singleFlight } from '../runtime/single-flight.ts'
import { isContainerOf } from './assignments/holders.ts'
import type { PodHooks } from './assignments/pod-hooks.ts'
import type { ConfigReader } from './assignments/resolve.ts'
import { revisionToRun } from './assignments/template.ts'
import { durationText } from './container/reasons.ts'
import { type LeaseEvent, type LeaseMessage, leaseActor, leasedRuntime } from './lease.actor.ts'
import { findLeasedPods, isLeaseValid, type LeasedPod, type Renewal } from './leased-pods.ts'
import { podActor } from './pod/pod.actor.ts'
import type { PodEvent, PodMessage } from './pod/pod-message.ts'
import type { Prober } from './prober/prober.ts'
import { type ReporterMessage, reporterActor } from './reporter.actor.ts'
import { keepsOutput } from './sweep.ts'
import { Sweeper, type SweepMessage } from './sweeper.ts'

export type AgentMessage =
  /** The replica has caught up with the cluster at least once since the daemon started. */
  { readonly type: 'agent/Ready' } | PrivateMessage

type PrivateMessage =
  | { readonly type: 'agent/StateChanged' }
  | { readonly type: 'agent/RuntimeEvent'; readonly event: RuntimeEvent }
  | { readonly type: 'agent/Resync' }
  | SweepMessage
  | LeaseEvent
  | PodEvent

export type AgentDeps = {
  readonly self: NodeId
  readonly consensus: Pick<Consensus, 'state' | 'subscribe' | 'submit' | 'barrier'>
  readonly runtime: Runtime
  readonly guard: PodGuard
  readonly prober: Prober
  readonly configs: ConfigReader
  readonly podHooks: readonly PodHooks[]
  /** Drains a pod's connections. Resolves when the pod gets no new connections and has finished the open ones. */
  readonly endTraffic: (pod: Pod) => Promise<void>
  /** Whether `agent/Ready` was already sent before this actor restarted. */
  readonly isReady: () => boolean
  /** The default grace period between the stop signal and the kill. */
  readonly stopGraceMs: number
}

/**
 * The mailbox is large because all pods may report at once, and a reconnected engine sends events for all its
 * containers.
 */
export const AGENT_SPAWN: SpawnOptions = { mailboxMax: 16_384 }

/** The interval of the full resync with the runtime, which covers lost events. */
const RESYNC_INTERVAL_MS = 30_000

type Child = {
  readonly pod: Pod
  readonly ref: ActorRef<PodMessage>
  isStopping: boolean
  /**
   * True while the pod's row is not terminal. The pod then reports its status and may drain connections before it
   * stops.
   */
  isReported: boolean
  hasEnded: boolean
  /** The workload's `modifiedIndex` when the pod actor was last notified. */
  seenIndex?: number | undefined
}

export const agentActor = (deps: AgentDeps): Behavior<AgentMessage> => {
  const { self, consensus, runtime, guard } = deps
  /** The pods that run on this node, and those that have terminated here while their row is not terminal yet. */
  const children = new Map<PodId, Child>()
  /** Single-flight: concurrent callers share one container listing. */
  const listAll = singleFlight(() => runtime.list())
  const list = () => listAll('')
  let reporter: ActorRef<ReporterMessage> | null = null
  let unsubscribes: readonly (() => void)[] = []
  let isReady = false
  let isChangeQueued = false
  /** True while a new pod waits for its predecessor to release the containers that it reuses. */
  let isHandingOver = false
  let objectsVersion = 0
  let leases: ActorRef<LeaseMessage> | null = null
  let leased: readonly LeasedPod[] = []
  let renewed: Renewal | null = null
  const sweeper = new Sweeper({ ...deps, list, hasActor: key => childOf(key) !== undefined })

  const reconcile = (ctx: ActorContext<AgentMessage>): void => {
    if (!isReady) return
    const state = consensus.state()
    for (const id of state.podsByNode.get(self) ?? []) {
      const pod = state.pods.get(id)
      if (pod !== undefined) syncPod(pod, ctx)
    }
    for (const [id, child] of children) {
      const row = state.pods.get(id)
      const isGone = row === undefined || isEnded(row.state)
      if (!isGone) continue
      if (child.hasEnded) forgetPod(id)
      // A pod with a lease gets no grace period, because its replacement may already run in the same slot.
      else if (child.isReported)
        stop(child, { isReported: false, ...(child.pod.lease === undefined ? {} : { graceMs: 0 }) })
    }
    holdLeases()
    const version = versionOfRows(state.objects)
    // The message ends the backoff of waiting containers, which the periodic reports of standbys must not do.
    if (version !== objectsVersion && !areOnlyVolumeReports(state, objectsVersion))
      for (const child of children.values()) child.ref.send({ type: 'pod/ObjectsChanged' })
    objectsVersion = version
    sweeper.followState(ctx)
  }

  /** Finds the pod that currently owns the containers with this pod key. */
  const childOf = (key: string): Child | undefined => {
    const first = children.get(key as PodId)
    if (first?.hasEnded === false) return first
    for (const child of children.values()) if (!child.hasEnded && child.pod.resumes === key) return child
    return first
  }

  const mayRun = (pod: Pod): boolean => pod.lease === undefined || isLeaseValid(pod, renewed, guard.nowMs())

  const holdLeases = (): void => {
    const next = findLeasedPods(consensus.state(), self, children)
    const isSame = next.length === leased.length && next.every(({ key }, n) => key.pod === leased[n]?.key.pod)
    if (!isSame) leases?.send({ type: 'lease/Hold', pods: next })
    leased = next
  }

  const syncPod = (pod: Pod, ctx: ActorContext<AgentMessage>): void => {
    const isDue = pod.desired === 'stopped' || mayRun(pod)
    const child = children.get(pod.id) ?? (isDue ? startPodActor(pod, ctx) : null)
    if (child === null || child.isStopping) return
    const grace = pod.stopGraceMs === undefined ? {} : { graceMs: pod.stopGraceMs }
    if (pod.desired === 'stopped') return stop(child, { isReported: true, ...grace })
    const index = consensus.state().workloads.get(pod.workload)?.modifiedIndex
    if (index !== (child.seenIndex ?? index) && !child.hasEnded)
      child.ref.send({ type: 'pod/WorkloadChanged' })
    child.seenIndex = index
  }

  const startPodActor = (pod: Pod, ctx: ActorContext<AgentMessage>): Child | null => {
    if (pod.resumes !== undefined && childOf(pod.resumes)?.hasEnded === false) {
      isHandingOver = true
      return null
    }
    const state = consensus.state()
    const node = state.nodes.get(self)
    const cluster = state.cluster?.id
    const workload = state.workloads.get(pod.workload)
    if (node === undefined || cluster === undefined) return null
    const latestRow = (): Pod => consensus.state().pods.get(pod.id) ?? pod
    const ref = ctx.spawn(pod.id, () =>
      podActor({
        cluster,
        // When a crashed pod actor restarts, the row may be newer than at its first start.
        pod: latestRow(),
        desired: desiredStateOf(consensus.state().pods.get(pod.id)),
        node,
        revision: revisionToRun(consensus.state(), pod),
        latestRevision: () => revisionToRun(consensus.state(), latestRow()),
        workloadIndex: workload?.createdIndex ?? 0,
        runtime: pod.lease === undefined ? runtime : leasedRuntime(runtime, () => mayRun(pod)),
        isBatch: workload?.spec.kind === 'batch',
        list,
        prober: deps.prober,
        sources: {
          state: () => consensus.state(),
          configs: deps.configs,
          podHooks: deps.podHooks,
        },
        owner: ctx.self,
        endTraffic: () => deps.endTraffic(latestRow()),
        stopGraceMs: deps.stopGraceMs,
        isOwn: isContainerOf(state, pod),
        keepsOutput: () => keepsOutput(consensus.state(), latestRow()),
      }),
    )
    const child: Child = { pod, ref, isStopping: false, isReported: true, hasEnded: false }
    children.set(pod.id, child)
    return child
  }

  const stop = (child: Child, options: Omit<PodMessage & { type: 'pod/Stop' }, 'type'>): void => {
    child.isStopping = true
    child.isReported = options.isReported
    child.ref.send({ type: 'pod/Stop', ...options })
  }

  const podEnded = (id: PodId, ctx: ActorContext<AgentMessage>): void => {
    const child = children.get(id)
    if (child === undefined) return
    child.hasEnded = true
    const row = consensus.state().pods.get(id)
    if (row === undefined || isEnded(row.state)) forgetPod(id)
    if (!isHandingOver) return
    isHandingOver = false
    reconcile(ctx)
  }

  const forgetPod = (id: PodId): void => {
    children.delete(id)
    sweeper.track(id)
  }

  const onLeaseExpired = (id: PodId): void => {
    const child = childOf(id)
    if (child?.pod.lease === undefined || child.hasEnded) return
    const { stopAfterMs, graceMs } = child.pod.lease
    const why = `its node had no contact with the cluster for ${durationText(stopAfterMs)}`
    stop(child, { isReported: true, graceMs, why })
  }

  const sweep = (ctx: ActorContext<AgentMessage>): void => {
    if (isReady) sweeper.sweep(ctx)
  }

  const resync = (ctx: ActorContext<AgentMessage>): void => {
    for (const child of children.values()) child.ref.send({ type: 'pod/Audit' })
    sweep(ctx)
  }

  const onRuntimeEvent = (event: RuntimeEvent, ctx: ActorContext<AgentMessage>): void => {
    switch (event.type) {
      case 'exited':
        return childOf(event.key.pod)?.ref.send({ type: 'pod/Exited', event })
      case 'paused':
        return childOf(event.key.pod)?.ref.send({ type: 'pod/Paused', event })
      case 'unavailable':
        return ctx.log.warn('the container engine does not respond', { reason: event.reason })
      case 'available':
        for (const child of children.values()) child.ref.send({ type: 'pod/EngineBack' })
        return sweep(ctx)
    }
  }

  return {
    start(ctx) {
      reporter = ctx.spawn('reporter', () => reporterActor({ self, consensus }))
      leases = ctx.spawn('leases', () => leaseActor({ self, consensus, guard, owner: ctx.self }), {
        onCrash: 'escalate',
      })
      unsubscribes = [
        consensus.subscribe(() => {
          if (isChangeQueued) return
          isChangeQueued = true
          ctx.self.send({ type: 'agent/StateChanged' })
        }),
        runtime.subscribe(event => ctx.self.send({ type: 'agent/RuntimeEvent', event })),
      ]
      ctx.after(RESYNC_INTERVAL_MS, { type: 'agent/Resync' })
      if (deps.isReady()) ctx.self.send({ type: 'agent/Ready' })
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'agent/Ready':
          isReady = true
          sweeper.isDue = true
          return reconcile(ctx)
        case 'agent/StateChanged':
          isChangeQueued = false
          return reconcile(ctx)
        case 'agent/RuntimeEvent':
          return onRuntimeEvent(message.event, ctx)
        case 'agent/Resync':
          ctx.after(RESYNC_INTERVAL_MS, message)
          return resync(ctx)
        case 'agent/Listed':
        case 'agent/Swept':
          return sweeper.receive(message, ctx)
        case 'lease/Renewed':
          renewed = message
          return reconcile(ctx)
        case 'lease/Expired':
          return onLeaseExpired(message.id)
        case 'pod/Reported':
          return reporter?.send({ type: 'reporter/Report', report: message.report })
        case 'pod/Reset':
          children.delete(message.id)
          return reconcile(ctx)
        case 'pod/Ended':
          return podEnded(message.id, ctx)
        default:
          return unreachable(message)
      }
    },
    stop() {
      for (const unsubscribe of unsubscribes) unsubscribe()
    },
  }
}

const desiredStateOf = (row: Pod | undefined): 'running' | 'stopped' | 'gone' =>
  row === undefined || isEnded(row.state) ? 'gone' : row.desired
