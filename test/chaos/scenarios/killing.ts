/**
 * Hosts crash and return, including the leader. No acknowledged write may be lost, and their pods must be rescheduled.
 */
import * as assert from 'uvu/assert'
import type { Prng } from '../../harness/prng.ts'
import { until } from '../../harness/run-command.ts'
import type { LabCluster } from '../cluster.ts'
import type { Host } from '../host.ts'

export type KillRound = {
  readonly victim: string
  readonly wasLeader: boolean
  readonly wasSilent: boolean
  /** The number of pods that had to move. A host that has just returned has none. */
  readonly podCount: number
  readonly healthyMs: number
}

/** This long after a host returns, no replica slot may run on two hosts. */
const SETTLED_AFTER_RETURN_MS = 10_000
const POD_COUNT = 10

const WEB = [
  'run',
  '--name',
  'web',
  '--count',
  String(POD_COUNT),
  '--image',
  'busybox:latest',
  '-p',
  '80',
  '--health-tcp',
  '--timeout',
  '60s',
  '--',
  'httpd',
  '-f',
  '-p',
  '80',
  '-h',
  '/www',
]

/** This workload has no image, so it runs as a plain process on the host. */
const TICKS = ['--name', 'ticks', '--timeout', '60s', '--', 'sleep', '100000']

/** Starts ten containers, and checks with the engines that they are spread evenly. */
export const runTen = async (cluster: LabCluster): Promise<void> => {
  const done = await cluster.lab.host(2).tutti(WEB)
  assert.is(done.code, 0, done.stderr)
  const owners = cluster.owners()
  assert.is(owners.size, POD_COUNT, JSON.stringify([...owners]))
  const perHost = cluster.lab.hosts.map(host => host.runningPods().length)
  assert.ok(Math.max(...perHost) - Math.min(...perHost) <= 1, `spread unevenly: ${perHost.join(' ')}`)
}

/** Starts one process pod on each host. */
const runCommands = async (cluster: LabCluster): Promise<void> => {
  const { hosts } = cluster.lab
  const done = await cluster.lab.host(2).tutti(['run', '--count', String(hosts.length), ...TICKS])
  assert.is(done.code, 0, done.stderr)
  const commands = (await cluster.pods(cluster.lab.host(2))).filter(({ name }) => name.startsWith('ticks.'))
  assert.is(
    new Set(commands.map(({ node }) => node)).size,
    hosts.length,
    'each host runs process pods beside its containers',
  )
}

export const killRounds = async (
  cluster: LabCluster,
  rounds: number,
  rng: Prng,
): Promise<readonly KillRound[]> => {
  await runCommands(cluster)
  const writes = new Writes(cluster)
  const results: KillRound[] = []
  for (let round = 0; round < rounds; round++) {
    const on = cluster.lab.hosts.filter(host => host.isOn())
    const leader = await cluster.leader(on[0] as Host)
    // Every third victim is the leader, so that short runs also kill a leader.
    const victim = round % 3 === 1 ? leader : rng.pick(on)
    const wasSilent = rng.chance(0.5)
    const witness = rng.pick(on.filter(host => host !== victim))
    const podCount = victim.runningPods().length
    victim.kill({ silent: wasSilent })
    const healthyMs = await cluster.healthy('web', POD_COUNT, witness, 30_000)
    await cluster.healthy('ticks', cluster.lab.hosts.length, witness, 30_000)
    results.push({ victim: victim.name, wasLeader: victim === leader, wasSilent, podCount, healthyMs })
    await writes.write(witness)
    await victim.revive()
    victim.startNode([])
    await cluster.memberIsKnown(victim, witness)
    await writes.areAllKnownTo(victim)
    await noSlotHasTwoOwners(cluster, SETTLED_AFTER_RETURN_MS)
  }
  const removed = await cluster.lab.host(2).tutti(['rm', 'ticks'])
  assert.is(removed.code, 0, removed.stderr)
  return results
}

/** Tracks acknowledged writes, which must never be lost. Each write creates a zero-replica workload. */
class Writes {
  readonly #cluster: LabCluster
  readonly #acknowledged: string[] = []
  #number = 0

  constructor(cluster: LabCluster) {
    this.#cluster = cluster
  }

  async write(host: Host): Promise<void> {
    const name = `mark-${++this.#number}`
    const done = await host.tutti([
      'run',
      '--name',
      name,
      '--count',
      '0',
      '--image',
      'busybox:latest',
      '--detach',
      '--timeout',
      '10s',
    ])
    assert.is(done.code, 0, `a write on ${host.name} after a crash: ${done.stderr}`)
    this.#acknowledged.push(name)
  }

  async areAllKnownTo(host: Host): Promise<void> {
    let missing: readonly string[] = []
    await until(
      `${host.name} to know every acknowledged write`,
      15_000,
      async () => {
        const known = await this.#cluster.workloadNames(host)
        missing = this.#acknowledged.filter(name => !known.includes(name))
        return missing.length === 0 ? true : null
      },
      () => `missing: ${missing.join(' ')}`,
      200,
    )
  }
}

/** Waits until the engines report every pod of `web` running exactly once. */
export const noSlotHasTwoOwners = async (cluster: LabCluster, withinMs: number): Promise<void> => {
  await until(
    'each pod to run exactly once',
    withinMs,
    () => {
      const owners = [...cluster.owners()].filter(([name]) => name.startsWith('web.'))
      return owners.length === POD_COUNT && owners.every(([, hosts]) => hosts.length === 1) ? true : null
    },
    () => [...cluster.owners()].map(([name, hosts]) => `${name}@${hosts.join('+')}`).join(' '),
    200,
  )
}
