import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { encode } from '../../../node/encoding/codec.ts'
import { type BackupHeader, decodeBackup, encodeBackup } from '../../../node/recovery/backup-file.ts'
import { digestOf, snapshotOf } from '../../../scheduler/index.ts'
import { apiWorld, spec } from '../../harness/api/world.ts'

const backup = () => {
  const world = apiWorld(['ash', 'birch'])
  world.apply(spec('web', { count: 2 }))
  world.settle()
  const { state } = world.log
  const bytes = encode(snapshotOf(state))
  const header: BackupHeader = {
    clusterId: 'c1',
    clusterName: 'quartet',
    index: state.index,
    term: state.term,
    epoch: 0,
    takenAtMs: 1,
    takenBy: 'ash',
    version: '0.1.0',
    digest: digestOf(state),
    bytes: bytes.byteLength,
  }
  return { header, state: bytes, digest: digestOf(state) }
}

const refusalOf = (file: Buffer): Failure => {
  try {
    decodeBackup('/b', file)
  } catch (thrown) {
    assert.instance(thrown, Failure)
    return thrown as Failure
  }
  throw new Error('the file was accepted as a backup')
}

test('a backup is read back as the same state', () => {
  const { header, state, digest } = backup()
  const read = decodeBackup('/b', Buffer.from(encodeBackup({ header, state })))
  assert.equal(read.header, header)
  assert.is(digestOf(read.restored), digest)
})

test('every changed bit is detected', () => {
  const file = Buffer.from(encodeBackup(backup()))
  for (let at = 0; at < file.length; at++) {
    const corrupted = Buffer.from(file)
    corrupted[at] = (corrupted[at] as number) ^ (1 << (at % 8))
    assert.match(refusalOf(corrupted).code, /^E_(DISK_DAMAGED|INVALID)$/)
  }
})

test('every truncated file is detected', () => {
  const file = Buffer.from(encodeBackup(backup()))
  for (let length = 0; length < file.length; length += 7) refusalOf(file.subarray(0, length))
  assert.match(refusalOf(Buffer.concat([file, Buffer.from([0])])).message, /it is truncated/)
})

test('an unknown format is rejected, and the error names both versions', () => {
  const file = Buffer.from(encodeBackup(backup()))
  file[8] = 9
  const { message, why } = refusalOf(file)
  assert.match(message, /a backup in format 9/)
  assert.match(why ?? '', /reads format 1/)
})

test('a header with another digest is detected', () => {
  const { header, state } = backup()
  const file = encodeBackup({ header: { ...header, digest: '0'.repeat(16) }, state })
  assert.match(refusalOf(Buffer.from(file)).message, /its state has the digest/)
})

test.run()
