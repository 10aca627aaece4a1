import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { withDockerfile } from '../../../../../node/dialects/docker/images/build/context.ts'

const archiveOf = async (files: Readonly<Record<string, string>>): Promise<Buffer> => {
  const archive = pack()
  for (const [name, text] of Object.entries(files)) archive.entry({ name }, text)
  archive.finalize()
  const pieces: Uint8Array[] = []
  for await (const piece of archive) pieces.push(piece as Uint8Array)
  return Buffer.concat(pieces)
}

async function* piecesOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let start = 0; start < bytes.byteLength; start += 700) yield bytes.subarray(start, start + 700)
}

/** What arrives, and the Dockerfile that was seen before the last piece went on. */
const pass = async (bytes: Uint8Array, dockerfile: string) => {
  const arrived: Uint8Array[] = []
  const seen: (string | null)[] = []
  const passed = withDockerfile(piecesOf(bytes), dockerfile, async text => {
    assert.ok(Buffer.concat(arrived).byteLength < bytes.byteLength, 'the end waits')
    seen.push(text)
  })
  for await (const piece of passed) arrived.push(piece)
  assert.ok(Buffer.concat(arrived).equals(bytes), 'the context arrives as it was sent')
  return seen
}

test('the Dockerfile is read while the context passes, packed or not', async () => {
  const bytes = await archiveOf({ 'a.txt': 'x'.repeat(5_000), './sub/Dockerfile': 'FROM web', z: 'z' })
  assert.equal(await pass(bytes, 'sub/Dockerfile'), ['FROM web'])
  assert.equal(await pass(gzipSync(bytes), './sub/Dockerfile'), ['FROM web'])
  assert.equal(await pass(bytes, 'Dockerfile'), [null])
})

test('a damaged context goes on to the engine, which judges it', async () => {
  const bytes = await archiveOf({ Dockerfile: 'FROM web', 'a.txt': 'x'.repeat(5_000) })
  assert.equal(await pass(bytes.subarray(0, 3_000), 'Dockerfile'), ['FROM web'])
  assert.equal(await pass(Buffer.from('no archive '.repeat(100)), 'Dockerfile'), [null])
  assert.equal(await pass(gzipSync(bytes).subarray(0, 60), 'Dockerfile'), [null])
})

test('what cannot be prepared ends the context', async () => {
  const bytes = await archiveOf({ Dockerfile: 'FROM web' })
  const passed = withDockerfile(piecesOf(bytes), 'Dockerfile', async () => {
    throw new Error('away')
  })
  const thrown = await Array.fromAsync(passed).catch((error: Error) => error.message)
  assert.is(thrown, 'away')
})

test.run()
