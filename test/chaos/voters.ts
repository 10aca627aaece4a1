/** A cluster of real nodes on loopback that records every change of its voter set and every accepted write. */
import { type DemoNode, pause } from '../../cli/demo/demo-node.ts'
import type { RaftView } from '../../node/dialects/native/schema/api.ts'
import { LocalCluster } from '../harness/local-cluster.ts'

const READY_WITHIN_MS = 30_000
const POLL_MS = 100
const READ_WITHIN_MS = 2_000
const RETRY_MS = 5
/** A cluster with a quorum accepts a write within this time. */
const ACCEPTED_WITHIN_MS = 15_000
/**
 * The voter set is stable after this long without a change. A loss is detected within 1 s and repaired 5 s later; a
 * swap follows at once.
 */
const REST_MS = 8_000
const REST_WITHIN_MS = 60_000

export class WatchedVoters {
  readonly cluster: LocalCluster
  /** Each distinct voter set that was observed outside joint consensus, as sorted names. */
  readonly history: string[][] = []
  /** Names of workloads whose writes were accepted. */
  readonly accepted: string[] = []
  #commitIndex = 0
  #changedAtMs = performance.now()
  #writeCount = 0
  #isOver = false
  readonly #watching: Promise<void>

  private constructor(cluster: LocalCluster) {
    this.cluster = cluster
    this.#watching = this.#watch()
  }

  static async start(
    count: number,
    labelsOf?: (position: number) => readonly string[],
  ): Promise<WatchedVoters> {
    const voters = new WatchedVoters(await LocalCluster.start(count, labelsOf))
    await voters.settled()
    return voters
  }

  get alive(): readonly DemoNode[] {
    return this.cluster.nodes.filter(node => !node.hasEnded())
  }

  /** The last observed voters. Available even without a leader. */
  get voters(): readonly DemoNode[] {
    return this.cluster.nodes.filter(node => this.history.at(-1)?.includes(node.name))
  }

  /** Whether a majority of the voters is running. */
  get hasMajority(): boolean {
    return 2 * this.voters.filter(node => !node.hasEnded()).length > this.voters.length
  }

  /** Returns the leader and its term, or null if there is no leader with a quorum. */
  async leadership(): Promise<{ readonly leader: DemoNode; readonly term: number } | null> {
    const views = await this.#views()
    const view = views.find(one => one.role === 'leader' && one.hasQuorum)
    const leader = this.cluster.nodes.find(node => node.name === view?.node)
    return view === undefined || leader === undefined ? null : { leader, term: view.term }
  }

  /** Waits for a leader other than `leader`, and returns it with its term. */
  async leadershipAfter(leader: DemoNode): Promise<{ readonly leader: DemoNode; readonly term: number }> {
    const untilMs = performance.now() + ACCEPTED_WITHIN_MS
    for (;;) {
      const leadership = await this.leadership()
      if (leadership !== null && leadership.leader !== leader) return leadership
      if (performance.now() > untilMs) throw new Error(`no leader has succeeded ${leader.name}`)
      await pause(POLL_MS)
    }
  }

  /** Waits until the voter set has not changed for `REST_MS`. */
  async settled(): Promise<void> {
    const sinceMs = performance.now()
    const untilMs = sinceMs + REST_WITHIN_MS
    while (performance.now() - Math.max(sinceMs, this.#changedAtMs) < REST_MS) {
      if (performance.now() > untilMs)
        throw new Error(`the voter set keeps changing: ${this.history.join(' | ')}`)
      await pause(POLL_MS)
    }
  }

  /** Retries a write on all running nodes until one accepts it. Returns the milliseconds taken, or null on timeout. */
  async write(): Promise<number | null> {
    const sinceMs = performance.now()
    const number = ++this.#writeCount
    const untilMs = sinceMs + ACCEPTED_WITHIN_MS
    let isDone = false
    const retry = async (node: DemoNode): Promise<void> => {
      while (!isDone && performance.now() < untilMs && !node.hasEnded()) {
        const isAccepted = await this.#post(node, number)
        isDone ||= isAccepted
        if (isAccepted) return
        await pause(RETRY_MS)
      }
      throw new Error('not accepted')
    }
    return Promise.any(this.alive.map(retry)).then(
      () => {
        this.accepted.push(nameOf(number))
        return performance.now() - sinceMs
      },
      () => null,
    )
  }

  /** Whether every running node rejects a write. The write may still take effect later, so it is not tracked. */
  async refuses(): Promise<boolean> {
    const number = ++this.#writeCount
    const results = await Promise.all(this.alive.map(node => this.#post(node, number)))
    return results.every(isAccepted => !isAccepted)
  }

  /** Restarts a killed node and waits until it responds, with or without a quorum. */
  async revive(node: DemoNode): Promise<void> {
    this.cluster.restart(node)
    const untilMs = performance.now() + READY_WITHIN_MS
    while ((await this.#view(node)) === null) {
      if (node.hasEnded() || performance.now() > untilMs) throw new Error(`${node.name} did not start`)
      await pause(POLL_MS)
    }
  }

  /** Reactivates a drained node, so that it can lead and run pods again. */
  async activate(node: DemoNode): Promise<void> {
    await node.client(AbortSignal.timeout(ACCEPTED_WITHIN_MS)).activate(node.name)
  }

  /** Waits until every running node has every accepted write. Throws with the missing writes on timeout. */
  async checkNoWriteLost(): Promise<void> {
    const untilMs = performance.now() + REST_WITHIN_MS
    for (const node of this.alive)
      for (;;) {
        const workloads = await node
          .client(AbortSignal.timeout(READ_WITHIN_MS))
          .workloads()
          .catch(() => [])
        const known = new Set(workloads.map(({ name }) => name))
        const missing = this.accepted.filter(name => !known.has(name))
        if (missing.length === 0) break
        if (performance.now() > untilMs) throw new Error(`${node.name} has lost ${missing.join(' ')}`)
        await pause(POLL_MS)
      }
  }

  async stop(): Promise<void> {
    this.#isOver = true
    await this.#watching
    await this.cluster.stop()
  }

  async #post(node: DemoNode, number: number): Promise<boolean> {
    const client = node.client(AbortSignal.timeout(ACCEPTED_WITHIN_MS))
    return client.apply({ spec: specOf(number) }).then(
      () => true,
      () => false,
    )
  }

  async #watch(): Promise<void> {
    while (!this.#isOver) {
      for (const view of await this.#views()) {
        if (view.isJoint || view.commitIndex <= this.#commitIndex) continue
        this.#commitIndex = view.commitIndex
        const voters = [...view.voters].sort()
        if (voters.join() === this.history.at(-1)?.join()) continue
        this.history.push(voters)
        this.#changedAtMs = performance.now()
      }
      await pause(POLL_MS)
    }
  }

  async #views(): Promise<readonly RaftView[]> {
    const views = await Promise.all(this.alive.map(node => this.#view(node)))
    return views.filter(view => view !== null)
  }

  async #view(node: DemoNode): Promise<RaftView | null> {
    const [view] = await node
      .client(AbortSignal.timeout(READ_WITHIN_MS))
      .raft()
      .catch(() => [])
    return view ?? null
  }
}

const nameOf = (number: number): string => `mark-${number}`

/** A zero-replica workload: a write that starts nothing and can be listed later. */
const specOf = (number: number): unknown => ({
  name: nameOf(number),
  kind: 'service',
  count: 0,
  pod: { containers: [{ command: ['true'] }] },
})
