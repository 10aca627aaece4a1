import { gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { withDockerfile } from '../../../../../node/dialects/docker/images/build/context.ts'

const archiveOf = async (files: Readonly<Record<string, string>>): Promise<Buffer> => {
  const archive = pack()
  for (const [name, text] of Object.entries(files)) archive.entry({ name }, text)
  archive.finalize()
  const chunks: Uint8Array[] = []
  for await (const chunk of archive) chunks.push(chunk as Uint8Array)
  return Buffer.concat(chunks)
}

async function* chunksOf(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let start = 0; start < bytes.byteLength; start += 700) yield bytes.subarray(start, start + 700)
}

/**
 * Streams a build context through, and returns the Dockerfiles that were reported before the last chunk was forwarded.
 */
const pass = async (bytes: Uint8Array, dockerfile: string) => {
  const arrived: Uint8Array[] = []
  const seen: (string | null)[] = []
  const passed = withDockerfile(chunksOf(bytes), dockerfile, async text => {
    assert.ok(Buffer.concat(arrived).byteLength < bytes.byteLength, 'the last chunk is held back')
    seen.push(text)
  })
  for await (const chunk of passed) arrived.push(chunk)
  assert.ok(Buffer.concat(arrived).equals(bytes), 'the context arrives unchanged')
  return seen
}

test('the Dockerfile is extracted while the context streams, gzipped or not', async () => {
  const bytes = await archiveOf({ 'a.txt': 'x'.repeat(5_000), './sub/Dockerfile': 'FROM web', z: 'z' })
  assert.equal(await pass(bytes, 'sub/Dockerfile'), ['FROM web'])
  assert.equal(await pass(gzipSync(bytes), './sub/Dockerfile'), ['FROM web'])
  assert.equal(await pass(bytes, 'Dockerfile'), [null])
})

test('a corrupt context is forwarded for the engine to validate', async () => {
  const bytes = await archiveOf({ Dockerfile: 'FROM web', 'a.txt': 'x'.repeat(5_000) })
  assert.equal(await pass(bytes.subarray(0, 3_000), 'Dockerfile'), ['FROM web'])
  assert.equal(await pass(Buffer.from('no archive '.repeat(100)), 'Dockerfile'), [null])
  assert.equal(await pass(gzipSync(bytes).subarray(0, 60), 'Dockerfile'), [null])
})

test('an error in the Dockerfile callback aborts the stream', async () => {
  const bytes = await archiveOf({ Dockerfile: 'FROM web' })
  const passed = withDockerfile(chunksOf(bytes), 'Dockerfile', async () => {
    throw new Error('away')
  })
  const thrown = await Array.fromAsync(passed).catch((error: Error) => error.message)
  assert.is(thrown, 'away')
})

test.run()
