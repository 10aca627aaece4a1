/**
 * All daemons are killed at once and restarted, either with their containers still running or with new IP addresses.
 */
import * as assert from 'uvu/assert'
import { until } from '../../harness/run-command.ts'
import type { LabCluster } from '../cluster.ts'
import { NETWORK } from '../lab.ts'

/** Returns the running containers by pod name, according to the engines. */
const containers = (cluster: LabCluster): Map<string, string> => {
  const rows = cluster.lab.hosts.flatMap(host =>
    host
      .docker(
        'ps',
        '--no-trunc',
        '--filter',
        'label=tutti.container',
        '--format',
        '{{.Label "tutti.pod-name"}} {{.ID}} {{.Label "tutti.pod"}}',
      )
      .split('\n')
      .filter(line => line !== ''),
  )
  return new Map(rows.map(row => [row.split(' ')[0] as string, row]))
}

const waitForCluster = async (cluster: LabCluster): Promise<void> => {
  for (const host of cluster.lab.hosts) {
    let seen = ''
    await until(
      `${host.name} to see all nodes alive under a leader`,
      40_000,
      async () => {
        const [status, nodes] = [await cluster.status(host), await cluster.nodes(host)]
        seen = JSON.stringify({
          status,
          nodes: nodes.map(node => `${node.name} ${node.state} ${node.address}`),
        })
        return status?.hasQuorum === true &&
          nodes.length === cluster.lab.hosts.length &&
          nodes.every(node => node.state === 'alive')
          ? true
          : null
      },
      () => `${seen}\n${host.nodeLog()}`,
      200,
    )
  }
}

/**
 * Waits for rebalancing to finish, so that no pod moves during the scenario. A node that was lost twice gets pods only
 * after 30 s.
 */
const waitForBalance = (cluster: LabCluster): Promise<unknown> =>
  until('the load to be even', 90_000, () => {
    const counts = cluster.lab.hosts.map(
      host => host.runningPods().filter(name => name.startsWith('web.')).length,
    )
    return Math.max(...counts) - Math.min(...counts) <= 1 ? true : null
  })

/**
 * Kills all daemons with SIGKILL. After the restart, the state and the containers must be the same, with no container
 * restarted.
 */
export const allNodesDie = async (cluster: LabCluster): Promise<void> => {
  await waitForBalance(cluster)
  const before = containers(cluster)
  const workloads = await cluster.workloadNames(cluster.lab.host(1), 'linear')
  assert.ok(before.size > 0, 'containers are running before the kill')
  for (const host of cluster.lab.hosts) host.signalNode('SIGKILL')
  for (const host of cluster.lab.hosts) await host.nodeIsGone()
  assert.equal(containers(cluster), before, 'containers outlive their daemons')
  for (const host of cluster.lab.hosts) host.startNode([])
  await waitForCluster(cluster)
  // A node can have a leader before it has applied the last entries of its log again.
  assert.equal(await cluster.workloadNames(cluster.lab.host(1), 'linear'), workloads)
  await cluster.healthy('web', 10, cluster.lab.host(1), 20_000)
  const sorted = (rows: Map<string, string>): readonly string[] => [...rows.values()].sort()
  assert.equal(sorted(containers(cluster)), sorted(before), 'every container was adopted')
  assert.ok(
    (await cluster.pods(cluster.lab.host(1))).every(pod => pod.restarts === 0),
    'no container was restarted',
  )
}

/** Changes all IP addresses while the daemons are down. The nodes must rediscover each other without configuration. */
export const allAddressesChange = async (cluster: LabCluster): Promise<void> => {
  for (const host of cluster.lab.hosts) host.signalNode('SIGKILL')
  for (const host of cluster.lab.hosts) await host.nodeIsGone()
  for (const host of cluster.lab.hosts) host.setAddress(`${NETWORK}.${100 + host.number}`)
  for (const host of cluster.lab.hosts) host.startNode([])
  await waitForCluster(cluster)
  const expected = cluster.lab.hosts.map(host => host.address).sort()
  let seen: readonly string[] = []
  await until(
    'the node list to have the new addresses',
    20_000,
    async () => {
      seen = (await cluster.nodes(cluster.lab.host(1))).map(node => node.address).sort()
      return seen.join() === expected.join() ? true : null
    },
    () => seen.join(' '),
    200,
  )
}
