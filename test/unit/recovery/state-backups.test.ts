/** The leader's backups of the cluster's state, in virtual time and with a fake restic. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import {
  KEY_KIND,
  putRecord,
  REPOSITORY_KIND,
  RESTORE_KIND,
  STATE_BACKUP_KIND,
  TARGET_KIND,
} from '../../../node/backups/records.ts'
import { listStateBackups } from '../../../node/backups/state-health.ts'
import type { Repository, Targets } from '../../../node/backups/targets/repository.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { listLossTasks } from '../../../node/recovery/targets/lost-backups.ts'
import type { RecoveryParts } from '../../../node/recovery/targets/parts.ts'
import { listRepositoryTasks } from '../../../node/recovery/targets/repository-tasks.ts'
import { startDisasterRecovery } from '../../../node/recovery/targets/start.ts'
import { listStateTasks } from '../../../node/recovery/targets/state-backups.ts'
import { eventsOf, VOLUME_KIND } from '../../../scheduler/index.ts'
import { fakeLog } from '../../harness/fake-consensus.ts'
import { nodeFacts, SECRET } from '../scheduler/fixtures.ts'

const MINUTE_MS = 60_000
const dataDirectory = mkdtempSync(join(tmpdir(), 'tutti-state-'))
test.after(() => rmSync(dataDirectory, { recursive: true }))

const createWorld = () => {
  const log = fakeLog()
  const node = nodeFacts('ash')
  const cluster = { id: 'c1', name: 'demo', publicKey: 'p', privateKey: 'k', createdAtMs: 0 }
  log.commit({ type: 'cluster/Init', atMs: 0, cluster, node })
  const world = { nowMs: 0, failure: null as Failure | null, runs: [] as string[], events: [] as string[] }
  const run: Repository['run'] = async (args, options) => {
    if (world.failure !== null) throw world.failure
    world.runs.push(args.slice(0, args[0] === 'backup' ? 1 : 3).join(' '))
    options?.onMessage?.({ snapshot_id: 'abcdef0123' })
    return Buffer.alloc(0)
  }
  const repository = { location: { target: 'default' }, host: 'tutti-7', run, close: async () => undefined }
  const consensus = log.consensus(node.id)
  consensus.subscribe(({ state }) => {
    for (const entry of consensus.changes().from(state.index, 1))
      world.events.push(...eventsOf(entry, state).map(({ subject, verb }) => `${subject} ${verb}`))
  })
  const parts = {
    ...{
      self: node.id,
      node,
      dataDirectory,
      consensus,
      log: silentLog,
      stopped: new AbortController().signal,
    },
    clock: { ...systemClock(), wallMs: () => world.nowMs },
    targets: async () => ({ openForWriting: async () => repository }) as unknown as Targets,
  } as unknown as RecoveryParts
  const put = (write: ReturnType<typeof putRecord>) => log.commit({ ...write, atMs: world.nowMs })
  /** Runs the backups that are due at this minute, and returns restic's commands. */
  const runAt = async (minute: number): Promise<readonly string[]> => {
    world.nowMs = minute * MINUTE_MS
    for (const task of listStateTasks(parts)) await task.run().catch(() => undefined)
    return world.runs.splice(0)
  }
  const setTarget = () => put(putRecord(TARGET_KIND, 'default', { url: 's3:host/bucket', sealed: {} }))
  return { log, world, parts, put, runAt, setTarget }
}

test('a cluster without backups has no timer and no task', () => {
  const { parts } = createWorld()
  const after = () => assert.unreachable('no timer is set') as never
  startDisasterRecovery({ ...parts, clock: { ...parts.clock, after } })()
  assert.equal([listStateTasks(parts), listRepositoryTasks(parts)], [[], []])
})

test("the state is backed up at once, hourly, and soon after a change; only this cluster's backups are pruned", async () => {
  const { log, runAt, setTarget } = createWorld()
  setTarget()
  assert.equal([await runAt(0), await runAt(59)], [['backup'], []])
  assert.equal(await runAt(60), ['backup', 'forget --host tutti-7'])
  log.commit({ type: 'object/Put', spec: { type: 'config', name: 'app', data: {} }, checkIndex: 0, atMs: 0 })
  assert.equal([await runAt(64), await runAt(65), await runAt(75)], [[], ['backup'], []])
  assert.equal(await runAt(24 * 60), ['backup', 'forget --host tutti-7', 'prune'])
})

