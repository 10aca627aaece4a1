/**
 * Each client request is one log entry, so a node that crashes leaves all of the change or none. Each case is a handler
 * that writes several times.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isEnded, type Node, type NodeId, PROTOCOL, versionOfRows } from '../../../scheduler/index.ts'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { CASES, type Case, type Sent } from '../../harness/api/multi-write-requests.ts'
import { startDockerCluster } from '../dialects/docker/cluster.ts'

test.after(closeAll)

const RUNNING = { name: 'main', image: null, runtimeId: 'r1', state: 'running', exitCode: null } as const

/** Returns the request's log entries that changed rows. `protocol` is the members' protocol version. */
const entriesOf = async ({ before, request }: Case, protocol: number): Promise<readonly string[]> => {
  const one = await startDockerCluster()
  const { world, consensus, local } = one
  const { state } = world.log
  const send = async ([method, path, body, headers = {}]: Sent): Promise<void> => {
    const response = await ask(local, path, { method, headers, ...(body === undefined ? {} : { body }) })
    assert.ok(response.status < 300, `${method} ${path} returned ${response.text}`)
  }
  // Starts and stops pods in the background, as agents would.
  const timer = setInterval(() => {
    world.settle()
    for (const { id, desired, state: now, containers } of state.pods.values())
      if (desired === 'stopped' && !isEnded(now)) world.report({ id, state: 'stopped' })
      else if (now === 'running' && containers.length === 0) world.report({ id, containers: [RUNNING] })
  }, 20)
  try {
    for (const sent of before) await send(sent)
    world.settle()
    const [node] = state.nodes.values() as Iterable<Node>
    ;(state.nodes as Map<NodeId, Node>).set(node!.id, { ...node!, protocol })
    const entries: string[] = []
    const { submit } = consensus
    const versionOf = (): string =>
      [state.workloads, state.pods, state.objects, state.nodes, state.tokens].map(versionOfRows).join()
    Object.assign(consensus, {
      async submit(...input: Parameters<typeof submit>) {
        const previous = versionOf()
        const outcome = await submit(...input)
        if (versionOf() !== previous) entries.push(input[0].type)
        return outcome
      },
    })
    await send(request)
    return entries
  } finally {
    clearInterval(timer)
  }
}

for (const [name, one] of Object.entries(CASES))
  test(`${name} is one log entry`, async () => {
    // Sharing the encryption keys is a separate entry that does not belong to the request.
    const entries = (await entriesOf(one, PROTOCOL)).filter(type => type !== 'cluster/ShareKeys')
    assert.is(entries.length, 1, entries.join())
  })

test('while a member uses protocol 3, the same requests are several log entries', async () => {
  const single: string[] = []
  for (const [name, one] of Object.entries(CASES)) if ((await entriesOf(one, 3)).length < 2) single.push(name)
  assert.equal(single, [])
})

test.run()
