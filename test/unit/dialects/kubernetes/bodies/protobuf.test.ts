import { readFileSync } from 'node:fs'
import { brotliDecompressSync } from 'node:zlib'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseProtobuf } from '../../../../../node/dialects/kubernetes/bodies/protobuf/protobuf.ts'

const file = (name: string): Buffer => readFileSync(new URL(name, import.meta.url))

test('the body of kubectl create namespace decodes without empty fields', async () => {
  const sent = 'azhzAAoPCgJ2MRIJTmFtZXNwYWNlEhwKFAoEc2hvcBIAGgAiACoAMgA4AEIAEgAaAgoAGgAiAA=='
  assert.equal(await parseProtobuf(Buffer.from(sent, 'base64')), {
    apiVersion: 'v1',
    kind: 'Namespace',
    metadata: { name: 'shop' },
  })
})

test('every field of a pod decodes with the right name and type', async () => {
  const expected = JSON.parse(brotliDecompressSync(file('pod.json.br')).toString())
  assert.equal(await parseProtobuf(file('pod.pb')), expected)
})

test('malformed protobuf is rejected', async () => {
  const whole = file('pod.pb')
  for (const bytes of [Buffer.from('{}'), Buffer.alloc(0), whole.subarray(0, 5_000), whole.subarray(0, 9)]) {
    const outcome = await parseProtobuf(bytes).then(
      () => 'parsed',
      thrown => (thrown instanceof Error ? 'refused' : 'odd'),
    )
    assert.is(outcome, 'refused', `${bytes.length} bytes`)
  }
})

test.run()
