import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { folderOf, removeFolder } from '../../../../node/runtime/host/container-folders.ts'
import { writeRecord } from '../../../../node/runtime/process/record.ts'

test('the folder of a pod is removed with its last container', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-record-'))
  const key = { cluster: 'c', node: 'n', pod: 'p1', podName: 'web.1', container: 'main' }
  const side = { ...key, container: 'side' }
  try {
    for (const each of [key, side])
      await writeRecord(folderOf(directory, each), {
        key: each,
        address: '127.0.0.1',
        ports: {},
        startedAtMs: 0,
        bootId: '',
      })
    await removeFolder(folderOf(directory, key))
    assert.equal(readdirSync(join(directory, 'pods', 'p1')), ['side'])
    await removeFolder(folderOf(directory, side))
    assert.equal(readdirSync(join(directory, 'pods')), [])
  } finally {
    rmSync(directory, { recursive: true, force: true })
  }
})

test.run()
