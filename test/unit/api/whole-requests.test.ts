/**
 * A node that dies between any two entries of a client's request leaves all of the change or none, because there is one entry. Each row is a place
 * where a handler writes several times.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isEnded, type Node, type NodeId, PROTOCOL, versionOfRows } from '../../../scheduler/index.ts'
import { closeAll } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { CASES, type Case, type Sent } from '../../harness/api/multi-write-requests.ts'
import { dockerHouse } from './docker/house.ts'

test.after(closeAll)

const RUNNING = { name: 'main', image: null, runtimeId: 'r1', state: 'running', exitCode: null } as const

/** The entries of the request that have changed rows. `protocol`: of the members. */
const entriesOf = async ({ before, request }: Case, protocol: number): Promise<readonly string[]> => {
  const one = await dockerHouse()
  const { world, consensus, local } = one
  const { state } = world.log
  const send = async ([method, path, body, headers = {}]: Sent): Promise<void> => {
    const answer = await ask(local, path, { method, headers, ...(body === undefined ? {} : { body }) })
    assert.ok(answer.status < 300, `${method} ${path} answers ${answer.text}`)
  }
  // Pods start and end meanwhile, as they would.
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
        const former = versionOf()
        const outcome = await submit(...input)
        if (versionOf() !== former) entries.push(input[0].type)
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
  test(`${name} is one entry of the log`, async () => {
    // What encrypts secrets is a key of its own, and the same for all.
    const entries = (await entriesOf(one, PROTOCOL)).filter(type => type !== 'cluster/ShareKeys')
    assert.is(entries.length, 1, entries.join())
  })

test('while a member speaks protocol 3, the same requests are several entries', async () => {
  const single: string[] = []
  for (const [name, one] of Object.entries(CASES)) if ((await entriesOf(one, 3)).length < 2) single.push(name)
  assert.equal(single, [])
})

test.run()
