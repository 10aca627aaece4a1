/** The audit writer aggregates and rate-limits a node's audit events, and retries them until they are committed. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type AuditEvent, createAuditWriter } from '../../../node/api/audit-writer.ts'
import type { SubmitOptions } from '../../../node/consensus/consensus.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { type Command, NOTES_MAX, type Note } from '../../../scheduler/index.ts'
import { apiWorld } from '../../harness/api/world.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'

const auditEvent = (facts: Partial<AuditEvent> = {}): AuditEvent => ({
  trail: 'tried',
  who: 'unknown',
  from: '10.0.0.9',
  action: 'login',
  target: '',
  detail: '',
  outcome: 'E_AUTH',
  ...facts,
})

/** The state of a cluster whose protocol supports `audit/Note`. */
const currentState = apiWorld(['ash']).log.state

const setUp = (state = currentState) => {
  const clock = virtualClock(1_000)
  let ids = 0
  const written: (readonly Note[])[] = []
  const lost: unknown[] = []
  const requestIds: (string | undefined)[] = []
  let failure: Failure | null = null
  const notes = createAuditWriter({
    node: { id: 'peer-ash' },
    clock,
    randomId: () => `request ${++ids}`,
    log: { ...silentLog, warn: (_text, fields) => lost.push(fields) },
    consensus: {
      state: () => state,
      async submit(command: Command, { requestId }: SubmitOptions) {
        requestIds.push(requestId)
        if (failure !== null) throw failure
        assert.is(command.type, 'audit/Note')
        if (command.type === 'audit/Note') written.push(command.notes)
        return { ok: true, index: written.length }
      },
    },
  })
  const advance = async (ms: number): Promise<void> => {
    for (let passed = 0; passed < ms; passed += 1_000) {
      clock.advance(1_000)
      await new Promise(resolve => setImmediate(resolve))
    }
  }
  return {
    clock,
    notes,
    written,
    lost,
    requestIds,
    pass: advance,
    fail: (next: Failure | null) => (failure = next),
  }
}

test('completed actions are written immediately', async () => {
  const { notes, written, pass: advance, clock } = setUp()
  notes.note(auditEvent({ trail: 'done', action: 'backup' }))
  clock.advance(0)
  await advance(1_000)
  assert.equal(
    written.map(list => list.map(({ action, seenAtMs }) => [action, seenAtMs])),
    [[['backup', 1_000]]],
  )
})

test('identical failed attempts are aggregated into one event with a count', async () => {
  const { notes, written, pass: advance } = setUp()
  for (let count = 0; count < 500; count++) notes.note(auditEvent())
  notes.note(auditEvent({ from: '10.0.0.8' }))
  await advance(6_000)
  assert.is(written.length, 1)
  assert.equal(
    written[0]?.map(({ from, detail }) => [from, detail]),
    [
      ['10.0.0.9', '500 times'],
      ['10.0.0.8', ''],
    ],
  )
})

test('a day of attempts from many addresses is rate-limited, and the omitted ones are counted', async () => {
  const { notes, written, pass: advance } = setUp()
  for (let minute = 0; minute < 24 * 60; minute++) {
    for (let count = 0; count < 200; count++)
      notes.note(auditEvent({ from: `10.1.${minute % 250}.${count}` }))
    await advance(60_000)
  }
  const all = written.flat()
  assert.ok(all.length <= 30 + 2 * 24 * 60 + 2, `${all.length} notes`)
  assert.ok(written.every(list => list.length <= NOTES_MAX))
  const leftOut = all.map(({ detail }) => Number(/(\d+) others omitted/.exec(detail)?.[1] ?? 0))
  const waiting = 24 * 60 * 200 - all.length - leftOut.reduce((sum, count) => sum + count, 0)
  assert.ok(waiting >= 0 && waiting <= 400, `${waiting} are not accounted for yet`)
})

test('failed attempts do not delay completed actions', async () => {
  const { notes, written, pass: advance } = setUp()
  for (let count = 0; count < 1_000; count++) notes.note(auditEvent({ from: `10.1.1.${count}` }))
  for (let count = 0; count < 100; count++) notes.note(auditEvent({ trail: 'done', target: `${count}` }))
  await advance(10_000)
  assert.is(written.flat().filter(({ trail }) => trail === 'done').length, 100)
})

test('a failed write is retried with the same request id until it is committed', async () => {
  const { notes, written, lost, requestIds, pass: advance, fail } = setUp()
  fail(new Failure('E_NO_QUORUM', 'no quorum'))
  notes.note(auditEvent({ trail: 'done', action: 'backup' }))
  notes.note(auditEvent())
  await advance(1_000)
  notes.note(auditEvent({ trail: 'done', action: 'transfer' }))
  await advance(20_000)
  assert.is(lost.length, 1, 'the delay is logged once')
  fail(null)
  await advance(10_000)
  assert.equal(
    written.flat().map(({ action }) => action),
    ['backup', 'login', 'transfer'],
  )
  assert.ok(requestIds.length > 3)
  assert.is(new Set(requestIds).size, written.length)
})

test('an event that the Raft log rejects is logged locally, and does not block others', async () => {
  const { notes, written, lost, pass: advance, fail } = setUp()
  fail(new Failure('E_TOO_LARGE', 'too large'))
  notes.note(auditEvent({ trail: 'done', action: 'backup' }))
  await advance(1_000)
  assert.is(lost.length, 1)
  fail(null)
  notes.note(auditEvent({ trail: 'done', action: 'transfer' }))
  await advance(1_000)
  assert.equal(
    written.flat().map(({ action }) => action),
    ['transfer'],
  )
})

test.run()
