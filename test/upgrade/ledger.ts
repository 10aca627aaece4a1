/** Writes to a cluster continuously, and checks that every node has every acknowledged write. */
import { setTimeout as pause } from 'node:timers/promises'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'

const PAUSE_MS = 50
const REQUEST_TIMEOUT_MS = 10_000
const PREFIX = 'entry-'
/** Timers must not keep the process alive, because nothing closes the ledger after a failed test. */
const UNREF = { ref: false }

export class Ledger {
  readonly #nodes: readonly DemoNode[]
  readonly #acknowledged: string[] = []
  readonly #working: Promise<unknown>
  #isOver = false
  #lost: readonly string[] = []

  /** Uses the nodes round-robin, including those that are temporarily down. */
  constructor(nodes: readonly DemoNode[]) {
    this.#nodes = nodes
    this.#working = Promise.all([this.#write(), this.#read()])
  }

  get count(): number {
    return this.#acknowledged.length
  }

  /** Resolves when another write has been acknowledged. */
  async progress(): Promise<void> {
    const before = this.count
    const deadlineMs = performance.now() + 60_000
    while (this.count === before) {
      assert.ok(performance.now() < deadlineMs, 'a write is acknowledged within a minute')
      await pause(PAUSE_MS)
    }
  }

  /** Stops the load, and checks all nodes. */
  async close(): Promise<void> {
    this.#isOver = true
    await this.#working
    assert.equal(this.#lost, [], 'no reader missed an acknowledged write')
    for (const node of this.#nodes)
      assert.equal(await this.#missingOn(node), [], `${node.name} has all acknowledged writes`)
  }

  /** Each write creates a workload without pods, which adds a log entry and a row in the state like any other write. */
  async #write(): Promise<void> {
    for (let number = 0; !this.#isOver; number++) {
      const name = `${PREFIX}${number}`
      const spec = { name, count: 0, pod: { containers: [{ command: ['true'] }] } }
      const isDone = await this.#client(this.#nodeAt(number))
        .apply({ spec })
        .then(
          () => true,
          () => false,
        )
      if (isDone) this.#acknowledged.push(name)
      await pause(PAUSE_MS, undefined, UNREF)
    }
  }

  async #read(): Promise<void> {
    for (let number = 0; !this.#isOver; number++) {
      const missing = await this.#missingOn(this.#nodeAt(number)).catch(() => [])
      if (missing.length > 0) this.#lost = missing
      await pause(4 * PAUSE_MS, undefined, UNREF)
    }
  }

  /** Returns the writes that were acknowledged before this call, and that the node lacks. */
  async #missingOn(node: DemoNode): Promise<readonly string[]> {
    const expected = [...this.#acknowledged]
    const found = new Set((await this.#client(node).workloads()).map(({ name }) => name))
    return expected.filter(name => !found.has(name))
  }

  #nodeAt(number: number): DemoNode {
    return this.#nodes[number % this.#nodes.length] as DemoNode
  }

  #client(node: DemoNode): ReturnType<DemoNode['client']> {
    return node.client(AbortSignal.timeout(REQUEST_TIMEOUT_MS)).with({ consistency: 'linear' })
  }
}
