/** Cluster autoscaling with real nodes: machines are added for pending pods, and removed when idle. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { ElasticMachines } from '../../harness/machine/elastic-machines.ts'
import { until } from '../../harness/run-command.ts'

const WITHIN_MS = 60_000

const story = suite('cluster autoscaling with real nodes')
let cluster: LocalCluster
let hook: ElasticMachines

story.before(async () => {
  cluster = await LocalCluster.start(3)
  hook = await ElasticMachines.open(cluster, '127.0.77.60')
})

story.after(async () => {
  hook?.close()
  await cluster?.stop()
})

const soon = () => AbortSignal.timeout(WITHIN_MS)

const tutti = async (...args: string[]): Promise<string> => {
  const { code, stdout, stderr } = await cluster.tutti(cluster.node(0), args)
  assert.is(code, 0, stderr)
  return stdout
}

const running = async (count: number): Promise<void> => {
  await until(`${count} running pods`, WITHIN_MS, async () => {
    const { wanted, healthy } = await cluster.node(0).client(soon()).workload('web')
    return wanted === count && healthy === count ? true : null
  })
}

story('pending pods add one machine, even across a leader restart, and it is removed when idle', async () => {
  await tutti(
    'machines',
    'set',
    '--min',
    '3',
    '--max',
    '5',
    '--webhook',
    hook.url,
    '--idle',
    '2s',
    '--cool-down',
    '1s',
  )
  const [first] = await cluster.node(0).client(soon()).nodes()
  // Only one pod fits on a node.
  const cpu = String((first!.capacity.cpuMillis * 0.6) / 1_000)
  const start = Promise.withResolvers<void>()
  hook.mayStart = start.promise
  await tutti('run', '--name', 'web', '--count', '4', '--cpu', cpu, '--detach', '--', 'sleep', '600')
  await until('a call of the hook', WITHIN_MS, () => (hook.calls.length > 0 ? true : null))
  const [call] = hook.calls
  assert.equal([call!.action, call!.count, call!.needs?.pods], ['add', 1, 1])
  assert.match(call!.reason, /^web\.\d waits: no node fits/)

  const [raft] = await cluster.node(0).client(soon()).raft()
  const leader = cluster.nodes.find(({ name }) => name === raft!.leader)!
  await leader.stop()
  cluster.restart(leader)
  await leader.ready(soon())
  start.resolve()
  await running(4)
  assert.is(hook.calls.length, 1, 'the new leader did not repeat the request')

  await tutti('scale', 'web', '3')
  await until('the machine to stop', WITHIN_MS, () => (hook.machines[0]?.endedMs ? true : null))
  assert.equal(
    hook.calls.map(({ action }) => action),
    ['add', 'remove'],
  )
  await until('the node to be removed from the cluster', WITHIN_MS, async () => {
    const nodes = await cluster.node(0).client(soon()).nodes()
    return nodes.filter(({ state }) => state !== 'left').length === 3 ? true : null
  })
  await running(3)
  await until('the request to complete', WITHIN_MS, async () =>
    /requests .* remove \S+: done/.test(await tutti('machines')) ? true : null,
  )
})

story(
  'a node with a termination notice is replaced, and declared dead at the deadline although it responds',
  async () => {
    const { name, pid } = cluster.node(2)
    hook.calls.length = 0
    await tutti('drain', name, '--within', '20s', '--detach')
    await until('another machine', WITHIN_MS, () => (hook.calls.length > 0 ? true : null))
    const stateOf = async (): Promise<string | undefined> => {
      const nodes = await cluster.node(0).client(soon()).nodes()
      return nodes.find(node => node.name === name)?.state
    }
    await until('the node to be declared dead', WITHIN_MS, async () =>
      (await stateOf()) === 'dead' ? true : null,
    )
    assert.ok(pid !== null && cluster.node(2).pid === pid, 'its daemon still runs')
    await running(3)
    const pods = await cluster.node(0).client(soon()).pods()
    assert.not.ok(pods.some(pod => pod.node === name && pod.state === 'running'))
    assert.is(await stateOf(), 'dead', 'the node stays dead although it responds')
    await tutti('activate', name)
    await until('the node to be alive again', WITHIN_MS, async () =>
      (await stateOf()) === 'alive' ? true : null,
    )
  },
)

story.run()
