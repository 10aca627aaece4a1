import { gunzipSync } from 'node:zlib'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { compressed } from '../../../../node/api/http/compression.ts'
import type { Reply } from '../../../../node/api/requests/reply.ts'

const LONG = 'tutti '.repeat(50_000)
const GZIP = { headers: { 'accept-encoding': 'gzip, br' } }

const replyOf = (body: Reply['body']): Reply => ({
  status: 200,
  headers: { 'content-type': 'text/plain' },
  body,
})

const bytesOf = async ({ body }: Reply): Promise<Buffer> => {
  if (typeof body === 'string' || body instanceof Uint8Array) return Buffer.from(body)
  const chunks: Uint8Array[] = []
  for await (const chunk of body) chunks.push(Buffer.from(chunk))
  return Buffer.concat(chunks)
}

async function* inChunks(text: string): AsyncGenerator<string> {
  for (let at = 0; at < text.length; at += 1_000) yield text.slice(at, at + 1_000)
}

test('a large response is compressed, buffered or streamed', async () => {
  for (const body of [LONG, inChunks(LONG)]) {
    const reply = await compressed(GZIP, replyOf(body))
    assert.equal(reply.headers, { 'content-type': 'text/plain', 'content-encoding': 'gzip' })
    const bytes = await bytesOf(reply)
    assert.ok(bytes.length < LONG.length / 50, `${bytes.length} bytes`)
    assert.ok(gunzipSync(bytes).toString() === LONG, 'the text is the same')
  }
})

test('small responses, and responses to clients without gzip, are not compressed', async () => {
  const [short, long] = [replyOf('ok'), replyOf(LONG)]
  assert.is(await compressed(GZIP, short), short)
  assert.is(await compressed({ headers: {} }, long), long)
})

test.run()
