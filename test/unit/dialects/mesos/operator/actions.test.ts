/** Operator calls that change agents, maintenance and frameworks. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type JsonMap, mapOf } from '../../../../../node/api/manifests/json.ts'
import type { NodeId } from '../../../../../scheduler/index.ts'
import { operatorWorld } from './world.ts'

const ASH = { agent_id: { value: 'peer-ash' } }
const machine = (hostname: string): JsonMap => ({ hostname })
const scheduleOf = (...names: readonly string[]): JsonMap => ({
  update_maintenance_schedule: {
    schedule: {
      windows: [{ machine_ids: names.map(machine), unavailability: { start: { nanoseconds: 1 } } }],
    },
  },
})

const start = async () => {
  const cluster = await operatorWorld()
  const nodeOf = (name: string) => cluster.world.log.state.nodes.get(`peer-${name}` as NodeId)!
  const refusal = async (type: string, more: JsonMap = {}): Promise<string> => {
    try {
      await cluster.call(type, more)
    } catch (thrown) {
      const { message, why = '' } = thrown as { readonly message: string; readonly why?: string }
      return `${message}: ${why}`
    }
    throw new Error(`${type} was not rejected`)
  }
  return { ...cluster, nodeOf, refusal }
}

test('a drained or deactivated agent is schedulable again after reactivation', async () => {
  const { call, nodeOf } = await start()
  await call('DRAIN_AGENT', { drain_agent: ASH })
  assert.is(nodeOf('ash').schedulable, false)
  await call('REACTIVATE_AGENT', { reactivate_agent: ASH })
  assert.is(nodeOf('ash').schedulable, true)
  await call('DEACTIVATE_AGENT', { deactivate_agent: ASH })
  assert.is(nodeOf('ash').cordoned, true)
  await call('REACTIVATE_AGENT', { reactivate_agent: ASH })
  assert.is(nodeOf('ash').cordoned, undefined)
})

test('a running agent cannot be marked as gone', async () => {
  const { refusal } = await start()
  assert.match(
    await refusal('MARK_AGENT_GONE', { mark_agent_gone: { agent_id: { value: 'peer-birch' } } }),
    /birch is running/,
  )
})

test('starting maintenance drains a scheduled machine, and stopping it removes it from the schedule', async () => {
  const { call, refusal, nodeOf } = await start()
  const machines = (name: string): JsonMap => ({ machines: [machine(name)] })
  assert.match(
    await refusal('START_MAINTENANCE', { start_maintenance: machines('ash') }),
    /not in the maintenance schedule/,
  )
  await call('UPDATE_MAINTENANCE_SCHEDULE', scheduleOf('ash', 'birch'))
  await call('START_MAINTENANCE', { start_maintenance: machines('ash') })
  assert.is(nodeOf('ash').schedulable, false)
  const { status } = mapOf((await call('GET_MAINTENANCE_STATUS')).get_maintenance_status)
  assert.equal(mapOf(status).down_machines, [machine('ash')])
  assert.equal(mapOf(status).draining_machines, [{ id: machine('birch') }])
  assert.match(await refusal('UPDATE_MAINTENANCE_SCHEDULE', scheduleOf('birch')), /must stay in the schedule/)
  await call('STOP_MAINTENANCE', { stop_maintenance: machines('ash') })
  assert.is(nodeOf('ash').schedulable, true)
  const { schedule } = mapOf((await call('GET_MAINTENANCE_SCHEDULE')).get_maintenance_schedule)
  assert.equal(
    (mapOf(schedule).windows as readonly JsonMap[]).map(({ machine_ids }) => machine_ids),
    [[machine('birch')]],
  )
})

test('a schedule with an unknown or duplicate machine is rejected entirely', async () => {
  const { call, refusal } = await start()
  assert.match(await refusal('UPDATE_MAINTENANCE_SCHEDULE', scheduleOf('ash', 'oak')), /machine "oak"/)
  assert.match(await refusal('UPDATE_MAINTENANCE_SCHEDULE', scheduleOf('ash', 'ash')), /twice/)
  const { get_maintenance_schedule } = await call('GET_MAINTENANCE_SCHEDULE')
  assert.equal(get_maintenance_schedule, { schedule: {} })
})

test('TEARDOWN removes a framework', async () => {
  const { call, refusal } = await start()
  const teardown = { teardown: { framework_id: { value: 'f1' } } }
  await call('TEARDOWN', teardown)
  assert.equal(Object.keys((await call('GET_FRAMEWORKS')).get_frameworks ?? {}), ['completed_frameworks'])
  assert.match(await refusal('TEARDOWN', teardown), /there is no framework f1/)
})

test('unsupported and unknown calls are rejected with the reason', async () => {
  const { refusal } = await start()
  const more = { set_logging_level: { level: 1, duration: { nanoseconds: 1 } } }
  assert.match(await refusal('SET_LOGGING_LEVEL', more), /log level of a node is set at startup/)
  assert.match(await refusal('NO_SUCH_CALL'), /no known type/)
})

test('the legacy endpoints have the same effect as the v1 calls', async () => {
  const { send, get, nodeOf } = await start()
  const post = (path: string, body: unknown) => send('POST', path, { body: async () => body })
  const { update_maintenance_schedule } = scheduleOf('ash')
  await post('/master/maintenance/schedule', mapOf(update_maintenance_schedule).schedule)
  await post('/master/machine/down', [machine('ash')])
  assert.is(nodeOf('ash').schedulable, false)
  assert.equal((await get('/master/maintenance/status')).down_machines, [machine('ash')])
  await post('/master/machine/up', [machine('ash')])
  await send('POST', '/master/teardown', {
    async *bytes() {
      yield Buffer.from('frameworkId=f1')
    },
  })
  assert.equal((await get('/master/frameworks')).frameworks, [])
})

test.run()
