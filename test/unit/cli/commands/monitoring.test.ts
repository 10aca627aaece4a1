import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { tutti } from '../../../harness/fake-terminal.ts'

test('an unwritable directory is rejected before a token is created', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'tutti-monitoring-'))
  try {
    writeFileSync(join(directory, 'file'), '')
    const { code, err } = await tutti(join(directory, 'none.sock'), ['monitoring', join(directory, 'file')])
    assert.is(code, 2, err)
    assert.match(err, /cannot be written/)
  } finally {
    rmSync(directory, { recursive: true })
  }
})

test.run()
