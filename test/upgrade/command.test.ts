/** `tutti upgrade` takes a cluster of the released version to this one under load, and stops when a node gets worse. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { DemoNode } from '../../cli/demo/demo-node.ts'
import { LAUNCHER } from '../harness/program/launcher.ts'
import { type Finished, run } from '../harness/run-command.ts'
import { Ledger } from './ledger.ts'
import { MixedCluster } from './mixed-cluster.ts'

const ALL_WITHIN_MS = 300_000
const POLL_MS = 100
/** What stands for the program in one file. */
const PRESENT = '#!/bin/sh\n# the present version\n'
const BROKEN = '#!/bin/sh\n# a version that does not start\n'
const SUDO = '#!/bin/sh\nexec "$@"\n'

/**
 * A folder for the machine of each node, with its programs. `ssh` leads into them, and what restarts the nodes is this process: under the
 * version that is installed there.
 */
class Machines {
  readonly folder = mkdtempSync(join(tmpdir(), 'tutti-machines-'))
  readonly #cluster: MixedCluster
  readonly #timer: NodeJS.Timeout
  #restarting = Promise.resolve()

  constructor(cluster: MixedCluster) {
    this.#cluster = cluster
    this.#place(
      'ssh',
      `#!/bin/sh\nMACHINE=${this.folder}/$1\nexport MACHINE\nPATH=$MACHINE:$PATH exec sh -c "$2"\n`,
    )
    for (const { address } of cluster.nodes) {
      mkdirSync(join(this.folder, address))
      this.#place(`${address}/tutti`, '#!/bin/sh\n# the released version\n')
      this.#place(`${address}/sudo`, SUDO)
    }
    this.#timer = setInterval(() => this.#restartWanted(), POLL_MS)
  }

  /** On the machine of this node. */
  async upgrade(node: DemoNode, text: string, ...flags: string[]): Promise<Finished> {
    const machine = join(this.folder, node.address)
    this.#place('package', text)
    const restart = ['--restart', 'touch "$MACHINE/restart"']
    const args = [
      'upgrade',
      join(this.folder, 'package'),
      '--ssh',
      join(this.folder, 'ssh'),
      ...restart,
      ...flags,
    ]
    return run(process.execPath, [LAUNCHER, ...args], {
      timeoutMs: ALL_WITHIN_MS,
      env: {
        ...process.env,
        TUTTI_CONNECT: node.connection,
        MACHINE: machine,
        PATH: `${machine}:${process.env.PATH}`,
        NO_COLOR: '1',
      },
    })
  }

  /** Nodes with this version on their machine. */
  with(text: string): readonly DemoNode[] {
    return this.#cluster.nodes.filter(node => this.#installedOn(node) === text)
  }

  async remove(): Promise<void> {
    clearInterval(this.#timer)
    await this.#restarting
    rmSync(this.folder, { recursive: true })
  }

  #installedOn({ address }: DemoNode): string {
    return readFileSync(join(this.folder, address, 'tutti'), 'utf8')
  }

  #place(path: string, text: string): void {
    writeFileSync(join(this.folder, path), text, { mode: 0o755 })
  }

  #restartWanted(): void {
    for (const node of this.#cluster.nodes) {
      const wish = join(this.folder, node.address, 'restart')
      if (!existsSync(wish)) continue
      rmSync(wish)
      const isBroken = this.#installedOn(node) === BROKEN
      // A node that does not come up shows in what the command reports.
      this.#restarting = (isBroken ? node.stop() : this.#cluster.replace(node, 'present')).catch(() => {})
    }
  }
}

const test = suite<{ cluster: MixedCluster; machines: Machines }>('tutti upgrade')

test.before(async context => {
  context.cluster = new MixedCluster()
  await context.cluster.found(['released', 'released', 'released'])
  context.machines = new Machines(context.cluster)
})
test.after(async ({ cluster, machines }) => {
  await machines?.remove()
  await cluster.stop()
})

test('all nodes are upgraded, and no acknowledged write is lost', async ({ cluster, machines }) => {
  const by = { version: 'released', node: await cluster.leader() } as const
  await cluster.tutti(by, ['run', '--name', 'web', '--count', '3', '--', 'sleep', '1000'])
  const ledger = new Ledger(cluster.nodes)
  // On a busy machine, the start of the pods may have moved the lead. The command takes its order from the leader of its start.
  const leader = await cluster.leader()
  const { code, stderr } = await machines.upgrade(leader, PRESENT)
  assert.is(code, 0, stderr)
  assert.not.match(stderr, /stale: data/)
  assert.is(machines.with(PRESENT).length, 3)
  assert.match(
    stderr.trim().split('\n').at(-1) ?? '',
    new RegExp(`${leader.name} runs`),
    'the leader is last',
  )
  await ledger.progress()
  await ledger.close()
  const pods = await cluster.runningPods('web', 3)
  assert.equal(
    pods.map(({ restarts }) => restarts),
    [0, 0, 0],
  )
  await cluster.checkStates()
})

test('an upgrade stops at the first node that gets worse, and goes back', async ({ cluster, machines }) => {
  const leader = await cluster.leader()
  const { code, stderr } = await machines.upgrade(leader, BROKEN, '--wait', '2s')
  assert.is(code, 8, stderr)
  const [victim, ...others] = machines.with(BROKEN)
  assert.ok(victim !== undefined && others.length === 0, 'one node was touched')
  assert.match(stderr, new RegExp(`stopped at ${victim.name}; \\w+, \\w+ not touched`))
  const refused = await machines.upgrade(leader, PRESENT)
  assert.is(refused.code, 4, refused.stderr)
  assert.match(refused.stderr, /not ready for an upgrade/)
  const repaired = await machines.upgrade(leader, PRESENT, '--node', victim.name, '--force')
  assert.is(repaired.code, 0, repaired.stderr)
})

test.run()
