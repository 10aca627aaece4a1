/** A member's record (`node.json`) and the other files in its data directory, on a real disk. */
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { openSqliteLog } from '../../node/consensus/disk/sqlite-log.ts'
import { openSnapshots } from '../../node/consensus/snapshots.ts'
import {
  createDataDirectory,
  forgetMembership,
  keepRecord,
  readRecord,
  writeRecord,
} from '../../node/data-directory/node-record.ts'
import { silentLog } from '../../node/diagnostics/log.ts'
import { openAddressBook } from '../../node/membership/address-book.ts'
import { loadIdentity } from '../../node/transport/identity.ts'

const RECORD = {
  name: 'ash',
  clusterId: 'c1',
  clusterName: 'trio',
  founded: null,
  runtime: 'process',
  hasLog: true,
} as const

test('record updates are written in order, and an unchanged record is not written', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-record-'))
  const fileId = (): number => statSync(join(directory, 'node.json')).ino
  try {
    await writeRecord(directory, RECORD)
    const update = keepRecord(directory, RECORD)
    const before = fileId()
    await update({ hasLog: true })
    await update({ founded: null, admission: null })
    assert.is(fileId(), before)
    await Promise.all([update({ name: 'birch' }), update({ name: 'cedar' })])
    assert.equal(readRecord(directory), { ...RECORD, name: 'cedar' })
    rmSync(directory, { recursive: true })
    await update({ name: 'doug' }).then(
      () => assert.unreachable('there is no directory to write to'),
      thrown => assert.is(thrown.code, 'E_DISK_FAILED'),
    )
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
})

test('a node that left leaves an empty data directory', async () => {
  const parent = mkdtempSync(join(tmpdir(), 'tutti-record-'))
  const directory = join(parent, 'node')
  try {
    createDataDirectory(directory)
    await loadIdentity(directory)
    await writeRecord(directory, RECORD)
    const book = await openAddressBook({ directory, log: silentLog })
    book.replace(new Map([['peer', ['10.0.0.1:7701']]]))
    await book.flushed()
    const store = openSqliteLog({ directory, log: silentLog })
    await store.load()
    const hardState = { term: 1, vote: null, commit: 0 }
    await store.write({ hardState, truncateFrom: null, entries: [], snapshot: null, compact: null })
    await store.close()
    await openSnapshots({ directory: join(directory, 'snapshots'), log: silentLog }).load()
    assert.equal(readRecord(directory), RECORD)
    assert.ok(readdirSync(directory).length >= 5)
    forgetMembership(directory)
    assert.equal(readdirSync(directory), [])
    assert.is(readRecord(directory), null)
  } finally {
    rmSync(parent, { recursive: true, force: true })
  }
})

test.run()
