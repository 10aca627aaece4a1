/** Custom Mesos executors built on unmodified libraries, on a cluster of three nodes. */
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { sandboxPath } from '../../../node/dialects/mesos/files/paths.ts'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { PYMESOS } from '../../harness/prerequisites/catalog.ts'
import { need } from '../../harness/prerequisites/prerequisite.ts'
import { run, until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'

type Pod = { readonly id: string; readonly workload: string; readonly node: string; readonly state: string }

let cluster: LocalCluster
let token = ''

test.before(async () => {
  cluster = await LocalCluster.start(3)
  const client = cluster.node(0).client(AbortSignal.timeout(10_000))
  token = (await client.createToken({ kind: 'api', role: 'admin' })).token
})
test.after(() => cluster?.stop())

test('a pymesos executor runs, finishes and kills tasks', async () => {
  const server = cluster.node(1).apiAddress
  const script = join(import.meta.dirname, 'executors.py')
  const done = await run(need(PYMESOS), [script, server, token], { timeoutMs: 120_000 })
  assert.is(done.code, 0, done.stdout + done.stderr)
  assert.match(done.stdout, 'all done')
})

test("an executor's output can be read through the files API", async () => {
  const { send } = await clientOf(cluster)
  const { items } = (await send('GET', '/tutti/v1/workloads')).read<{ items: readonly { name: string }[] }>()
  const [framework = ''] = items.map(({ name }) => name.split('/')[0])
  const folder = sandboxPath({ agentId: 'any', framework, executorId: 'ExampleExecutor' })
  const files = (await send('GET', `/files/browse?path=${folder}`)).read<readonly { path: string }[]>()
  assert.equal(files.map(({ path }) => path.slice(folder.length)).sort(), ['/stderr', '/stdout'])
  const read = async (part: string) =>
    (await send('GET', `/files/read?path=${folder}/stdout${part}`)).read<{ data: string; offset: number }>()
  const all = await read('&offset=0')
  assert.match(all.data, 'task data: hello one\n')
  assert.equal(await read(''), { data: '', offset: all.data.length })
  assert.equal(await read('&offset=3&length=5'), { data: all.data.slice(3, 8), offset: 3 })
  assert.is((await send('GET', `/files/download?path=${folder}/stdout`)).text, all.data)
  assert.is((await send('GET', `/files/read?path=${folder}/../../../../etc/passwd&offset=0`)).status, 404)
})

test('an executor reregisters after its node restarts, and receives SHUTDOWN before a signal', async () => {
  const { send } = await clientOf(cluster)
  const { items } = (await send('GET', '/tutti/v1/pods')).read<{ items: readonly Pod[] }>()
  const { workload, node: name, id } = items.find(pod => pod.workload.endsWith('/ExampleExecutor'))!
  const folder = sandboxPath({
    agentId: 'any',
    framework: workload.split('/')[0]!,
    executorId: 'ExampleExecutor',
  })
  const printed = (line: string) =>
    until(`the executor to print "${line}"`, 60_000, async () => {
      const response = await send('GET', `/files/read?path=${folder}/stdout&offset=0`)
      return response.text.includes(line) ? true : null
    })
  const node = cluster.nodes.find(each => each.name === name)!
  await node.stop()
  cluster.restart(node)
  await printed('registered again')
  await send('POST', `/tutti/v1/workloads/${encodeURIComponent(workload)}/stop`, {})
  await printed('shutdown')
  await until("the executor's pod to stop", 30_000, async () => {
    const pods = (await send('GET', '/tutti/v1/pods')).read<{ items: readonly Pod[] }>().items
    return pods.some(pod => pod.id === id && pod.state === 'running') ? null : true
  })
})

test.run()
