/**
 * Waits for a workload to reach its desired state, like `kubectl rollout status`, and shows one line of progress per
 * pod.
 */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../node/diagnostics/errors.ts'
import type { PodView, WorkloadView } from '../node/dialects/native/schema/api.ts'
import { findDeployWarnings } from './apply/deploy-warnings.ts'
import { nextRunText } from './batch/runs-text.ts'
import type { CommandContext } from './command.ts'
import { escapeLine, escapeText } from './output/escape.ts'
import { ENDED, isUpToDate } from './output/pod-state.ts'
import { ProgressLines } from './output/progress.ts'
import { elapsed } from './output/time.ts'
import { asTyped } from './own-name.ts'
import {
  deployFailed,
  doesNotFit,
  lastLines,
  type Snapshot,
  updateFailed,
  withEngineHint,
} from './rollout-failures.ts'

const POLL_MS = 200
/**
 * How long a rollout may make no progress before it is reported as failed. A node may be about to join or to free
 * resources.
 */
const STUCK_TIMEOUT_MS = 3000
/**
 * The number of failures after which a pod is reported as failed. Used only with older nodes, which do not send
 * `isGivenUp`.
 */
const ATTEMPTS_MAX = 3
/** How long a pod without a health check must run without a restart to count as ready. */
const STEADY_MS = 600
const POLL_FAILURES_MAX = 25

export type Goal = {
  readonly workload: string
  /** The log index of the write to wait for. */
  readonly index: number
  /** Set if other workloads depend on this one completing successfully, so a running pod is not enough. */
  readonly mustSucceed?: boolean
}

const isReady = (pod: PodView): boolean =>
  pod.state === 'succeeded' ||
  (pod.state === 'running' &&
    (pod.health === 'healthy' || pod.health === 'none') &&
    pod.containers.every(({ ready }) => ready !== false))

const isProgressing = (pod: PodView): boolean =>
  !isReady(pod) && ['assigned', 'preparing', 'starting', 'running', 'stopping'].includes(pod.state)

/**
 * Resolves with 0 when all desired pods are ready, or when the update is paused or awaits promotion. Throws E_PLACEMENT
 * (no node fits), E_DEPLOY_FAILED (pods fail, with or without a rollback) or E_TIMEOUT. On Ctrl-C the rollout
 * continues, and the result is 130.
 */
export const waitForRollout = async (goal: Goal, session: CommandContext): Promise<number> => {
  const startedMs = performance.now()
  const progress = new ProgressLines(session.terminal, session.errorStyle)
  const watch = new Watch(goal)
  try {
    for (;;) {
      const nowMs = performance.now()
      const snapshot = await watch.poll(session)
      if (snapshot !== null) {
        progress.show(snapshot.workload, snapshot.pods, nowMs - startedMs)
        const notice = watch.rollbackNotice(snapshot)
        if (notice !== null) progress.finish(escapeText(notice))
        // Checked before `isDone`, because after a rollback all pods of the previous version may be ready.
        watch.checkUpdate(snapshot)
        if (watch.isDone(snapshot, nowMs)) {
          progress.finish(formatSummary(snapshot, session, nowMs - startedMs))
          for (const warning of await findDeployWarnings(snapshot, session))
            session.terminal.note(`warning: ${escapeLine(warning)}\n`)
          return 0
        }
        const halt = watch.haltNotice(snapshot)
        if (halt !== null) {
          progress.finish(escapeText(halt))
          return 0
        }
        watch.checkPods(snapshot, nowMs)
      }
      await pause(POLL_MS, undefined, { signal: session.signal })
    }
  } catch (thrown) {
    progress.finish(null)
    if (!session.signal.aborted) throw await withEngineHint(thrown, goal.workload, session)
    if (session.signal.reason instanceof Failure) throw watch.timedOut(session.signal.reason)
    session.terminal.note(
      `detached: ${goal.workload} continues in the background. To watch it: ${session.ownName} ps -w ${goal.workload}\n`,
    )
    return 130
  }
}

/** Whether an update or its rollback is still in progress. */
const isUpdating = ({ update }: WorkloadView): boolean =>
  update?.state === 'updating' || update?.state === 'rolling back'

