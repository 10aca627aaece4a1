/** Real nodes on this machine, each run by a released version or by this one. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import type { DemoNode, DemoRuntime } from '../../cli/demo/demo-node.ts'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import type { PodView } from '../../node/dialects/native/schema/api.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { installReleased } from '../harness/prerequisites/released.ts'
import { NODE_LAUNCHER } from '../harness/program/launcher.ts'
import { type Finished, run, until } from '../harness/run-command.ts'

/** These versions can run in one cluster. */
export const VERSIONS = ['released', 'current'] as const
/** A cluster of the `first` or `second` release is upgraded while all of its nodes are stopped. */
export type Version = (typeof VERSIONS)[number] | 'first' | 'second'
type Seed = { readonly join: string | null; readonly token: string | null }

/** A node takes a snapshot after so many bytes of entries (`snapshotBytes` in node/consensus/create.ts, in both versions). */
const SNAPSHOT_BYTES = 8 * 1024 * 1024
/** Padding that almost reaches the size limit of one request. */
const BALLAST = Array<string>(31).fill('x'.repeat(32_000))
const SETTLED_WITHIN_MS = 60_000

const snapshotsOf = (node: DemoNode): readonly string[] =>
  readdirSync(join(node.directory, 'snapshots')).sort()

/** Describes each pod by name, node and runtime id. The description stays the same unless the pod restarts. */
export const processesOf = (pods: readonly PodView[]): readonly string[] =>
  pods.map(pod => `${pod.name} on ${pod.node} is ${pod.containers[0]?.runtimeId}`)

/**
 * Waits until the node is ready. The error message includes the node's logged reason, because the test runner prints
 * only the message.
 */
const waitUntilReady = async (node: DemoNode): Promise<void> => {
  try {
    await node.ready(AbortSignal.timeout(SETTLED_WITHIN_MS))
  } catch (thrown) {
    const why = thrown instanceof Failure ? thrown.why : null
    throw new Error(`${messageOf(thrown)}: ${why ?? 'no reason was given'}`, { cause: thrown })
  }
}

export class MixedCluster {
  readonly #runtime: DemoRuntime
  readonly #cluster = LocalCluster.create()
  readonly #versions = new Map<DemoNode, Version>()
  /** Installs a release when it is first needed. */
  readonly #launcherOf = (version: Version): string =>
    version === 'current'
      ? NODE_LAUNCHER
      : join(installReleased(version === 'released' ? 'last' : version), 'cli', 'bin.mjs')

  constructor(runtime: DemoRuntime = 'process') {
    this.#runtime = runtime
  }

  /** Starts a node for each version, the founder first, and waits until all vote. */
  async found([first, ...others]: readonly [Version, ...Version[]]): Promise<void> {
    const founder = this.#cluster.prepare()
    await this.restart(founder, first)
    await Promise.all(others.map(version => this.join(version, founder)))
    await until('all nodes to vote', SETTLED_WITHIN_MS, async () => {
      const { voters } = await this.client(founder).status()
      return voters.length === this.nodes.length ? true : null
    })
  }

  /** Adds a node that joins through `seed`. */
  async join(version: Version, seed: DemoNode): Promise<DemoNode> {
    const node = this.#cluster.prepare()
    this.#launch(node, version, { join: seed.peerAddress, token: await this.#cluster.createToken(1, seed) })
    await waitUntilReady(node)
    return node
  }

  get nodes(): readonly DemoNode[] {
    return this.#cluster.nodes
  }

  /** Starts a stopped node with this version, and waits until it follows a leader. */
  async restart(node: DemoNode, version: Version = this.versionOf(node)): Promise<void> {
    this.#launch(node, version)
    await waitUntilReady(node)
  }

  /** Stops a node, and starts it under this version. */
  async replace(node: DemoNode, version: Version): Promise<void> {
    await node.stop()
    await this.restart(node, version)
  }

