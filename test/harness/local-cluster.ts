/**
 * Real daemons on loopback addresses of this machine, with the process runtime. They are removed when the test exits.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DemoNode } from '../../cli/demo/demo-node.ts'
import { killOrphans } from '../../cli/demo/orphans.ts'
import type { DockerEngine } from './docker-engine.ts'
import { LAUNCHER, NODE_LAUNCHER } from './program/launcher.ts'
import { type Finished, run, until } from './run-command.ts'

/** Not the demo's addresses, so that a demo may run beside the tests. */
const NETWORK = '127.0.77'
const NAMES = ['ash', 'birch', 'cedar', 'doug', 'elm'] as const
const READY_WITHIN_MS = 60_000
/** The fewest voters that tolerate one failure. The founder is the only voter until the others have its log. */
const VOTERS_MIN = 3

class LocalNode extends DemoNode {
  override start(options: Parameters<DemoNode['start']>[0]): void {
    super.start({ launcher: NODE_LAUNCHER, ...options })
  }
}

export class LocalCluster {
  readonly directory: string
  readonly nodes: DemoNode[] = []
  /**
   * Cleanup steps, such as unmounts, that run after the nodes stop and before their files are removed. They must not
   * throw.
   */
  readonly undo: (() => void)[] = []

  #labelsOf: (position: number) => readonly string[] = () => []

  readonly #network: string

  private constructor(directory: string, network: string) {
    this.directory = directory
    this.#network = network
  }

  /** Creates a cluster without nodes, for tests that customise a node before `launch`. */
  static create(network = NETWORK): LocalCluster {
    const cluster = new LocalCluster(mkdtempSync(join(tmpdir(), 'tutti-test-')), network)
    process.on('exit', cluster.#onExit)
    return cluster
  }

  /**
   * `labelsOf` returns extra labels for the node at a position. `network` is the first three octets of the nodes'
   * addresses.
   */
  static async start(
    count: number,
    labelsOf: (position: number) => readonly string[] = () => [],
    network = NETWORK,
  ): Promise<LocalCluster> {
    const cluster = LocalCluster.create(network)
    cluster.#labelsOf = labelsOf
    cluster.prepare()
    await cluster.launch(count)
    return cluster
  }

  /** Starts nodes that share one Docker engine. */
  static async startOn({ socket }: Pick<DockerEngine, 'socket'>, count: number): Promise<LocalCluster> {
    process.env.DOCKER_HOST = `unix://${socket}`
    const cluster = LocalCluster.create()
    const isReady = (node: DemoNode) => node.ready(AbortSignal.timeout(READY_WITHIN_MS))
    try {
      const first = cluster.prepare()
      first.start({ runtime: 'docker', join: null, token: null })
      await isReady(first)
      const token = count > 1 ? await cluster.createToken(count - 1) : null
      const others = Array.from({ length: count - 1 }, () => cluster.prepare())
      for (const node of others) node.start({ runtime: 'docker', join: first.peerAddress, token })
      await Promise.all(others.map(isReady))
      return cluster
    } catch (thrown) {
      await cluster.stop()
      throw thrown
    }
  }

  /**
   * Starts the first node, which must be prepared, and adds nodes until there are `count`. With three or more, waits
   * until the cluster tolerates one failure.
   */
  async launch(count: number): Promise<void> {
    try {
      const first = this.node(0)
      this.restart(first)
      await first.ready(AbortSignal.timeout(READY_WITHIN_MS))
      for (let position = 1; position < count; position++) await this.grow()
      if (count >= VOTERS_MIN) await this.#waitForVoters()
    } catch (thrown) {
      await this.stop()
      throw thrown
    }
  }

  async #waitForVoters(): Promise<void> {
    await until(`${VOTERS_MIN} nodes to vote`, READY_WITHIN_MS, async () => {
      const [raft] = await this.node(0).client(AbortSignal.timeout(10_000)).raft()
      return raft !== undefined && raft.voters.length >= VOTERS_MIN ? true : null
    })
  }

  /** Creates a node with its address and folder, without starting it. */
  prepare(): DemoNode {
    const position = this.nodes.length
    const node = new LocalNode(
      NAMES[position] ?? `node-${position}`,
      `${this.#network}.${position + 1}`,
      this.directory,
    )
    this.nodes.push(node)
    return node
  }

  async grow(): Promise<DemoNode> {
    const first = this.node(0)
    const token = await this.createToken(1)
    const node = this.prepare()
    node.start({
      runtime: 'process',
      join: first.peerAddress,
      token,
      labels: this.#labelsOf(this.nodes.indexOf(node)),
    })
    await node.ready(AbortSignal.timeout(READY_WITHIN_MS))
    return node
  }

  /** Starts a stopped node, or the founder. */
  restart(node: DemoNode): void {
    const labels = this.#labelsOf(this.nodes.indexOf(node))
    node.start({ runtime: 'process', join: null, token: null, labels })
  }

  /** Gives a stopped node another address, which it uses from its next start. */
  move(node: DemoNode, address: string): DemoNode {
    const moved = new LocalNode(node.name, address, this.directory)
    this.nodes[this.nodes.indexOf(node)] = moved
    return moved
  }

  async createToken(uses: number, on: DemoNode = this.node(0)): Promise<string> {
    const { token } = await on.client(AbortSignal.timeout(10_000)).createToken({ kind: 'join', uses })
    return token
  }

  node(position: number): DemoNode {
    const node = this.nodes[position]
    if (node === undefined) throw new Error(`there is no node ${position}`)
    return node
  }

  /** Runs a CLI command against one node's socket. */
  tutti(node: DemoNode, args: readonly string[], input?: string): Promise<Finished> {
    return run(process.execPath, [LAUNCHER, ...args], {
      timeoutMs: 60_000,
      env: { ...process.env, TUTTI_CONNECT: node.connection, NO_COLOR: '1' },
      ...(input === undefined ? {} : { input }),
    })
  }

  async stop(): Promise<void> {
    await Promise.all(this.nodes.map(node => node.stop()))
    await killOrphans(this.directory)
    for (const step of this.undo.splice(0)) step()
    process.off('exit', this.#onExit)
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }

  readonly #onExit = (): void => {
    for (const node of this.nodes) node.kill()
    for (const step of this.undo.splice(0)) step()
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 5, retryDelay: 100 })
  }
}
