/** The file stat header that `docker cp` gets before the content. */

import { pack } from 'tar-stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { firstHeader, statHeader } from '../../../../node/dialects/docker/sessions/archive-stat.ts'

const MTIME = new Date('2026-01-31T12:00:00Z')

const archiveOf = async (header: Parameters<ReturnType<typeof pack>['entry']>[0]): Promise<Buffer> => {
  const archive = pack()
  archive.entry({ mtime: MTIME, ...header }, header.type === undefined ? 'text' : '')
  archive.finalize()
  const chunks: Uint8Array[] = []
  for await (const chunk of archive as AsyncIterable<Uint8Array>) chunks.push(chunk)
  return Buffer.concat(chunks)
}

const statOf = async (path: string, archive: Buffer): Promise<unknown> => {
  const header = await firstHeader(archive)
  assert.ok(header !== null, 'the archive has a first header')
  return JSON.parse(Buffer.from(statHeader(path, header), 'base64').toString())
}

test("files, directories and symlinks have Go's mode bits", async () => {
  const common = { mtime: MTIME.toISOString(), linkTarget: '' }
  const file = await archiveOf({ name: 'motd', mode: 0o4640 })
  assert.equal(await statOf('/etc/motd', file), { ...common, name: 'motd', size: 4, mode: 2 ** 23 + 0o640 })
  const folder = await archiveOf({ name: 'etc/', type: 'directory', mode: 0o755 })
  assert.equal(await statOf('/etc/', folder), { ...common, name: 'etc', size: 0, mode: 2 ** 31 + 0o755 })
  const link = await archiveOf({ name: 'sh', type: 'symlink', linkname: 'busybox', mode: 0o777 })
  const linked = { ...common, name: 'sh', size: 0, mode: 2 ** 27 + 0o777, linkTarget: 'busybox' }
  assert.equal(await statOf('/bin/sh', link), linked)
})

test('a truncated tar header is not parsed, even after a long-name entry', async () => {
  const archive = await archiveOf({ name: `${'long/'.repeat(60)}name`, mode: 0o600 })
  assert.is(await firstHeader(archive.subarray(0, 700)), null)
  assert.is((await firstHeader(archive))?.size, 4)
})

test.run()
