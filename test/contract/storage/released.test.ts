/**
 * Today's program opens what the first released version left: the data directory of a node that was killed, and a
 * backup. fixtures/released was made once, by that version, with work of every kind; meaning.json is the state that it
 * computed itself. Entries of its log must lead to that very state for ever, since old and new nodes apply them side by side.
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

test('its log leads to the state that it computed', async ({ directory }) => {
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

test('its backup restores whole', async () => {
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
