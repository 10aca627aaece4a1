/** Host paths that are mounted, and created if they are missing. */
import { mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ensurePath } from '../../../../node/runtime/host/mount-sources.ts'

test('a missing host path is created with the requested type, and an existing one is unchanged', async () => {
  const directory = await mkdtemp(join(tmpdir(), 'tutti-paths-'))
  try {
    await ensurePath(join(directory, 'a/b'), 'directory')
    assert.ok((await stat(join(directory, 'a/b'))).isDirectory())
    await ensurePath(join(directory, 'c/d.conf'), 'file')
    assert.is(await readFile(join(directory, 'c/d.conf'), 'utf8'), '')
    await writeFile(join(directory, 'nginx.conf'), 'kept')
    await ensurePath(join(directory, 'nginx.conf'), 'directory')
    await ensurePath(join(directory, 'a'), 'file')
    assert.is(await readFile(join(directory, 'nginx.conf'), 'utf8'), 'kept', 'as docker run -v /FILE:PATH')
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
})

test.run()