  /** Starts a node with a version that the cluster rejects. Returns the node's last error. */
  async refusalOf(node: DemoNode, version: Version): Promise<string> {
    this.#launch(node, version)
    await until('the node to exit', SETTLED_WITHIN_MS, () => (node.hasEnded() ? true : null))
    const log = readFileSync(join(this.#cluster.directory, `${node.name}.log`), 'utf8')
    return log.slice(log.lastIndexOf('error:'))
  }

  #launch(node: DemoNode, version: Version, seed: Seed = { join: null, token: null }): void {
    this.#versions.set(node, version)
    node.start({ runtime: this.#runtime, launcher: this.#launcherOf(version), ...seed })
  }

  versionOf(node: DemoNode): Version {
    const version = this.#versions.get(node)
    assert.ok(version, `${node.name} was started`)
    return version
  }

  nodeOf(version: Version): DemoNode {
    const node = this.nodes.find(one => this.versionOf(one) === version)
    assert.ok(node, `a node runs the ${version} version`)
    return node
  }

  client(node: DemoNode): ReturnType<DemoNode['client']> {
    return node.client(AbortSignal.timeout(SETTLED_WITHIN_MS))
  }

  async leader(): Promise<DemoNode> {
    const running = this.nodes.filter(node => !node.hasEnded())
    return until('a leader that all running nodes follow', SETTLED_WITHIN_MS, async () => {
      const seen = await Promise.all(running.map(async node => (await this.client(node).status()).leader))
      return running.find(node => seen.every(name => name === node.name)) ?? null
    })
  }

  /** Runs the CLI of either version against a node. Fails with the CLI's output unless it exits with `code`. */
  async tutti(
    { version, node }: { readonly version: Version; readonly node: DemoNode },
    args: readonly string[],
    { input = '', code = 0 } = {},
  ): Promise<Finished> {
    const done = await run(process.execPath, [this.#launcherOf(version), ...args], {
      timeoutMs: SETTLED_WITHIN_MS,
      env: { ...process.env, TUTTI_CONNECT: node.connection, NO_COLOR: '1' },
      input,
    })
    const what = `${version} tutti ${args.join(' ')} on ${node.name}`
    assert.is(done.code, code, `${what} exited with ${done.code}:\n${done.stdout}${done.stderr}`)
    return done
  }

  /** Waits until exactly `count` pods of the workload run, all on running nodes, and returns them. */
  async runningPods(workload: string, count: number): Promise<readonly PodView[]> {
    let seen: readonly PodView[] = []
    return until(
      `${count} running pods of ${workload}`,
      SETTLED_WITHIN_MS,
      async () => {
        const running = this.nodes.filter(node => !node.hasEnded())
        seen = await this.client(running[0] as DemoNode).pods({ workload })
        const isRight = seen.every(
          pod => pod.state === 'running' && running.some(node => node.name === pod.node),
        )
        return isRight && seen.length === count ? seen : null
      },
      () => seen.map(pod => `${pod.name}@${pod.node} ${pod.state}`).join(', '),
    )
  }

  /** Asserts that all running nodes have computed the same state from the log. */
  async checkStates(): Promise<void> {
    const running = this.nodes.filter(node => !node.hasEnded())
    const digests = await until('nodes that have applied the same entries', SETTLED_WITHIN_MS, async () => {
      const found = await Promise.all(running.map(node => this.client(node).digest()))
      return found.every(({ index }) => index === found[0]?.index) ? found : null
    })
    for (const [position, { digest }] of digests.entries())
      assert.is(digest, digests[0]?.digest, `${running[position]?.name} has the state of ${running[0]?.name}`)
  }

  /**
   * Stops a node, writes until the others have compacted their logs, and restarts it, so that it must be sent a
   * snapshot.
   */
  async missEntries(node: DemoNode): Promise<void> {
    await node.stop()
    const leader = await this.leader()
    const writes = 2 * (Math.ceil(SNAPSHOT_BYTES / BALLAST.join('').length) + 1)
    for (let write = 0; write < writes; write++) {
      const containers = [{ command: ['true', String(write), ...BALLAST] }]
      await this.client(leader).apply({ spec: { name: 'ballast', count: 0, pod: { containers } } })
    }
    await this.client(leader).remove('ballast')
    await this.restart(node)
    const [own, others] = [snapshotsOf(node), snapshotsOf(leader)]
    assert.not.equal(
      own,
      others,
      `${node.name} installed a snapshot from ${leader.name} instead of replaying the log`,
    )
  }

  stop(): Promise<void> {
    return this.#cluster.stop()
  }
}
