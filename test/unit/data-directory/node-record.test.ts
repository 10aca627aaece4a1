import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type NodeRecord,
  readRecord,
  selectRuntime,
  writeRecord,
} from '../../../node/data-directory/node-record.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'

const record: NodeRecord = {
  name: 'ash',
  clusterId: 'c1',
  clusterName: 'trio',
  founded: null,
  runtime: 'docker',
  hasLog: true,
}

test('a restarted node uses its previous runtime, even if another one is available now', () => {
  assert.is(selectRuntime({ runtime: 'auto', dockerSocket: null }, record), 'docker')
  assert.is(
    selectRuntime({ runtime: 'auto', dockerSocket: null }, { ...record, runtime: 'process', hasLog: true }),
    'process',
  )
})

test('a new node detects its runtime, and an explicit runtime takes precedence', () => {
  assert.is(selectRuntime({ runtime: 'auto', dockerSocket: null }, null), 'auto')
  assert.is(selectRuntime({ runtime: 'process', dockerSocket: null }, record), 'process')
})

test('a node that used the process runtime switches to Docker when a Docker socket is given', () => {
  const choice = { runtime: 'auto', dockerSocket: '/run/docker.sock' } as const
  assert.is(selectRuntime(choice, { ...record, runtime: 'process' }), 'docker')
})

test('a bit flip in node.json is detected or harmless', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-record-'))
  await writeRecord(directory, record)
  const path = join(directory, 'node.json')
  const bytes = readFileSync(path)
  for (let bit = 0; bit < bytes.length * 8; bit += 3) {
    const changed = Buffer.from(bytes)
    changed[bit >> 3] = changed[bit >> 3]! ^ (1 << (bit & 7))
    writeFileSync(path, changed)
    try {
      assert.equal(readRecord(directory), record, `bit ${bit}`)
    } catch (thrown) {
      assert.ok(thrown instanceof Failure && thrown.code === 'E_DISK_DAMAGED', `bit ${bit}: ${thrown}`)
      assert.match(thrown.message, /node\.json is damaged/)
    }
  }
  rmSync(directory, { recursive: true })
})

test.run()