test('a failure is one event and stays in the state, is overdue after two hours, and ends with a success', async () => {
  const { log, world, runAt, setTarget } = createWorld()
  const health = () =>
    listStateBackups(log.state, world.nowMs).map(each => [each.failure?.code, each.isOverdue])
  setTarget()
  await runAt(0)
  world.events.length = 0
  world.failure = new Failure('E_BACKUP_FULL', 'it is full')
  for (const minute of [60, 61, 70]) await runAt(minute)
  assert.equal([health(), world.events], [[['E_BACKUP_FULL', false]], ['cluster backup-failed']])
  await runAt(121)
  assert.equal(health(), [['E_BACKUP_FULL', true]])
  world.failure = null
  await runAt(122)
  assert.equal([health(), world.events.at(-1)], [[[undefined, false]], 'cluster backed-up'])
})

test("a replaced recovery key opens the state's repository until that has a backup for the new key", async () => {
  const { log, parts, put, runAt, setTarget } = createWorld()
  setTarget()
  await runAt(0)
  for (const [name, path] of Object.entries({ state: 'cluster', data: 'volumes/default/data' }))
    put(
      putRecord(REPOSITORY_KIND, name, {
        target: 'default',
        url: 's3:host/bucket',
        path,
        keyId: 'k',
        recoveryId: 'old',
      }),
    )
  const recoveryKey = { id: 'new', text: '' }
  log.commit({
    type: 'cluster/ShareKeys',
    atMs: 0,
    key: '0'.repeat(16),
    before: null,
    sealed: {},
    recoveryKey,
  })
  put(putRecord(KEY_KIND, 'recovery', { id: 'new', sealed: {} }))
  const keys = () =>
    listRepositoryTasks(parts)
      .map(({ key }) => key)
      .sort()
  assert.equal(keys(), ['keys data new'])
  assert.equal(await runAt(1), ['backup'])
  assert.equal(keys(), ['keys data new', 'keys state new'])
})

test("when the holder of backups leaves, a volume's backup has failed once, and the state's is due", async () => {
  const { log, world, parts, put, runAt } = createWorld()
  const holder = nodeFacts('birch')
  const token = { id: 't', kind: 'join', secretHash: SECRET, role: 'viewer', labels: {}, uses: 1 } as const
  log.commit({ type: 'token/Create', atMs: 0, token: { ...token, expiresAtMs: 1e15 } })
  log.commit({ type: 'node/Join', atMs: 0, node: holder, tokenId: 't', secretHash: SECRET })
  const volume = { name: 'data', node: parts.self }
  log.commit({ type: 'object/Put', spec: { type: 'volume', ...volume }, checkIndex: null, atMs: 0 })
  const { createdIndex } = VOLUME_KIND.get(log.state, 'data')!
  const last = { id: '22222222', atMs: 0, bytes: 1, addedBytes: 1 }
  const repository = { target: 'nodes', node: holder.id }
  log.commit({ type: 'volume/BackedUp', ...volume, createdIndex, last, repository, atMs: 0 })
  await runAt(0)
  const record = STATE_BACKUP_KIND.read(log.state, 'nodes')!
  put(putRecord(STATE_BACKUP_KIND, 'nodes', { ...record, last: { ...record.last!, node: holder.id } }))
  assert.equal([listLossTasks(parts), await runAt(1)], [[], []])
  log.commit({ type: 'node/Leave', id: holder.id, atMs: 0 })
  for (const task of listLossTasks(parts)) await task.run()
  assert.match(world.events.at(-1)!, 'backup-failed')
  assert.match(VOLUME_KIND.get(log.state, 'data')!.status!.backup!.failure!.message, 'birch has left')
  assert.equal([listLossTasks(parts), await runAt(2)], [[], ['backup']])
})

test('a cluster that was restored for a drill writes no backups', async () => {
  const { put, runAt, setTarget } = createWorld()
  setTarget()
  put(
    putRecord(RESTORE_KIND, 'cluster', {
      atMs: 0,
      target: 'default',
      nodes: {},
      errors: [],
      isReadOnly: true,
    }),
  )
  assert.equal(await runAt(0), [])
})

test.run()
