/** Waits until a workload is what was asked for, and shows the way there: a line per pod, in place where a person looks. */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure } from '../node/diagnostics/errors.ts'
import type { PodView, WorkloadView } from '../node/dialects/native/schema.ts'
import { findDeployWarnings } from './apply/deploy-warnings.ts'
import { nextRunText } from './batch/runs-text.ts'
import type { CommandContext } from './command.ts'
import { escapeLine, escapeText } from './output/escape.ts'
import { ENDED, isAsWanted } from './output/pod-state.ts'
import { ProgressLines } from './output/progress.ts'
import { elapsed } from './output/time.ts'
import { asTyped } from './own-name.ts'
import {
  deployFailed,
  doesNotFit,
  type Look,
  lastLines,
  updateFailed,
  withEngineCure,
} from './rollout-failures.ts'

const POLL_MS = 200
/** How long nothing may move before that is the answer: a node may be about to join or to free its resources. */
const PATIENCE_MS = 3000
/** How often a pod may fail to start or to stay up before it is called failed, where the node does not say itself when that is. */
const ATTEMPTS_MAX = 3
/** Without a health check, running must last this long to be believed. */
const STEADY_MS = 600
const LOST_ANSWERS_MAX = 25

export type Goal = {
  readonly workload: string
  /** Index of the write that is waited for. */
  readonly index: number
  /** Other workloads start only after its success, so a running pod is not enough. */
  readonly mustSucceed?: boolean
}

const isReady = (pod: PodView): boolean =>
  pod.state === 'succeeded' ||
  (pod.state === 'running' &&
    (pod.health === 'healthy' || pod.health === 'none') &&
    pod.containers.every(({ ready }) => ready !== false))

const isOnTheWay = (pod: PodView): boolean =>
  !isReady(pod) && ['assigned', 'preparing', 'starting', 'running', 'stopping'].includes(pod.state)

/**
 * Resolves with 0 when all wanted pods are ready, or when the update waits for a client. Throws Failure: E_PLACEMENT (nothing fits),
 * E_DEPLOY_FAILED (pods fail, whether or not the cluster has gone back), E_TIMEOUT; a detached caller (Ctrl-C) is told how to look again
 * and 130 is returned.
 */
export const waitForRollout = async (goal: Goal, session: CommandContext): Promise<number> => {
  const startedMs = performance.now()
  const progress = new ProgressLines(session.terminal, session.errorStyle)
  const watch = new Watch(goal)
  try {
    for (;;) {
      const nowMs = performance.now()
      const look = await watch.look(session)
      if (look !== null) {
        progress.show(look.workload, look.pods, nowMs - startedMs)
        const news = watch.newsOf(look)
        if (news !== null) progress.finish(escapeText(news))
        // After a failure, the pods of the version before may all be ready.
        watch.refuseUpdate(look)
        if (watch.isDone(look, nowMs)) {
          progress.finish(summaryOf(look, session, nowMs - startedMs))
          for (const warning of await findDeployWarnings(look, session))
            session.terminal.note(`warning: ${escapeLine(warning)}\n`)
          return 0
        }
        const halt = watch.haltOf(look)
        if (halt !== null) {
          progress.finish(escapeText(halt))
          return 0
        }
        watch.refuse(look, nowMs)
      }
      await pause(POLL_MS, undefined, { signal: session.signal })
    }
  } catch (thrown) {
    progress.finish(null)
    if (!session.signal.aborted) throw await withEngineCure(thrown, goal.workload, session)
    if (session.signal.reason instanceof Failure) throw watch.timedOut(session.signal.reason)
    session.terminal.note(
      `detached: ${goal.workload} goes on by itself. Look again: ${session.ownName} ps -w ${goal.workload}\n`,
    )
    return 130
  }
}

/** The cluster has not said yet how its update ends. */
const isUnderWay = ({ update }: WorkloadView): boolean =>
  update?.state === 'updating' || update?.state === 'rolling back'

class Watch {
  readonly #goal: Goal
  #last: Look | null = null
  /** Pods that had failed when the wait began: history, unless nothing comes after them. */
  #failedBefore: ReadonlySet<string | null> | null = null
  #stuckSinceMs: number | null = null
  #steady: { readonly sinceMs: number; readonly restarts: number } | null = null
  #lostAnswers = 0
  /** The generation that the write led to. */
  #version: number | null = null
  /** How often a pod of that version has failed, and what it printed last. Its output goes with it when the cluster goes back. */
  #failureCount = 0
  #printed: readonly string[] = []
  #isBackTold = false

  constructor(goal: Goal) {
    this.#goal = goal
  }

