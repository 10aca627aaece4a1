/** Streaming of audit trails: the stored records, then new ones, and a restart if the reader falls behind. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { AuditLine } from '../../../../node/dialects/native/schema/access.ts'
import { auditLines } from '../../../../node/dialects/native/views/audit.ts'
import type { State } from '../../../../scheduler/index.ts'
import { AUDIT_KEPT_MAX } from '../../../../scheduler/state/audit-trail.ts'
import { id, World } from '../../scheduler/fixtures.ts'

const BY = { who: 'local', from: null, node: id('ash') }

const setUp = () => {
  const world = new World().init('ash').apply({})
  const listeners = new Set<() => void>()
  let state: State = world.state
  const gateway = {
    state: () => state,
    subscribe(listener: () => void) {
      listeners.add(listener)
      return () => void listeners.delete(listener)
    },
  }
  const scale = (to = world): void => {
    to.do({ type: 'workload/Scale', name: 'web', count: to.state.index % 9 }, undefined, undefined, BY)
  }
  const notify = (): void => {
    for (const listener of listeners) listener()
  }
  const replace = (next: State): void => {
    state = next
  }
  return { world, gateway, scale, ring: notify, replace }
}

const take = async (lines: AsyncIterator<AuditLine>, count: number): Promise<readonly AuditLine[]> => {
  const taken: AuditLine[] = []
  while (taken.length < count) taken.push((await lines.next()).value as AuditLine)
  return taken
}

const summarize = (lines: readonly AuditLine[]): readonly string[] =>
  lines.map(line =>
    line.type === 'trail'
      ? `${line.trail} from ${line.next}`
      : `${line.trail} ${JSON.parse(line.text).number}`,
  )

const never = new AbortController().signal

test('without follow, both trails are sent, each after a header line with its first record number', async () => {
  const { gateway, scale } = setUp()
  for (let count = 0; count < 3; count++) scale()
  const lines: AuditLine[] = []
  for await (const line of auditLines(gateway, { follow: false, signal: never })) lines.push(line)
  assert.equal(summarize(lines), ['done from 1', 'done 1', 'done 2', 'done 3', 'tried from 1'])
  const [begin, , , last] = lines
  assert.is(begin?.type === 'trail' && begin.head, last?.type === 'record' && last.hash)
})

test('with follow, each new record is sent exactly once', async () => {
  const { gateway, scale, ring: notify } = setUp()
  scale()
  const lines = auditLines(gateway, { follow: true, signal: never })
  assert.equal(summarize(await take(lines, 3)), ['done from 1', 'done 1', 'tried from 1'])
  const next = lines.next()
  scale()
  scale()
  notify()
  assert.equal(summarize([(await next).value as AuditLine, ...(await take(lines, 1))]), ['done 2', 'done 3'])
})

test('the stream restarts if the reader falls behind, or if a recovery replaces the trail', async () => {
  const { gateway, scale, ring: notify, replace } = setUp()
  scale()
  const lines = auditLines(gateway, { follow: true, signal: never })
  await take(lines, 3)
  for (let count = 0; count <= AUDIT_KEPT_MAX.done; count++) scale()
  const next = lines.next()
  notify()
  assert.equal(summarize([(await next).value as AuditLine]), ['done from 3'])
  await take(lines, AUDIT_KEPT_MAX.done)
  const other = new World().init('ash').apply({ count: 5 })
  for (let count = 0; count < 2; count++) scale(other)
  replace(other.state)
  const again = lines.next()
  notify()
  assert.equal(summarize([(await again).value as AuditLine, ...(await take(lines, 2))]), [
    'done from 1',
    'done 1',
    'done 2',
  ])
})

test.run()
