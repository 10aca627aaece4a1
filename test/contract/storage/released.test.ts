/**
 * This version opens files of the first release: the data directory of a killed node, and a backup. That release
 * recorded fixtures/released once, with workloads of every kind, and meaning.json is the state that it computed.
 * Replaying its log must always produce exactly that state, because old and new nodes apply the same entries side by
 * side.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { systemClock } from '../../../node/async/clock.ts'
import { openSqliteLog } from '../../../node/consensus/disk/sqlite-log.ts'
import { createStore } from '../../../node/consensus/store.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { verifyBackup } from '../../../node/recovery/verify-backup.ts'
import { snapshotOf } from '../../../scheduler/index.ts'

const RELEASED = fileURLToPath(new URL('./fixtures/released/', import.meta.url))
const meaning = JSON.parse(readFileSync(join(RELEASED, 'meaning.json'), 'utf8'))

const test = suite<{ directory: string }>('released')
test.before(context => {
  context.directory = mkdtempSync(join(tmpdir(), 'tutti-released-'))
  cpSync(join(RELEASED, 'data'), context.directory, { recursive: true })
})
test.after(({ directory }) => rmSync(directory, { recursive: true }))

test('replaying the log of the first release produces the state that it computed', async ({ directory }) => {
  const log = openSqliteLog({ directory, log: silentLog })
  const loaded = await log.load()
  await log.close()
  const store = createStore(silentLog)
  store.applyAll(loaded?.entries ?? [])
  const state = snapshotOf(store.state())
  for (const table of ['nodes', 'tokens', 'workloads', 'pods'] as const)
    assert.equal(state[table], meaning[table], table)
  assert.equal({ ...state.cluster, privateKey: undefined }, { ...meaning.cluster, privateKey: undefined })
  assert.is(store.digest(), meaning.digest)
})

test('a backup of the first release restores completely', async () => {
  const file = readFileSync(join(RELEASED, 'backup.tutti'))
  const found = await verifyBackup('backup.tutti', file, {
    clock: systemClock(),
    random: Math.random,
    log: silentLog,
  })
  assert.equal(found.nodes, ['ash', 'birch'])
  assert.equal(
    found.workloads,
    meaning.workloads.map((row: { spec: { name: string } }) => row.spec.name),
  )
  assert.is(found.podCount, meaning.pods.length)
  assert.is(found.tokenCount, meaning.tokens.length)
})

test.run()