  /** What is there now; null when the node does not know of the write yet, or cannot be reached for a moment. */
  async look(session: CommandContext): Promise<Look | null> {
    try {
      const [workload, pods] = await Promise.all([
        session.client.workload(this.#goal.workload),
        session.client.pods({ workload: this.#goal.workload, all: true }),
      ])
      this.#lostAnswers = 0
      if (workload.modifiedIndex < this.#goal.index && !workload.isConverged) return null
      this.#failedBefore ??= new Set(pods.filter(pod => pod.state === 'failed').map(pod => pod.id))
      this.#last = { workload, pods }
      this.#version ??= workload.generation
      await this.#listen(pods, session)
      return this.#last
    } catch (thrown) {
      const isPassing =
        thrown instanceof Failure && ['E_UNREACHABLE', 'E_NO_LEADER', 'E_BUSY'].includes(thrown.code)
      if (!isPassing || ++this.#lostAnswers > LOST_ANSWERS_MAX) throw thrown
      return null
    }
  }

  async #listen(pods: readonly PodView[], session: CommandContext): Promise<void> {
    const own = pods.filter(pod => pod.generation === this.#version && pod.id !== null)
    const failing = own.findLast(pod => pod.state === 'failed' || (pod.failures ?? 0) > 0)
    const count = failing?.failures || 1
    if (!failing?.id || count === this.#failureCount) return
    this.#failureCount = count
    const printed = await lastLines(failing.id, session)
    if (printed.length > 0) this.#printed = printed
  }

  isDone(look: Look, nowMs: number): boolean {
    if (this.#goal.mustSucceed) return hasSucceeded(look)
    const { workload, pods } = look
    if (!workload.isConverged || isUnderWay(workload)) {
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

  /** Told once, when the cluster begins to go back. */
  newsOf({ workload: { name, update } }: Look): string | null {
    if (this.#isBackTold || !update || update.state !== 'rolling back' || update.undone !== this.#version)
      return null
    this.#isBackTold = true
    return `${name} goes back to the version before: ${update.reason}`
  }

  /** What a client must know when the update goes on only after a command. Null: it goes on by itself. */
  haltOf({ workload: { name, update } }: Look): string | null {
    if (!update || update.version !== this.#version) return null
    const count = `${update.ready} of ${update.total} pods have the new version`
    if (update.state === 'waiting')
      return `${name} waits: ${count}\n  go on: tutti promote ${name}\n  back:  tutti abort ${name}`
    return update.state === 'paused' ? `${name} is paused: ${count}\n  go on: tutti resume ${name}` : null
  }

  /** Throws when the update of this write has failed. The way back is awaited. */
  refuseUpdate({ workload }: Look): void {
    const { update } = workload
    if (!update) return
    const isOwn = update.version === this.#version && update.state === 'failed'
    const isBack = update.undone === this.#version && ['rolled back', 'failed'].includes(update.state)
    if (isOwn || isBack) throw updateFailed(workload, update, this.#printed)
  }

  /** Throws when waiting longer would change nothing. */
  refuse({ workload, pods }: Look, nowMs: number): void {
    // The cluster itself decides whether the new pods have failed.
    const isDecided = isUnderWay(workload)
    const current = pods.filter(pod => isAsWanted(pod, workload))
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
    const isStuck = (workload.pending.length > 0 || left !== undefined) && !current.some(isOnTheWay)
    this.#stuckSinceMs = isStuck ? (this.#stuckSinceMs ?? nowMs) : null
    if (this.#stuckSinceMs === null || nowMs - this.#stuckSinceMs < PATIENCE_MS) return
    throw left === undefined ? doesNotFit(workload) : deployFailed({ workload, pods }, left)
  }

  timedOut(failure: Failure): Failure {
    const workload = this.#last?.workload
    if (workload === undefined) return failure
    return new Failure('E_TIMEOUT', {
      message: `${workload.name} is not there yet: ${workload.healthy} of ${workload.wanted} ready`,
      why: failure.message,
      try: `it goes on by itself; look again: tutti ps -w ${workload.name}`,
    })
  }
}

/** Each wanted slot has done its work. */
const hasSucceeded = ({ workload, pods }: Look): boolean => {
  if (workload.batch) return workload.batch.state === 'succeeded'
  const ended = pods.filter(pod => pod.state === 'succeeded' && isAsWanted(pod, workload))
  return workload.wanted > 0 && new Set(ended.map(({ slot }) => slot)).size >= workload.wanted
}

/** A batch is on its way or over: nobody asks for its health. Some services end by themselves, too. Without a health check nobody knows it. */
const goodWord = ({ workload: { kind, running, wanted }, pods }: Look): string => {
  if (running === 0 && wanted > 0) return 'succeeded'
  if (kind === 'batch') return 'started'
  return pods.some(pod => pod.health === 'healthy') ? 'healthy' : 'running'
}

/** Null: it wants pods. */
const restOf = (workload: WorkloadView): string | null => {
  if (workload.template) return nextRunText(workload)
  if (workload.stopped) return 'stopped'
  return workload.isAsleep === true ? 'sleeps until somebody uses it' : null
}

/** `web 6/6 healthy  (ash ×2, birch ×2, cedar ×2)  4.2s · index 236` */
const summaryOf = (look: Look, session: CommandContext, tookMs: number): string => {
  const { workload, pods } = look
  const counts = new Map<string, number>()
  for (const pod of pods) {
    if (pod.node === null || !isAsWanted(pod, workload) || !isReady(pod)) continue
    counts.set(pod.node, (counts.get(pod.node) ?? 0) + 1)
  }
  const nodes = [...counts].sort().map(([node, count]) => (count === 1 ? node : `${node} ×${count}`))
  const where = nodes.length === 0 ? '' : `  (${escapeLine(nodes.join(', '))})`
  const took = `${elapsed(tookMs)} · index ${workload.modifiedIndex}`
  const isOver = hasSucceeded(look)
  const count = `${isOver ? workload.wanted : workload.healthy}/${workload.wanted}`
  const state = restOf(workload) ?? `${count} ${isOver ? 'succeeded' : goodWord(look)}`
  // Its pods have begun, and its end may be hours away.
  const next = workload.batch?.state === 'running' ? `\n    its end: tutti workloads -w ${workload.name}` : ''
  const text = `${escapeLine(workload.name)} ${escapeLine(state)}${where}  ${took}${escapeText(next)}`
  return `${session.errorStyle.done} ${asTyped(text, session.ownName)}`
}
