/** The single-file executable, with a small script in place of Node.js. */
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { run } from '../../../harness/run-command.ts'

const MAKER = new URL('../../../../cli/packaging/single-file.mjs', import.meta.url).href

test('leftovers of a start that was killed while unpacking do not break the next start', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'tutti-single-'))
  try {
    const program = join(folder, 'program')
    mkdirSync(join(program, 'bin'), { recursive: true })
    writeFileSync(join(program, 'bin', 'node'), '#!/bin/sh\necho started\n')
    chmodSync(join(program, 'bin', 'node'), 0o755)
    const { makeSingleFile } = await import(MAKER)
    const file = makeSingleFile({ program, version: '1.0.0', folder, work: folder, isFast: true })
    // In a container, the next start may have the same process id.
    const cache = join(folder, 'cache')
    const script = 'mkdir -p "$TUTTI_CACHE/unfinished.$$/bin" && exec "$0"'
    const { code, stdout, stderr } = await run('sh', ['-c', script, file], {
      timeoutMs: 10_000,
      env: { ...process.env, TUTTI_CACHE: cache },
    })
    assert.is(code, 0, stderr)
    assert.is(stdout, 'started\n')
    assert.is(readdirSync(cache).length, 1)
  } finally {
    rmSync(folder, { recursive: true })
  }
})

test.run()
