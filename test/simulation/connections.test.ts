/** A cluster that is too large for a full mesh: each node is connected to a few others only. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { firstOf, type Transport } from '../../node/transport/transport.ts'
import { Scenario } from './scenario.ts'
import type { Machine } from './world/machine.ts'

const SIZE = 24
/** A learner's persistent connections: two neighbours on each of five rings, and the five voters. */
const CONNECTIONS_MAX = 2 * 5 + 5
/** After this time all idle connections are closed. */
const REST_MS = 90_000
const KNOWN_WITHIN_MS = 5_000

const transportOf = (machine: Machine): Transport => machine.program!.transport

/** Whether the gossip view of `by` marks `of` as dead. */
const isDeadFor = (by: Machine, of: Machine): boolean =>
  by.node?.members().find(({ id }) => id === of.id)?.state === 'dead'

test('in a partial mesh, nodes keep few connections, can call any node, and all detect a failure', async () => {
  const scenario = await Scenario.start(SIZE)
  const { machines } = scenario.world
  await scenario.pass(REST_MS)

  const { voters } = scenario.leader()!.node!.consensus.status()
  for (const machine of machines) {
    const { connected, missing } = {
      connected: transportOf(machine).connected(),
      missing: transportOf(machine).missing(),
    }
    assert.equal(missing, new Set(), machine.name)
    // A learner may have one extra connection, to the node that relays the log to it.
    const limit = voters.includes(machine.id) ? SIZE - 1 : CONNECTIONS_MAX + 1
    assert.ok(connected.size <= limit, `${machine.name} has ${connected.size} connections`)
  }
  const learners = machines.filter(({ id }) => !voters.includes(id))
  const average =
    learners.reduce((sum, machine) => sum + transportOf(machine).connected().size, 0) / learners.length
  assert.ok(average <= CONNECTIONS_MAX, `learners have ${average} connections`)

  // A call opens a connection, which is closed again when it is idle.
  const [caller] = learners
  const far = machines.find(other => other !== caller && !transportOf(caller!).connected().has(other.id))!
  transportOf(far).onCall('api', async function* ({ request }) {
    yield [far.name, request]
  })
  const response = firstOf(transportOf(caller!).call(far.id, 'api', 'who?', { timeoutMs: 5_000 }))
  assert.equal(await scenario.answer(response), [far.name, 'who?'])
  assert.ok(transportOf(caller!).connected().has(far.id))
  await scenario.pass(REST_MS)
  assert.not(transportOf(caller!).connected().has(far.id), 'the idle connection is closed')

  // All nodes learn of a kill -9, also those without a connection to the victim.
  const victim = learners.at(-1)!
  scenario.world.kill(victim)
  const others = machines.filter(machine => machine !== victim)
  await scenario.until(
    'all nodes have detected the failure',
    () => others.every(machine => isDeadFor(machine, victim)),
    KNOWN_WITHIN_MS,
  )
  await scenario.until('the log marks the node as dead', () =>
    others.every(({ node }) => node?.consensus.state().nodes.get(victim.id)?.state === 'dead'),
  )

  scenario.revive(victim)
  await scenario.until('all nodes see the node as alive again', () =>
    others.every(({ node }) => node?.members().find(({ id }) => id === victim.id)?.state === 'alive'),
  )
  await scenario.settled()
})

test('a partition heals, although most pairs of nodes have no connection', async () => {
  const scenario = await Scenario.start(SIZE)
  const { machines, network } = scenario.world
  await scenario.pass(REST_MS)
  const voters = new Set(scenario.leader()!.node!.consensus.status().voters)
  // All voters are on the same side, so that it has a quorum.
  const apart = machines.filter(({ id }) => !voters.has(id)).slice(0, 6)
  network.part({ group: new Set(apart.map(({ id }) => id)), isOneWay: false })
  const rest = machines.filter(machine => !apart.includes(machine))
  await scenario.until('the majority sees the partitioned nodes as dead', () =>
    rest.every(by => apart.every(of => isDeadFor(by, of))),
  )
  network.clear()
  await scenario.until('all nodes see each other as alive', () =>
    machines.every(({ node }) => node?.members().every(({ state }) => state === 'alive') === true),
  )
  await scenario.settled()
})

test.run()
