/** The operations of an ACCEPT call, and their status updates. */
import { randomUUID } from 'node:crypto'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import { transaction } from '../../../../../node/api/operations/operation.ts'
import { systemClock } from '../../../../../node/async/clock.ts'
import { Failure } from '../../../../../node/diagnostics/errors.ts'
import type { TaskBackend } from '../../../../../node/dialects/mesos/model/task.ts'
import { finishedOperations, storeFinished } from '../../../../../node/dialects/mesos/scheduler/finished.ts'
import { createLauncher } from '../../../../../node/dialects/mesos/scheduler/launch.ts'
import { Operations } from '../../../../../node/dialects/mesos/scheduler/operations.ts'
import type { Session } from '../../../../../node/dialects/mesos/scheduler/session.ts'
import { type NodeId, type Offer, OfferBook } from '../../../../../scheduler/index.ts'
import { operatorWorld } from '../operator/world.ts'

const OFFER: Offer = {
  id: 'o1',
  framework: 'f1',
  role: 'db',
  node: 'peer-ash' as NodeId,
  resources: { cpuMillis: 1_000, memoryBytes: 0 },
  atMs: 0,
}

const reserve = (id: string, value: number, role = 'db'): JsonMap => ({
  type: 'RESERVE',
  id: { value: id },
  reserve: { resources: [{ name: 'cpus', scalar: { value }, role, reservation: {} }] },
})

const start = async () => {
  const { deps, request } = await operatorWorld()
  const statuses: JsonMap[] = []
  const connect = () =>
    ({
      info: { id: { value: 'f1' } },
      isOver: false,
      send: (event: JsonMap) => statuses.push(mapOf(event.update_operation_status, 'status')),
    }) as unknown as Session
  const session = connect()
  let nowMs = 0
  const clock = { ...deps.clock, monotonicMs: () => nowMs }
  const lead = () => new Operations({ ...deps, clock, randomId: randomUUID, offers: new OfferBook() })
  const operations = lead()
  const run = (...requested: readonly JsonMap[]) =>
    operations.run(request(), { session, offers: [OFFER] }, requested)
  const states = (): readonly string[] =>
    statuses.splice(0).map(({ operation_id, state }) => `${mapOf(operation_id).value} ${state}`)
  const acknowledge = (by: Operations, { operation_id, uuid }: JsonMap) =>
    by.acknowledge(request(), 'f1', { operation_id: operation_id!, uuid: mapOf(uuid).value! })
  const pass = (ms: number): unknown => (nowMs += ms)
  return { operations, session, connect, lead, run, states, statuses, acknowledge, pass }
}

test('a call cannot reserve more than its offers have', async () => {
  const { run, states } = await start()
  await run(reserve('a', 0.75), reserve('b', 0.75), reserve('c', 0.25), reserve('d', 0.1, 'web'))
  assert.equal(states(), [
    'a OPERATION_FINISHED',
    'b OPERATION_ERROR',
    'c OPERATION_FINISHED',
    'd OPERATION_ERROR',
  ])
})

test('a duplicate call reserves only once', async () => {
  const { operations, session, run, states } = await start()
  const first = run(reserve('a', 0.5))
  operations.refuse(session, [reserve('a', 0.5)])
  assert.equal(states(), [], 'the operation is still pending')
  operations.reconcile(session, [])
  assert.equal(states(), ['a OPERATION_PENDING'])
  await first
  operations.refuse(session, [reserve('a', 0.5)])
  assert.equal(states(), ['a OPERATION_FINISHED', 'a OPERATION_FINISHED'])
})

test('an operation status is retained until it is acknowledged', async () => {
  const { operations, session, run, states, statuses, acknowledge } = await start()
  await run(reserve('a', 0.5))
  const [status = {}] = statuses
  operations.reconcile(session, [])
  await acknowledge(operations, status)
  operations.reconcile(session, [])
  assert.equal(states(), ['a OPERATION_FINISHED', 'a OPERATION_FINISHED'])
})

test('a new leader knows the operations of its predecessor', async () => {
  const { connect, lead, run, states, statuses, acknowledge } = await start()
  await run(reserve('a', 0.5), reserve('b', 10))
  const [status = {}] = statuses
  states()
  const next = lead()
  const session = connect()
  const requested = ['a', 'b'].map(value => ({ operation_id: { value }, agent_id: { value: OFFER.node } }))
  next.reconcile(session, requested)
  assert.is(statuses[0]?.uuid, undefined, 'a reconciliation response needs no acknowledgement')
  assert.equal(states(), ['a OPERATION_FINISHED', 'b OPERATION_UNKNOWN'])
  next.refuse(session, [reserve('a', 0.5)])
  assert.equal(states(), ['a OPERATION_FINISHED'], 'a duplicate call gets the stored status')
  next.sendUpdates(session)
  assert.equal(statuses[0], status)
  await acknowledge(next, status)
  next.reconcile(session, requested)
  assert.equal(states(), ['a OPERATION_FINISHED', 'a OPERATION_UNKNOWN', 'b OPERATION_UNKNOWN'])
})

