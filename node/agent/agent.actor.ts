/**
 * Runs the pods that the node's own replica assigns to it, one actor each, and sees to it that nothing else of this
 * cluster and node runs in the runtime. It reads and reports; which pods there are is decided elsewhere.
 */
import { isEnded, type NodeId, type Pod, type PodId, versionOfRows } from '../../scheduler/index.ts'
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
  /** The replica has caught up with the cluster at least once since this program started. */
  { readonly type: 'agent/Ready' } | PrivateMessage

type PrivateMessage =
  | { readonly type: 'agent/StateChanged' }
  | { readonly type: 'agent/RuntimeTold'; readonly event: RuntimeEvent }
  | { readonly type: 'agent/Patrol' }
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
  /** Resolves when a pod gets no new connections and has served the old ones. */
  readonly endTraffic: (pod: Pod) => Promise<void>
  /** Whether `agent/Ready` may be taken as already said (after a restart of this actor). */
  readonly isReady: () => boolean
  /** How long a container has to end by itself when it is stopped. */
  readonly stopGraceMs: number
}

/** Every pod of the node may speak at once, and an engine that comes back tells of all its containers. */
export const AGENT_SPAWN: SpawnOptions = { mailboxMax: 16_384 }

/** Everything is compared with the runtime this often, whatever events said. */
const PATROL_INTERVAL_MS = 30_000

type Child = {
  readonly pod: Pod
  readonly ref: ActorRef<PodMessage>
  isStopping: boolean
  /** Its row has not ended, so a stop may take its time. */
  isReported: boolean
  hasEnded: boolean
  /** The last `modifiedIndex` of its workload that it was told of. */
  seenIndex?: number | undefined
}

export const agentActor = (deps: AgentDeps): Behavior<AgentMessage> => {
  const { self, consensus, runtime, guard } = deps
  /** Pods of this node that run, or have ended here while their row does not show it yet. */
  const children = new Map<PodId, Child>()
  /** One listing for all pods that ask at the same time. */
  const listAll = singleFlight(() => runtime.list())
  const list = () => listAll('')
  let reporter: ActorRef<ReporterMessage> | null = null
  let unsubscribes: readonly (() => void)[] = []
  let isReady = false
  let isChangeTold = false
  /** A pod waits until the one before has left its containers. */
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
      if (pod !== undefined) attend(pod, ctx)
    }
    for (const [id, child] of children) {
      const row = state.pods.get(id)
      const isGone = row === undefined || isEnded(row.state)
      if (!isGone) continue
      if (child.hasEnded) forgetPod(id)
      // Another pod may run in the slot of one with a lease.
      else if (child.isReported)
        stop(child, { isReported: false, ...(child.pod.lease === undefined ? {} : { graceMs: 0 }) })
    }
    holdLeases()
    const version = versionOfRows(state.objects)
    if (version !== objectsVersion)
      for (const child of children.values()) child.ref.send({ type: 'pod/ObjectsChanged' })
    objectsVersion = version
    sweeper.followState(ctx)
  }

  /** The pod that has the containers of that key now. */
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

  const attend = (pod: Pod, ctx: ActorContext<AgentMessage>): void => {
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
        // After a crash of the pod's actor the row is newer than at its first start.
        pod: latestRow(),
        wanted: wantedStateOf(consensus.state().pods.get(pod.id)),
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

  const ranOut = (id: PodId): void => {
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

  const runtimeTold = (event: RuntimeEvent, ctx: ActorContext<AgentMessage>): void => {
    switch (event.type) {
      case 'exited':
        return childOf(event.key.pod)?.ref.send({ type: 'pod/Exited', event })
      case 'paused':
        return childOf(event.key.pod)?.ref.send({ type: 'pod/Paused', event })
      case 'unavailable':
        return ctx.log.warn('the container engine does not answer', { reason: event.reason })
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
          if (isChangeTold) return
          isChangeTold = true
          ctx.self.send({ type: 'agent/StateChanged' })
        }),
        runtime.subscribe(event => ctx.self.send({ type: 'agent/RuntimeTold', event })),
      ]
      ctx.after(PATROL_INTERVAL_MS, { type: 'agent/Patrol' })
      if (deps.isReady()) ctx.self.send({ type: 'agent/Ready' })
    },
    receive(message, ctx) {
      switch (message.type) {
        case 'agent/Ready':
          isReady = true
          sweeper.isDue = true
          return reconcile(ctx)
        case 'agent/StateChanged':
          isChangeTold = false
          return reconcile(ctx)
        case 'agent/RuntimeTold':
          return runtimeTold(message.event, ctx)
        case 'agent/Patrol':
          ctx.after(PATROL_INTERVAL_MS, message)
          return resync(ctx)
        case 'agent/Listed':
        case 'agent/Swept':
          return sweeper.receive(message, ctx)
        case 'lease/Renewed':
          renewed = message
          return reconcile(ctx)
        case 'lease/RanOut':
          return ranOut(message.id)
        case 'pod/Reported':
          return reporter?.send({ type: 'reporter/Report', report: message.report })
        case 'pod/StartsOver':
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

const wantedStateOf = (row: Pod | undefined): 'running' | 'stopped' | 'gone' =>
  row === undefined || isEnded(row.state) ? 'gone' : row.desired