class Watch {
  readonly #goal: Goal
  #last: Snapshot | null = null
  /** The pods that had already failed when the wait began. They count as a failure only if nothing replaces them. */
  #failedBefore: ReadonlySet<string | null> | null = null
  #stuckSinceMs: number | null = null
  #steady: { readonly sinceMs: number; readonly restarts: number } | null = null
  #pollFailures = 0
  /** The generation that the write created. */
  #version: number | null = null
  /**
   * The failure count of a pod of that generation, and its last output. The output is saved early, because a rollback
   * deletes the pod's logs.
   */
  #failureCount = 0
  #printed: readonly string[] = []
  #isRollbackReported = false

  constructor(goal: Goal) {
    this.#goal = goal
  }

  /**
   * Fetches the workload and its pods. Null if the node has not applied the write yet, or is temporarily unavailable.
   */
  async poll(session: CommandContext): Promise<Snapshot | null> {
    try {
      const [workload, pods] = await Promise.all([
        session.client.workload(this.#goal.workload),
        session.client.pods({ workload: this.#goal.workload, all: true }),
      ])
      this.#pollFailures = 0
      if (workload.modifiedIndex < this.#goal.index && !workload.isConverged) return null
      this.#failedBefore ??= new Set(pods.filter(pod => pod.state === 'failed').map(pod => pod.id))
      this.#last = { workload, pods }
      this.#version ??= workload.generation
      await this.#saveOutput(pods, session)
      return this.#last
    } catch (thrown) {
      const isPassing =
        thrown instanceof Failure && ['E_UNREACHABLE', 'E_NO_LEADER', 'E_BUSY'].includes(thrown.code)
      if (!isPassing || ++this.#pollFailures > POLL_FAILURES_MAX) throw thrown
      return null
    }
  }

  async #saveOutput(pods: readonly PodView[], session: CommandContext): Promise<void> {
    const own = pods.filter(pod => pod.generation === this.#version && pod.id !== null)
    const failing = own.findLast(pod => pod.state === 'failed' || (pod.failures ?? 0) > 0)
    const count = failing?.failures || 1
    if (!failing?.id || count === this.#failureCount) return
    this.#failureCount = count
    const printed = await lastLines(failing.id, session)
    if (printed.length > 0) this.#printed = printed
  }

  isDone(snapshot: Snapshot, nowMs: number): boolean {
    if (this.#goal.mustSucceed) return hasSucceeded(snapshot)
    const { workload, pods } = snapshot
    if (!workload.isConverged || isUpdating(workload)) {
      this.#steady = null
      return false
    }
    const isWatched = (workload.watchMs ?? null) !== null
    if (!isWatched && pods.every(pod => pod.health !== 'none' || pod.state !== 'running')) return true
    const restarts = pods.reduce((sum, pod) => sum + pod.restarts, 0)
    if (this.#steady === null || this.#steady.restarts !== restarts)
      this.#steady = { sinceMs: nowMs, restarts }
    return !isWatched && nowMs - this.#steady.sinceMs >= STEADY_MS
  }

  /** Returns a message the first time that a rollback is seen, and null otherwise. */
  rollbackNotice({ workload: { name, update } }: Snapshot): string | null {
    if (
      this.#isRollbackReported ||
      !update ||
      update.state !== 'rolling back' ||
      update.undone !== this.#version
    )
      return null
    this.#isRollbackReported = true
    return `${name} is rolling back to the previous version: ${update.reason}`
  }

  /** Returns instructions if the update is paused or awaits promotion. Null if the update continues automatically. */
  haltNotice({ workload: { name, update } }: Snapshot): string | null {
    if (!update || update.version !== this.#version) return null
    const count = `${update.ready} of ${update.total} pods have the new version`
    if (update.state === 'waiting')
      return `${name} awaits promotion: ${count}\n  continue:  tutti promote ${name}\n  roll back: tutti abort ${name}`
    return update.state === 'paused' ? `${name} is paused: ${count}\n  continue: tutti resume ${name}` : null
  }

  /** Throws if the update has failed, but only after its rollback has finished. */
  checkUpdate({ workload }: Snapshot): void {
    const { update } = workload
    if (!update) return
    const isOwn = update.version === this.#version && update.state === 'failed'
    const isUndone = update.undone === this.#version && ['rolled back', 'failed'].includes(update.state)
    if (isOwn || isUndone) throw updateFailed(workload, update, this.#printed)
  }

  /** Throws if pods have failed or cannot be placed, so that waiting longer is pointless. */
  checkPods({ workload, pods }: Snapshot, nowMs: number): void {
    // During an update, the cluster decides whether the new pods have failed.
    const isDecided = isUpdating(workload)
    const current = pods.filter(pod => isUpToDate(pod, workload))
    const unready = current.filter(pod => !current.some(other => other.slot === pod.slot && isReady(other)))
    const failed =
      current.find(pod => !ENDED.has(pod.state) && (pod.isGivenUp ?? (pod.failures ?? 0) >= ATTEMPTS_MAX)) ??
      unready.find(
        pod =>
          (pod.isGivenUp === undefined && pod.restarts >= ATTEMPTS_MAX) ||
          (pod.state === 'failed' && this.#failedBefore?.has(pod.id) !== true),
      )
    if (failed !== undefined && !isDecided) throw deployFailed({ workload, pods }, failed)
    const left = isDecided ? undefined : unready.find(pod => pod.state === 'failed')
    const isStuck = (workload.pending.length > 0 || left !== undefined) && !current.some(isProgressing)
    this.#stuckSinceMs = isStuck ? (this.#stuckSinceMs ?? nowMs) : null
    if (this.#stuckSinceMs === null || nowMs - this.#stuckSinceMs < STUCK_TIMEOUT_MS) return
    throw left === undefined ? doesNotFit(workload) : deployFailed({ workload, pods }, left)
  }

  timedOut(failure: Failure): Failure {
    const workload = this.#last?.workload
    if (workload === undefined) return failure
    return new Failure('E_TIMEOUT', {
      message: `${workload.name} is not ready yet: ${workload.healthy} of ${workload.wanted} ready`,
      why: failure.message,
      try: `it continues in the background; to watch it: tutti ps -w ${workload.name}`,
    })
  }
}

/** Whether a pod has succeeded in every desired slot. */
const hasSucceeded = ({ workload, pods }: Snapshot): boolean => {
  if (workload.batch) return workload.batch.state === 'succeeded'
  const ended = pods.filter(pod => pod.state === 'succeeded' && isUpToDate(pod, workload))
  return workload.wanted > 0 && new Set(ended.map(({ slot }) => slot)).size >= workload.wanted
}

/**
 * The state for the summary line. A batch is `started` or `succeeded`, and a service that exited is `succeeded` too.
 * `healthy` requires a health check.
 */
const successState = ({ workload: { kind, running, wanted }, pods }: Snapshot): string => {
  if (running === 0 && wanted > 0) return 'succeeded'
  if (kind === 'batch') return 'started'
  return pods.some(pod => pod.health === 'healthy') ? 'healthy' : 'running'
}

/**
 * Describes a workload that should have no pods now: a batch template, or a stopped or sleeping workload. Null
 * otherwise.
 */
const describeIdle = (workload: WorkloadView): string | null => {
  if (workload.template) return nextRunText(workload)
  if (workload.stopped) return 'stopped'
  return workload.isAsleep === true ? 'sleeps until the next connection' : null
}

/** Formats the final line: `web 6/6 healthy  (ash ×2, birch ×2, cedar ×2)  4.2s · index 236` */
const formatSummary = (snapshot: Snapshot, session: CommandContext, tookMs: number): string => {
  const { workload, pods } = snapshot
  const counts = new Map<string, number>()
  for (const pod of pods) {
    if (pod.node === null || !isUpToDate(pod, workload) || !isReady(pod)) continue
    counts.set(pod.node, (counts.get(pod.node) ?? 0) + 1)
  }
  const nodes = [...counts].sort().map(([node, count]) => (count === 1 ? node : `${node} ×${count}`))
  const where = nodes.length === 0 ? '' : `  (${escapeLine(nodes.join(', '))})`
  const took = `${elapsed(tookMs)} · index ${workload.modifiedIndex}`
  const isOver = hasSucceeded(snapshot)
  const count = `${isOver ? workload.wanted : workload.healthy}/${workload.wanted}`
  const state = describeIdle(workload) ?? `${count} ${isOver ? 'succeeded' : successState(snapshot)}`
  // A batch may run for hours after its pods have started.
  const next =
    workload.batch?.state === 'running' ? `\n    to watch it: tutti workloads -w ${workload.name}` : ''
  const text = `${escapeLine(workload.name)} ${escapeLine(state)}${where}  ${took}${escapeText(next)}`
  return `${session.errorStyle.done} ${asTyped(text, session.ownName)}`
}