test('an operation status is resent with backoff until it is acknowledged', async () => {
  const { operations, session, run, states, statuses, acknowledge, pass } = await start()
  await run(reserve('a', 0.5))
  const [status = {}] = statuses
  const next = (ms: number): readonly string[] => {
    states()
    pass(ms)
    operations.sendUpdates(session)
    return states()
  }
  assert.equal(next(9_000), [])
  assert.equal(next(1_000), ['a OPERATION_FINISHED'])
  assert.equal(next(19_000), [])
  assert.equal(next(1_000), ['a OPERATION_FINISHED'])
  await acknowledge(operations, status)
  assert.equal(next(1_000_000), [])
})

test('the number of unacknowledged operation statuses is capped', async () => {
  const { deps, request, world } = await operatorWorld()
  for (let number = 0; number <= 1_000; number++)
    await transaction(deps, request(), () =>
      storeFinished(deps, request(), 'f1', { operation_id: { value: `o${number}` } }),
    )
  const retained = finishedOperations(world.log.state, 'f1')
  assert.equal([retained.length, retained[0]], [1_000, { operation_id: { value: 'o1' } }])
})

const TASK: JsonMap = { task_id: { value: 't' }, agent_id: { value: OFFER.node } }

/** Returns a function that sends an ACCEPT call with a LAUNCH operation. */
const launchBy = async (
  backend: object,
  book: object,
  send: (event: JsonMap) => void = () => undefined,
  task_infos: readonly JsonMap[] = [TASK],
) => {
  const { deps, request } = await operatorWorld()
  const session = { info: {}, isOver: false, send } as unknown as Session
  const offers = { take: () => [OFFER], accept: () => () => undefined, refuse: () => undefined, ...book }
  const clock = { ...deps.clock, after: (_ms: number, act: () => void) => systemClock().after(0, act) }
  const own = { ...deps, clock, offers: offers as unknown as OfferBook }
  const all = { canRun: () => true, find: () => null, launch: async () => [], ...backend }
  const launch = createLauncher(own, [all as unknown as TaskBackend], new Operations(own))
  const operations = [{ type: 'LAUNCH', launch: { task_infos } }]
  return () => launch(request(), session, 'f1', { offer_ids: [{ value: 'o1' }], operations })
}

test("a launch reserves the offer's resources synchronously", async () => {
  const calls: string[] = []
  const accept = () => {
    calls.push('accept')
    return () => undefined
  }
  const launch = await launchBy({}, { accept })
  const done = launch()
  assert.equal(calls, ['accept'], 'before anything else can run')
  await done
})

test("the first task of an executor also reserves the executor's resources", async () => {
  const taken: number[] = []
  const accept = (_offer: Offer, { cpuMillis }: { readonly cpuMillis: number }) => {
    taken.push(cpuMillis)
    return () => undefined
  }
  const cpus = (value: number) => [{ name: 'cpus', scalar: { value } }]
  const executor = { executor_id: { value: 'e' }, command: { value: 'run-tasks' }, resources: cpus(0.2) }
  const task = (value: string) => ({ ...TASK, task_id: { value }, executor, resources: cpus(0.1) })
  const launch = await launchBy({}, { accept }, undefined, [task('a'), task('b')])
  await launch()
  assert.equal(taken, [300, 100])
})

test('a task for an unreachable agent is TASK_LOST, not TASK_ERROR', async () => {
  const statuses: JsonMap[] = []
  const backend = {
    async launch() {
      throw new Failure('E_UNREACHABLE', 'node ash does not answer')
    },
  }
  const launch = await launchBy(backend, {}, event => statuses.push(mapOf(event.update, 'status')))
  await launch()
  assert.equal(
    statuses.map(({ state, reason }) => [state, reason]),
    [['TASK_LOST', 'REASON_AGENT_DISCONNECTED']],
  )
})

test('a launch is not rejected if its timed-out first attempt commits late', async () => {
  const events: JsonMap[] = []
  let attempts = 0
  const backend = {
    find: () => (attempts > 1 ? {} : null),
    async launch() {
      throw ++attempts === 1
        ? new Failure('E_TIMEOUT', 'no answer')
        : new Failure('E_CONFLICT', 'it exists already')
    },
  }
  const launch = await launchBy(backend, {}, event => events.push(event))
  await launch()
  assert.equal([attempts, events], [2, []])
})

test.run()
