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

/** They work side by side. */
export const VERSIONS = ['released', 'present'] as const
/** A cluster of the `first` or `second` release is upgraded while all of its nodes are stopped. */
export type Version = (typeof VERSIONS)[number] | 'first' | 'second'
type Seed = { readonly join: string | null; readonly token: string | null }

/** A node takes a snapshot after so many bytes of entries (`snapshotBytes` in node/consensus/create.ts, in both versions). */
const SNAPSHOT_BYTES = 8 * 1024 * 1024
/** Nearly what one request may have. */
const BALLAST = Array<string>(31).fill('x'.repeat(32_000))
const SETTLED_WITHIN_MS = 60_000

const snapshotsOf = (node: DemoNode): readonly string[] =>
  readdirSync(join(node.directory, 'snapshots')).sort()

/** Pods by name, each with its node and what runs it there: equal for pods that were not restarted. */
export const processesOf = (pods: readonly PodView[]): readonly string[] =>
  pods.map(pod => `${pod.name} on ${pod.node} is ${pod.containers[0]?.runtimeId}`)

/** The test runner prints only the message of an error, and the reason is what the node has logged. */
const isReady = async (node: DemoNode): Promise<void> => {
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
    version === 'present'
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
    await isReady(node)
    return node
  }

  get nodes(): readonly DemoNode[] {
    return this.#cluster.nodes
  }

  /** Starts a node that is down, under this version from now on, and waits until it follows a leader. */
  async restart(node: DemoNode, version: Version = this.versionOf(node)): Promise<void> {
    this.#launch(node, version)
    await isReady(node)
  }

  /** Stops a node, and starts it under this version. */
  async replace(node: DemoNode, version: Version): Promise<void> {
    await node.stop()
    await this.restart(node, version)
  }

  /** Starts a node under a version that the cluster refuses. Returns what it said in the end. */
  async refusalOf(node: DemoNode, version: Version): Promise<string> {
    this.#launch(node, version)
    await until('its end', SETTLED_WITHIN_MS, () => (node.hasEnded() ? true : null))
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

  /** Runs a command line of either version against a node. Fails with what it printed, unless another exit code is expected. */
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
    assert.is(done.code, code, `${what} ended with ${done.code}:\n${done.stdout}${done.stderr}`)
    return done
  }

  /** The pods of a workload, once as many run as are wanted, none of them on a node that is down. */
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

  /** All running nodes have computed the same state from the log. */
  async checkStates(): Promise<void> {
    const running = this.nodes.filter(node => !node.hasEnded())
    const digests = await until('nodes that have applied the same entries', SETTLED_WITHIN_MS, async () => {
      const found = await Promise.all(running.map(node => this.client(node).digest()))
      return found.every(({ index }) => index === found[0]?.index) ? found : null
    })
    for (const [position, { digest }] of digests.entries())
      assert.is(digest, digests[0]?.digest, `${running[position]?.name} has the state of ${running[0]?.name}`)
  }

  /** Stops a node, writes more than the log of the others keeps, and starts it again: it has to be sent a snapshot. */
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
    assert.not.equal(own, others, `${node.name} has not made the snapshots of ${leader.name} from the log`)
  }

  stop(): Promise<void> {
    return this.#cluster.stop()
  }
}
