/** When scheduled backups are due, and which backup a restore chooses. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { findBackup, findLatestOfLost } from '../../../../node/backups/volumes/choose.ts'
import { findDueGroups, nextAttemptMs } from '../../../../node/backups/volumes/schedule.ts'
import type { Backup } from '../../../../node/backups/volumes/volume-backups.ts'
import { type State, VOLUME_KIND } from '../../../../scheduler/index.ts'
import { id } from '../../scheduler/fixtures.ts'
import { DAILY, startWorld } from './fake-jobs.ts'

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS
const NEVER = { sinceMs: 0, lastMs: 0, failedAtMs: 0 }
const LATER_MS = Date.UTC(2100, 0, 1, 12)

test('a backup is due at the first time after the last one, in the time zone of its schedule', () => {
  assert.is(nextAttemptMs(DAILY, NEVER), 3 * HOUR_MS)
  assert.is(nextAttemptMs(DAILY, { ...NEVER, lastMs: 3 * HOUR_MS + 1 }), 27 * HOUR_MS)
  assert.is(nextAttemptMs({ ...DAILY, timeZone: 'Europe/Berlin' }, NEVER), 2 * HOUR_MS)
})

test('retries back off from a minute to an hour, and never delay the next scheduled time', () => {
  const delays: number[] = []
  for (let failedAtMs = 3 * HOUR_MS; delays.length < 9; failedAtMs += delays.at(-1)! * MINUTE_MS)
    delays.push((nextAttemptMs(DAILY, { ...NEVER, failedAtMs })! - failedAtMs) / MINUTE_MS)
  assert.equal(delays, [1, 1, 2, 4, 8, 16, 32, 60, 60])
  assert.is(nextAttemptMs(DAILY, { ...NEVER, failedAtMs: 27 * HOUR_MS - MINUTE_MS }), 27 * HOUR_MS)
})

test('after downtime, the owner makes one backup of the group for all missed times', () => {
  const { state } = startWorld()
  const self = VOLUME_KIND.get(state, 'data')!.spec.node!
  const due = { self, nowMs: LATER_MS, attempts: new Map() }
  assert.equal(findDueGroups(state, due).groups, [['data', 'wal']])
  assert.equal(findDueGroups(state, { ...due, self: id('other') }).groups, [])
  for (const name of ['data', 'wal']) due.attempts.set(name, { atMs: LATER_MS, isFailed: false })
  assert.equal(findDueGroups(state, due), { groups: [], nextMs: LATER_MS + 15 * HOUR_MS })
})

test('a backup that a wrong clock has dated in the future does not suspend the schedule', () => {
  const world = startWorld()
  const { createdIndex, spec } = VOLUME_KIND.get(world.state, 'data')!
  const atMs = LATER_MS + 1_000 * HOUR_MS
  const last = { id: '11111111', atMs, bytes: 1, addedBytes: 1 }
  world.ok({ type: 'volume/BackedUp', name: 'data', createdIndex, node: spec.node!, last })
  const attempts = new Map([['wal', { atMs, isFailed: true }]])
  assert.equal(findDueGroups(world.state, { self: spec.node!, nowMs: LATER_MS, attempts }).groups, [
    ['data', 'wal'],
  ])
})

test('a backup whose holder has left is replaced before the next scheduled time', () => {
  const world = startWorld()
  const { createdIndex, spec } = VOLUME_KIND.get(world.state, 'data')!
  const self = spec.node!
  const holder = [...world.state.nodes.keys()].find(each => each !== self)!
  const last = { id: '22222222', atMs: LATER_MS, bytes: 1, addedBytes: 1 }
  const repository = { target: 'nodes', node: holder }
  world.ok({ type: 'volume/BackedUp', name: 'data', createdIndex, node: self, last, repository })
  const isDue = (isFailed: boolean): boolean => {
    const attempts = new Map([['data', { atMs: LATER_MS, isFailed }]])
    const { groups } = findDueGroups(world.state, { self, nowMs: LATER_MS + MINUTE_MS, attempts })
    return groups.flat().includes('data')
  }
  assert.is(isDue(false), false)
  world.ok({ type: 'node/Leave', id: holder })
  assert.equal([isDue(false), isDue(true)], [true, false])
})

const backupOf = (volume: string, atMs: number): Backup => ({
  volume,
  snapshot: String(atMs).repeat(64),
  atMs,
  bytes: 1,
  isScheduled: true,
  group: [volume === 'data' ? 'wal' : 'data'],
  location: { target: 'default' },
})

const listing = (backups: readonly Backup[], failures: readonly Error[] = []) => ({
  list: async ({ name }: { readonly name: string }) => ({
    backups: backups.filter(({ volume }) => volume === name),
    failures,
  }),
})

const QUERY = { name: 'data', target: null, signal: new AbortController().signal }

const outcomeOf = (chosen: Promise<Backup | readonly Backup[]>): Promise<string> =>
  chosen.then(
    found =>
      [found]
        .flat()
        .map(({ volume, atMs }) => `${volume}@${atMs}`)
        .join(' '),
    thrown => thrown.code ?? thrown.message,
  )

test('a restore falls back to an older backup only if the user names it', async () => {
  const world = startWorld()
  const choose = (service: ReturnType<typeof listing>, backup: string | null = null): Promise<string> =>
    outcomeOf(findBackup(service, world.state, { ...QUERY, id: backup }))
  const older = [backupOf('data', 1)]
  assert.is(await choose(listing(older)), 'data@1')
  assert.is(await choose(listing([])), 'E_NOT_FOUND')
  assert.is(await choose(listing([], [new Error('unreachable')])), 'unreachable')
  assert.is(await choose(listing(older, [new Error('unreachable')])), 'E_CONFLICT')
  const { createdIndex, spec } = VOLUME_KIND.get(world.state, 'data')!
  const last = { id: '22222222', atMs: 2, bytes: 1, addedBytes: 1 }
  world.ok({ type: 'volume/BackedUp', name: 'data', createdIndex, node: spec.node!, last })
  assert.is(await choose(listing(older)), 'E_CONFLICT')
  assert.is(await choose(listing(older), '11111111'), 'data@1')
  assert.is(await choose(listing([backupOf('data', 2)], [new Error('unreachable')])), 'data@2')
})

test('a restored cluster restores only lost volumes, and never mixes the times of a group', async () => {
  const { state } = startWorld()
  const restored: State = { ...state, nodes: new Map() }
  const atMs = LATER_MS
  const choose = (from: State, walAtMs: number): Promise<string> =>
    outcomeOf(findLatestOfLost(listing([backupOf('data', atMs), backupOf('wal', walAtMs)]), from, QUERY))
  assert.is(await choose(state, atMs), '')
  assert.is(await choose(restored, atMs), `data@${atMs} wal@${atMs}`)
  assert.is(await choose(restored, atMs - 1), 'E_CONFLICT')
  assert.is(await choose(restored, atMs + 1), `data@${atMs}`)
})

test('a restored cluster does not fill a volume from the backup of an earlier one with that name', async () => {
  const restored: State = { ...startWorld().state, nodes: new Map() }
  const backups = listing([backupOf('data', 2), backupOf('wal', 2)])
  assert.is(await outcomeOf(findLatestOfLost(backups, restored, QUERY)), 'E_CONFLICT')
})

test.run()
