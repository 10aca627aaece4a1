/** Reconciliation after a leader change. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import type { Task, TaskBackend } from '../../../../../node/dialects/mesos/model/task.ts'
import type { Session } from '../../../../../node/dialects/mesos/scheduler/session.ts'
import { StatusSender } from '../../../../../node/dialects/mesos/scheduler/statuses.ts'
import type { State } from '../../../../../scheduler/index.ts'

const STATE = {} as State

const start = () => {
  const sent: string[] = []
  const tasks: Task[] = []
  const session = {
    info: {},
    send: ({ update }: { update: { status: JsonMap } }) => sent.push(String(update.status.state)),
  }
  const backend = { tasksOf: () => tasks }
  const statuses = new StatusSender(session as unknown as Session, 'one', [backend as unknown as TaskBackend])
  return { sent, tasks, statuses }
}

const info = { task_id: { value: 'late' }, agent_id: { value: 'ash' } }

test('a task whose launch commits after a leader change is not reported as lost', () => {
  const { sent, tasks, statuses } = start()
  statuses.reconcile(STATE, [info], 1)
  statuses.sendUpdates(STATE, 0)
  assert.equal(sent, [])
  tasks.push({ framework: 'one', id: 'late', info, statuses: [], acknowledgedCount: 0 })
  statuses.sendUpdates(STATE, 1_000)
  assert.equal(sent, ['TASK_STAGING'])
})

test('an unknown task is reported as lost', () => {
  const { sent, statuses } = start()
  statuses.reconcile(STATE, [info], 1)
  statuses.sendUpdates(STATE, 0)
  statuses.sendUpdates(STATE, 1_000)
  assert.equal(sent, ['TASK_LOST'])
  statuses.reconcile(STATE, [info], 2)
  assert.equal(sent, ['TASK_LOST', 'TASK_LOST'])
})

test("operation reconciliation waits for the previous leader's in-flight writes", () => {
  const { sent, statuses } = start()
  const reconcile = () => statuses.whenSettled(() => sent.push('answered'))
  reconcile()
  statuses.sendUpdates(STATE, 0)
  assert.equal(sent, [])
  statuses.sendUpdates(STATE, 1_000)
  reconcile()
  assert.equal(sent, ['answered', 'answered'])
})

test.run()
