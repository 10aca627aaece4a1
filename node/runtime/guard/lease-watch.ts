/**
 * Decides when pods with an expired lease are stopped and killed. The guard process calls it periodically, as does the
 * simulator.
 */
import type { FindRunning, GuardedPod } from '../pod-guard.ts'

/** The daemon gets this long to begin stopping a pod itself, because only it can run hooks and drain connections. */
const HANDOVER_MS = 500

type Entry = {
  pod: GuardedPod
  /** Whether the pod's containers were sent their stop signal. */
  isStopping: boolean
  isKilling: boolean
  /** Whether none of the pod's containers was running at the last check. */
  isGone: boolean
}

export class LeaseWatch {
  readonly #findRunning: FindRunning
  #entries: ReadonlyMap<string, Entry> = new Map()

  constructor(findRunning: FindRunning) {
    this.#findRunning = findRunning
  }

  hold(pods: readonly GuardedPod[]): void {
    const previous = this.#entries
    this.#entries = new Map(
      pods.map(pod => {
        const known = previous.get(pod.key.pod)
        const isSame = known !== undefined && known.pod.stopAtMs === pod.stopAtMs
        return [pod.key.pod, isSame ? Object.assign(known, { pod }) : newEntry(pod)]
      }),
    )
  }

  /**
   * Whether all guarded pods have exited. A daemon that is still alive may yet start one again, if it was frozen at the
   * wrong moment.
   */
  isOver(): boolean {
    return [...this.#entries.values()].every(({ isGone }) => isGone)
  }

  /** Checks the containers of all pods, including those whose lease is still valid. */
  async survey(): Promise<void> {
    const refresh = async (entry: Entry): Promise<void> => {
      const running = await this.#findRunning(entry.pod.key).catch(() => null)
      entry.isGone = running?.length === 0
    }
    await Promise.all([...this.#entries.values()].map(refresh))
  }

  /** The latest kill deadline of all pods. */
  lastEndMs(): number {
    return Math.max(0, ...[...this.#entries.values()].map(({ pod }) => pod.stopAtMs + pod.graceMs))
  }

  /** Never waits for a container to exit. */
  check(nowMs: number): void {
    for (const entry of this.#entries.values()) {
      const { stopAtMs, graceMs, isEnding } = entry.pod
      const killAtMs = stopAtMs + graceMs
      if (nowMs >= killAtMs) void this.#kill(entry)
      else if (!isEnding && !entry.isStopping && nowMs >= stopAtMs + HANDOVER_MS)
        void this.#stop(entry, killAtMs - nowMs)
    }
  }

  async #stop(entry: Entry, graceMs: number): Promise<void> {
    entry.isStopping = true
    try {
      const running = await this.#findRunning(entry.pod.key)
      await Promise.all(running.map(container => container.end(graceMs)))
    } catch {
      // The next check retries the stop, until the kill deadline.
      entry.isStopping = false
    }
  }

  async #kill(entry: Entry): Promise<void> {
    if (entry.isKilling) return
    entry.isKilling = true
    try {
      const running = await this.#findRunning(entry.pod.key)
      entry.isGone = running.length === 0
      await Promise.all(running.map(container => container.end(0)))
    } catch {
      entry.isGone = false
    }
    entry.isKilling = false
  }
}

const newEntry = (pod: GuardedPod): Entry => ({ pod, isStopping: false, isKilling: false, isGone: false })
