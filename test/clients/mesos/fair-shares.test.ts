/** Fair sharing: two frameworks and a workload together demand more than a cluster of three nodes has. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { Framework } from './framework.ts'

const CPU = 0.1
const MEMORY_MIB = 16
const ENDED: ReadonlySet<string> = new Set(['succeeded', 'failed', 'stopped', 'lost'])
const scalar = (name: string, value: number) => ({ name, type: 'SCALAR', scalar: { value } })

/** Returns a framework that fills every offer with ten-second tasks. */
const busyFramework = (address: string, token: string, role: string): Framework => {
  let count = 0
  return new Framework({
    address,
    token,
    info: { user: 'root', name: role, roles: [role], failover_timeout: 60 },
    onEvent({ offers, update }, framework) {
      if (update?.status.uuid !== undefined) {
        const { agent_id, task_id, uuid } = update.status
        void framework.call('ACKNOWLEDGE', { acknowledge: { agent_id, task_id, uuid } })
      }
      for (const offer of offers?.offers ?? []) {
        const amount = (name: string): number =>
          offer.resources.find(one => one.name === name)?.scalar?.value ?? 0
        const taskCount = Math.floor(Math.min(amount('cpus') / CPU + 0.001, amount('mem') / MEMORY_MIB))
        const tasks = Array.from({ length: taskCount }, () => ({
          name: 'short',
          task_id: { value: `t${++count}` },
          agent_id: offer.agent_id,
          command: { value: 'sleep 10' },
          resources: [scalar('cpus', CPU), scalar('mem', MEMORY_MIB)],
        }))
        const operations = tasks.length === 0 ? [] : [{ type: 'LAUNCH', launch: { task_infos: tasks } }]
        void framework.call('ACCEPT', {
          accept: { offer_ids: [offer.id], operations, filters: { refuse_seconds: 0 } },
        })
      }
    },
  })
}

/** Returns how many tasks or pods of this test's size fit in the cluster. */
const countSlots = async (cluster: LocalCluster): Promise<number> => {
  const nodes = await cluster.node(0).client(AbortSignal.timeout(10_000)).nodes()
  return nodes.reduce((sum, { capacity }) => sum + Math.floor(capacity.cpuMillis / (CPU * 1_000)), 0)
}

test('two frameworks and a workload each get a third of the cluster, including the last to arrive', async () => {
  const cluster = await LocalCluster.start(3)
  const frameworks: Framework[] = []
  try {
    const { token } = await cluster
      .node(0)
      .client(AbortSignal.timeout(10_000))
      .createToken({ kind: 'api', role: 'admin' })
    for (const [number, role] of ['red', 'blue'].entries()) {
      const framework = busyFramework(cluster.node(number + 1).apiAddress, token, role)
      frameworks.push(framework)
      await framework.subscribe()
    }
    const slots = await countSlots(cluster)
    const resources = { cpu: CPU, memory: `${MEMORY_MIB}Mi` }
    const file = {
      name: 'web',
      count: slots,
      pod: { containers: [{ command: ['sleep', '1000'], resources }] },
    }
    const applied = await cluster.tutti(cluster.node(0), ['apply', '-d', '-f', '-'], JSON.stringify(file))
    assert.is(applied.code, 0, applied.stderr)
    const third = slots / 3
    let seen = {}
    await until('each to have a third', 120_000, async () => {
      const pods = await cluster.node(0).client(AbortSignal.timeout(10_000)).pods()
      const live = pods.filter(({ node, state }) => node !== null && !ENDED.has(state))
      const counts = [...frameworks.map(({ id }) => `${id}/`), 'web'].map(
        start => live.filter(({ workload }) => workload.startsWith(start)).length,
      )
      seen = counts
      return counts.every(count => Math.abs(count - third) <= 0.05 * third) ? true : null
    }).catch(thrown => {
      throw new Error(`${thrown.message}, not ${JSON.stringify(seen)} of ${slots}`)
    })
  } finally {
    for (const framework of frameworks) framework.close()
    await cluster.stop()
  }
})

test.run()
