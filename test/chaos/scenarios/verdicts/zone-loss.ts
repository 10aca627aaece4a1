/**
 * Six nodes in three zones. A brief partition of a zone moves no pod. A zone outage is recognised as such: its pods
 * fail over after the zone-loss delay, or never if the policy is `never`.
 */
import * as assert from 'uvu/assert'
import { pause } from '../../../../cli/demo/demo-node.ts'
import { until } from '../../../harness/run-command.ts'
import { LabCluster } from '../../cluster.ts'
import type { Host } from '../../host.ts'
import { timed } from '../options.ts'
import { formatSeconds, layout, runWeb, WITHOUT_ENGINE, waitForNodeState } from './work.ts'

const ZONES = ['north', 'south', 'west'] as const
const COUNT = 6
/** The scheduler's default zone-loss delay. */
const WAIT_MS = 10_000
/** A partition that lasts longer than failure detection takes. */
const BLIP_MS = 5_000

const zoneOf = (number: number): string => ZONES[number % ZONES.length] as string

export type ZoneLossOptions = {
  /** Also tests the loss of the leader's zone, and the policy `never`. */
  readonly isLong: boolean
}

export const zoneLoss = async ({ isLong }: ZoneLossOptions): Promise<void> => {
  const cluster = await LabCluster.found(COUNT, {
    ...WITHOUT_ENGINE,
    labelsOf: number => [`zone=${zoneOf(number)}`],
  })
  try {
    await runWeb(cluster.lab.host(1), COUNT)
    await timed('a brief partition of a zone moves no pod', () => blip(cluster))
    await timed('a zone dies, and its pods fail over after the zone-loss delay', () => dies(cluster, false))
    if (!isLong) return
    await timed("the leader's zone dies", () => dies(cluster, true))
    await timed('with the policy never, pods wait for their zone', () => waits(cluster))
  } finally {
    await cluster.close()
  }
}

/**
 * Picks a zone with or without the leader. Returns its hosts, the other hosts, and one of the others as the witness.
 */
const choose = async (
  cluster: LabCluster,
  isLeading: boolean,
): Promise<{ lost: Host[]; rest: Host[]; witness: Host }> => {
  const leader = await cluster.leader(cluster.lab.host(1))
  const zone = ZONES.find(name => (name === zoneOf(leader.number)) === isLeading)
  const lost = cluster.lab.hosts.filter(host => zoneOf(host.number) === zone)
  const rest = cluster.lab.hosts.filter(host => !lost.includes(host))
  return { lost, rest, witness: rest[0] as Host }
}

const blip = async (cluster: LabCluster): Promise<void> => {
  const { lost, witness } = await choose(cluster, false)
  const before = await layout(cluster, witness)
  for (const host of lost) host.unplug()
  await pause(BLIP_MS)
  const suspects = (await cluster.nodes(witness))
    .filter(({ state }) => state === 'suspect')
    .map(({ name }) => name)
  assert.equal(
    suspects.sort(),
    lost.map(({ name }) => name).sort(),
    'the partitioned nodes are suspect, not dead',
  )
  const leader = await cluster.leader(witness)
  const members = await leader.tutti(['members'])
  assert.match(members.stdout, /zone \w+ is down: its pods fail over in \d+ s/)
  for (const host of lost) host.plug()
  for (const host of lost) await waitForNodeState(cluster, host, { state: 'alive', witness })
  assert.is(await layout(cluster, witness), before)
}

const dies = async (cluster: LabCluster, isLeading: boolean): Promise<void> => {
  const { lost, rest, witness } = await choose(cluster, isLeading)
  const startedMs = performance.now()
  // A kill takes longer than unplugging, and the hosts must fail together.
  for (const host of lost) host.unplug()
  for (const host of lost) host.killInit()
  const [first] = lost
  await waitForNodeState(cluster, first as Host, { state: 'dead', witness })
  const deadMs = performance.now() - startedMs
  assert.ok(deadMs >= WAIT_MS, `declared dead after ${formatSeconds(deadMs)}`)
  await cluster.healthyOn('web', COUNT, rest, witness, 30_000)
  console.log(
    `  declared dead after ${formatSeconds(deadMs)}, all pods rescheduled after ${formatSeconds(performance.now() - startedMs)}`,
  )
  const events = await witness.tutti(['events'])
  assert.match(events.stdout, new RegExp(`${first?.name}.*dead.*zone \\w+ is down`))
  await restart(cluster, lost, witness)
}

const waits = async (cluster: LabCluster): Promise<void> => {
  const { lost, witness } = await choose(cluster, false)
  const done = await witness.tutti(['zone-loss', 'never'])
  assert.is(done.code, 0, done.stderr)
  for (const host of lost) host.kill({ silent: true })
  await pause(3 * WAIT_MS)
  const states = (await cluster.nodes(witness)).map(({ state }) => state)
  assert.not.ok(states.includes('dead'))
  await restart(cluster, lost, witness)
  await until('all pods to run', 30_000, async () =>
    (await cluster.pods(witness)).filter(({ state }) => state === 'running').length === COUNT ? true : null,
  )
}

const restart = async (cluster: LabCluster, lost: readonly Host[], witness: Host): Promise<void> => {
  for (const host of lost) await host.revive()
  for (const host of lost) host.startNode([])
  for (const host of lost) await waitForNodeState(cluster, host, { state: 'alive', witness })
}
