/** The calls of the Mesos scheduler API, one by one, on a cluster of three nodes. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { LocalCluster } from '../../harness/local-cluster.ts'
import { until } from '../../harness/run-command.ts'
import { clientOf } from '../api-client.ts'
import { CallingFramework, type Offer, taskOf } from './calling-framework.ts'
import { cpusOf, offersOfTwoNodes, reserved, reservedIn, reservedOffer } from './offers.ts'

const NEVER = { refuse_seconds: 3_600 }
let cluster: LocalCluster
let token = ''
const frameworks: CallingFramework[] = []

test.before(async () => {
  cluster = await LocalCluster.start(3)
  token = (await clientOf(cluster)).token
})
// Tears all frameworks down. One that only disconnects keeps its tasks, and its share for 10 s, so the offers in the
// next test would depend on timing.
test.after.each(async () => {
  for (const { id } of (await masterState()).frameworks)
    await callMaster('teardown', new URLSearchParams({ frameworkId: id }))
  for (const framework of frameworks.splice(0)) framework.close()
  await until('an idle cluster', 60_000, async () =>
    (await masterState()).slaves.every(({ used_resources }: Offer) => used_resources.cpus === 0)
      ? true
      : null,
  )
})
test.after(() => cluster?.stop())

const node = (position: number): string => String(cluster.node(position).apiAddress)

const callMaster = (path: string, body?: URLSearchParams): Promise<Response> =>
  fetch(`http://${node(1)}/master/${path}`, {
    headers: { authorization: `Bearer ${token}` },
    ...(body && { method: 'POST', body }),
  })

const masterState = async (): Promise<Offer> => (await callMaster('state')).json()

const connected = async (
  position: number,
  info: object = {},
  more: object = {},
): Promise<CallingFramework> => {
  const framework = new CallingFramework(token)
  frameworks.push(framework)
  await framework.subscribe(node(position), info, more)
  return framework
}

test('a framework can subscribe on any node, and send its calls to another', async () => {
  for (const position of [0, 1, 2]) {
    const framework = await connected(position)
    const other = node((position + 1) % 3)
    // Real frameworks use task ids that are longer than the log's limit for request ids.
    const id = `a.framework.with.a.long.name.${position}.06a8bb94-97d7-4ef8-9dd5-3bc870282e57`
    const offer = await framework.offer()
    assert.is(offer.url.address.ip, offer.hostname)
    assert.is((await framework.launch(other, offer, id, 'true', NEVER)).status, 202)
    const states = [
      await framework.status(other, id),
      await framework.status(other, id),
      await framework.status(other, id),
    ]
    assert.equal(
      states.map(({ state }) => state),
      ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED'],
    )
    assert.is((await framework.call(other, 'TEARDOWN')).status, 202)
    await until('the stream to close', 10_000, () => (framework.isConnected ? null : true))
  }
})

test("a call requires its framework's stream id", async () => {
  const framework = await connected(0)
  const { status, text } = await framework.call(node(1), 'REVIVE', {}, 'other')
  assert.is(status, 400)
  assert.match(text, 'stream ID')
  framework.id = 'unknown'
  const unknown = await framework.call(node(1), 'REVIVE')
  assert.equal([unknown.status, unknown.text], [400, 'Framework cannot be found'])
})

test('offers stop with filters and SUPPRESS, and resume with REVIVE', async () => {
  const framework = await connected(1)
  // A filter applies only to offers that are no larger than the declined one, so all resources of each node are
  // declined.
  const left = new Map((await masterState()).slaves.map(({ id, resources }: Offer) => [id, resources.cpus]))
  while (left.size > 0) {
    const { offers } = (await framework.next('OFFERS')).offers
    for (const offer of offers)
      if (cpusOf(offer) === left.get(offer.agent_id.value)) left.delete(offer.agent_id.value)
    await framework.call(node(1), 'DECLINE', {
      offer_ids: offers.map((offer: { id: object }) => offer.id),
      filters: NEVER,
    })
  }
  // The resources are offered to another framework, and then become free again.
  const other = await connected(2)
  await other.offer()
  await other.call(node(2), 'TEARDOWN')
  assert.is(framework.events.filter(({ type }) => type === 'OFFERS').length, 0)
  await framework.call(node(1), 'REVIVE')
  const offer = await framework.offer()
  await framework.call(node(1), 'SUPPRESS')
  await framework.call(node(1), 'DECLINE', { offer_ids: [offer.id], filters: { refuse_seconds: 0 } })
})

test('offers follow the constraints and roles of a framework, also after UPDATE_FRAMEWORK', async () => {
  const only = (role: string, position: number) => {
    const constraint = {
      selector: { attribute_name: 'name' },
      predicate: { text_matches: { regex: `${cluster.node(position).name}|oak` } },
    }
    return {
      offer_constraints: {
        role_constraints: { [role]: { groups: [{ attribute_constraints: [constraint] }] } },
      },
    }
  }
  const framework = await connected(0, { roles: ['web'] }, only('web', 1))
  const nextHosts = async (role: string) => {
    const { offers } = await framework.next(
      'OFFERS',
      event => event.offers.offers[0].allocation_info.role === role,
    )
    return offers.offers.map(({ hostname }: Offer) => hostname)
  }
  assert.equal(await nextHosts('web'), [cluster.node(1).address])
  const framework_info = { user: 'root', name: 'try', id: { value: framework.id }, roles: ['db'] }
  assert.is(
    (await framework.call(node(1), 'UPDATE_FRAMEWORK', { framework_info, ...only('db', 2) })).status,
    200,
  )
  await framework.next('RESCIND')
  assert.equal(await nextHosts('db'), [cluster.node(2).address])
})

test('a task on a used offer gets TASK_LOST, and one that exceeds its offer gets TASK_ERROR', async () => {
  const framework = await connected(2)
  const [offer, other] = await offersOfTwoNodes(framework)
  const large = taskOf(offer, 'large', 'true')
  const resources = [{ name: 'cpus', type: 'SCALAR', scalar: { value: cpusOf(offer) + 0.1 } }]
  const operations = [{ type: 'LAUNCH', launch: { task_infos: [{ ...large, resources }] } }]
  // An offer from another node does not add to the task's resources.
  await framework.call(node(0), 'ACCEPT', { offer_ids: [offer.id, other.id], operations })
  assert.is((await framework.status(node(0), 'large')).state, 'TASK_ERROR')
  await framework.launch(node(0), offer, 'late', 'true')
  const { state, reason } = await framework.status(node(0), 'late')
  assert.equal([state, reason], ['TASK_LOST', 'REASON_INVALID_OFFERS'])
})

test('RECONCILE returns the latest status of a task, and KILL kills it', async () => {
  const framework = await connected(0)
  await framework.launch(node(0), await framework.offer(), 'long', 'sleep 1000', NEVER)
  assert.is((await framework.status(node(0), 'long')).state, 'TASK_STARTING')
  assert.is((await framework.status(node(0), 'long')).state, 'TASK_RUNNING')
  await framework.call(node(1), 'RECONCILE', { tasks: [] })
  const known = await framework.status(node(1), 'long')
  assert.equal([known.state, known.reason], ['TASK_RUNNING', 'REASON_RECONCILIATION'])
  await framework.call(node(1), 'RECONCILE', { tasks: [{ task_id: { value: 'none' } }] })
  assert.is((await framework.status(node(1), 'none')).state, 'TASK_LOST')
  await framework.call(node(1), 'KILL', { task_id: { value: 'long' } })
  assert.is((await framework.status(node(1), 'long')).state, 'TASK_KILLED')
})

test('scheduler failover: a second scheduler replaces the first, and receives unacknowledged updates', async () => {
  const first = await connected(0)
  await first.launch(node(0), await first.offer(), 'kept', 'true', NEVER)
  const seen = await first.next('UPDATE')
  const second = new CallingFramework(token)
  frameworks.push(second)
  second.id = first.id
  await second.subscribe(node(2))
  await first.next('ERROR')
  await until("the first scheduler's stream to close", 10_000, () => (first.isConnected ? null : true))
  const again = await second.next('UPDATE')
  assert.is(again.update.status.uuid, seen.update.status.uuid)
})

test('draining a node sends inverse offers to a framework with tasks on it', async () => {
  const framework = await connected(0)
  // Avoids the leader: draining it transfers leadership, which closes the stream.
  const { leader } = await cluster.node(0).client(AbortSignal.timeout(10_000)).status()
  const isOther = ({ hostname }: Offer) =>
    cluster.nodes.some(({ name, address }) => name !== leader && address === hostname)
  const { offers } = await framework.next('OFFERS', event => event.offers.offers.some(isOther))
  const offer = offers.offers.find(isOther)
  await framework.launch(node(0), offer, 'guest', 'sleep 1000', NEVER)
  while ((await framework.status(node(0), 'guest')).state !== 'TASK_RUNNING');
  const { name } = cluster.nodes.find(({ address }) => address === offer.hostname)!
  assert.is((await cluster.tutti(cluster.node(0), ['drain', name, '-d'])).code, 0)
  const [requested] = (await framework.next('INVERSE_OFFERS')).inverse_offers.inverse_offers
  assert.is(requested.agent_id.value, offer.agent_id.value)
  const declined = { inverse_offer_ids: [requested.id], filters: { refuse_seconds: 0 } }
  assert.is((await framework.call(node(1), 'DECLINE_INVERSE_OFFERS', declined)).status, 202)
  await framework.next('INVERSE_OFFERS')
  assert.is((await cluster.tutti(cluster.node(0), ['activate', name])).code, 0)
  await framework.next('RESCIND_INVERSE_OFFER')
})

test('a call sent twice launches its task once', async () => {
  const framework = await connected(1)
  const offer = await framework.offer()
  for (const position of [0, 1]) await framework.launch(node(position), offer, 'once', 'true', NEVER)
  const states: string[] = []
  while (states.at(-1) !== 'TASK_FINISHED') states.push((await framework.status(node(0), 'once')).state)
  assert.equal(states, ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED'])
})

test('a task gets a secret that is sent by value, and no API shows it', async () => {
  const framework = await connected(0)
  const offer = await framework.offer()
  const data = Buffer.from('hunter2').toString('base64')
  const variables = [{ name: 'PASSWORD', type: 'SECRET', secret: { type: 'VALUE', value: { data } } }]
  const command = { value: 'test "$PASSWORD" = hunter$((1 + 1))', environment: { variables } }
  const operations = [
    { type: 'LAUNCH', launch: { task_infos: [{ ...taskOf(offer, 'secret', ''), command }] } },
  ]
  await framework.call(node(0), 'ACCEPT', { offer_ids: [offer.id], operations })
  for (const state of ['TASK_STARTING', 'TASK_RUNNING', 'TASK_FINISHED'])
    assert.is((await framework.status(node(0), 'secret')).state, state)
  for (const path of ['/tutti/v1/workloads', '/api/v1/pods', '/master/state']) {
    const response = await fetch(`http://${node(0)}${path}`, {
      headers: { authorization: `Bearer ${token}` },
    })
    const text = await response.text()
    assert.match(text, framework.id, path)
    for (const value of ['hunter2', data]) assert.not.match(text, value, path)
  }
})

const REFINED = { capabilities: [{ type: 'RESERVATION_REFINEMENT' }] }

test('an operator reserves and unreserves resources, and gets a reason if too few are free', async () => {
  const framework = await connected(0, { roles: ['ops'] })
  const { agent_id } = await framework.offer()
  const send = async (path: string, resources: readonly object[]): Promise<readonly [number, string]> => {
    const body = new URLSearchParams({ slaveId: agent_id.value, resources: JSON.stringify(resources) })
    const response = await callMaster(path, body)
    return [response.status, await response.text()]
  }
  const cpus = { name: 'cpus', type: 'SCALAR', scalar: { value: 0.25 }, role: 'ops', reservation: {} }
  assert.equal(await send('reserve', [cpus]), [200, ''])
  const isReserved = ({ resources }: Offer): boolean => resources.some(({ role }: Offer) => role === 'ops')
  const { offers } = await framework.next('OFFERS', event => event.offers.offers.some(isReserved))
  assert.equal(
    offers.offers.filter(isReserved).map((offer: Offer) => offer.agent_id),
    [agent_id],
  )
  const [status, text] = await send('reserve', [{ ...cpus, scalar: { value: 1_000 } }])
  assert.is(status, 409)
  assert.match(text, /cannot reserve 1000 cpus: only .* are free there/)
  assert.equal(await send('unreserve', [cpus]), [200, ''])
  assert.match((await send('unreserve', [cpus]))[1], 'has not reserved 0.25 cpus')
})

test('a persistent volume keeps the files of one task for the next', async () => {
  const framework = await connected(1, { roles: ['db'], ...REFINED })
  const offer = await framework.offer()
  const [disk] = reserved('db', { disk: 50 })
  const volume = {
    ...disk,
    disk: { persistence: { id: 'data#1', principal: 'me' }, volume: { mode: 'RW', container_path: 'data' } },
  }
  const accept = async (from: Offer, operations: readonly object[]): Promise<void> => {
    await framework.call(node(1), 'ACCEPT', { offer_ids: [from.id], operations })
  }
  const run = (from: Offer, id: string, command: string): object => {
    const task = taskOf(from, id, command) as { readonly resources: readonly object[] }
    return { type: 'LAUNCH', launch: { task_infos: [{ ...task, resources: [...task.resources, volume] }] } }
  }
  const awaitTerminal = async (id: string): Promise<Offer> => {
    for (;;) {
      const status = await framework.status(node(0), id)
      if (!['TASK_STARTING', 'TASK_RUNNING'].includes(status.state)) return status
    }
  }
  const volumeOffer = async (): Promise<Offer> => {
    const hasVolume = ({ resources }: Offer): boolean =>
      resources.some(({ disk: of }: Offer) => of?.persistence?.id === 'data#1')
    const { offers } = await framework.next('OFFERS', event => event.offers.offers.some(hasVolume))
    return offers.offers.find(hasVolume)
  }
  await accept(offer, [
    { type: 'RESERVE', reserve: { resources: [disk] } },
    { type: 'CREATE', create: { volumes: [volume] } },
    run(offer, 'writer', 'echo kept > data/file'),
  ])
  const written = await awaitTerminal('writer')
  assert.is(written.state, 'TASK_FINISHED', written.message)
  const next = await volumeOffer()
  await accept(next, [run(next, 'reader', 'grep kept data/file')])
  const read = await awaitTerminal('reader')
  assert.is(read.state, 'TASK_FINISHED', read.message)
  const last = await volumeOffer()
  await accept(last, [
    { type: 'DESTROY', id: { value: 'destroy' }, destroy: { volumes: [volume] } },
    { type: 'UNRESERVE', id: { value: 'unreserve' }, unreserve: { resources: [disk] } },
    { type: 'GROW_VOLUME', id: { value: 'grow' }, grow_volume: { volume, addition: disk } },
    run(last, 'late', 'true'),
  ])
  for (const [id, state] of [
    ['destroy', 'OPERATION_FINISHED'],
    ['unreserve', 'OPERATION_FINISHED'],
    ['grow', 'OPERATION_ERROR'],
  ]) {
    const {
      update_operation_status: { status },
    } = await framework.next(
      'UPDATE_OPERATION_STATUS',
      event => event.update_operation_status.status.operation_id.value === id,
    )
    assert.is(status.state, state, status.message)
  }
  const late = await awaitTerminal('late')
  assert.is(late.state, 'TASK_ERROR')
  assert.match(late.message, 'no free volume data#1')
})

test('reserved resources are offered only to their role, also after the leader dies', async () => {
  const framework = await connected(0, { roles: ['db'], ...REFINED })
  const offer = await framework.offer()
  const resources = reserved('db', { cpus: 0.5, mem: 64, disk: 100 })
  const accept = (id: string, type: string, list: readonly object[], from: Offer) =>
    framework.call(node(1), 'ACCEPT', {
      offer_ids: [from.id],
      operations: [{ type, id: { value: id }, [type.toLowerCase()]: { resources: list } }],
    })
  await accept('first', 'RESERVE', resources, offer)
  const first = await framework.operationStatus('first', { hasUuid: true })
  assert.is(first.state, 'OPERATION_FINISHED')
  const again = await reservedOffer(framework)
  assert.equal(
    reservedIn(again).map(({ allocation_info: _, ...resource }) => resource),
    resources,
  )
  assert.is(again.agent_id.value, offer.agent_id.value)
  await framework.call(node(0), 'RECONCILE_OPERATIONS', { operations: [{ operation_id: { value: 'none' } }] })
  assert.is((await framework.operationStatus('none', { hasUuid: false })).state, 'OPERATION_UNKNOWN')

  const { leader } = await cluster.node(0).client(AbortSignal.timeout(10_000)).status()
  const dead = cluster.nodes.findIndex(({ name }) => name === leader)
  const isOnDead = cluster.nodes[dead]!.address === offer.hostname
  cluster.node(dead).kill()
  await until('the leader to exit', 30_000, () => (cluster.node(dead).hasEnded() ? true : null))
  const revive = (): Promise<unknown> => {
    cluster.restart(cluster.node(dead))
    return cluster.node(dead).ready(AbortSignal.timeout(60_000))
  }
  // Offers of a node that is down are rescinded as soon as it is declared dead.
  if (isOnDead) await revive()
  const next = node((dead + 1) % 3)
  const other = await connected((dead + 2) % 3, { roles: ['web'], ...REFINED })
  const { offers } = (await other.next('OFFERS')).offers
  assert.equal(offers.flatMap(reservedIn), [])
  // Discards the offers and statuses from the previous leader, which prove nothing about the new one.
  framework.close()
  framework.events.length = 0
  await framework.subscribe(next, { roles: ['db'], ...REFINED })
  const requested = { operations: [{ operation_id: { value: 'first' } }] }
  await framework.call(next, 'RECONCILE_OPERATIONS', requested)
  const { uuid, ...reconciled } = first
  assert.equal(await framework.operationStatus('first', { hasUuid: false }), reconciled)
  assert.equal(
    await framework.operationStatus('first', { hasUuid: true }),
    first,
    'the unacknowledged status is redelivered',
  )
  const { operation_id, agent_id } = first
  const acknowledged = { operation_id, agent_id, uuid: uuid.value }
  await framework.call(next, 'ACKNOWLEDGE_OPERATION_STATUS', acknowledged)
  await framework.call(next, 'RECONCILE_OPERATIONS', requested)
  assert.is((await framework.operationStatus('first', { hasUuid: false })).state, 'OPERATION_UNKNOWN')
  const later = await reservedOffer(framework)

  await framework.call(next, 'ACCEPT', {
    offer_ids: [later.id],
    operations: [{ type: 'UNRESERVE', id: { value: 'last' }, unreserve: { resources } }],
  })
  const last = await framework.operationStatus('last', { hasUuid: true })
  assert.equal([last.state, last.message], ['OPERATION_FINISHED', undefined])
  if (!isOnDead) await revive()
})

test.run()
