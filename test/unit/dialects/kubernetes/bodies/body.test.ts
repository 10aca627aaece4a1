/** Each retry of a Kubernetes request can read its body. */
import { Readable } from 'node:stream'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { bodyReaders } from '../../../../../node/api/http/body.ts'
import { systemClock } from '../../../../../node/async/clock.ts'
import { readBody } from '../../../../../node/dialects/kubernetes/bodies/body.ts'

test('a retry with a copy of the request reads the same body', async () => {
  const bytes = Readable.from([Buffer.from('{}')])
  const request = { headers: {}, ...bodyReaders({ lengthBytes: 2, bytes }, systemClock()) }
  assert.is(String(await readBody({ ...request })), '{}')
  assert.is(String(await readBody({ ...request })), '{}')
})

test.run()
