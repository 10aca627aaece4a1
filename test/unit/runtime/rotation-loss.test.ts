import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { lacksBeginning } from '../../../node/runtime/logs/rotation-loss.ts'

/** A hundred records for each 10 MB, one every `everyMs`. */
async function* records(megabytes: number, firstAtMs: number, everyMs: number) {
  const payload = Buffer.alloc(100_000, 'x')
  for (let n = 0; n < megabytes * 10; n++) yield { atMs: firstAtMs + n * everyMs, payload }
}

test('rotation loss is detected when a whole log file could have been written before the first record', async () => {
  assert.is(await lacksBeginning(records(15, 60_000, 600), 0), true, 'a minute for each file')
  assert.is(await lacksBeginning(records(15, 200, 600), 0), false, 'from the first line on')
  assert.is(await lacksBeginning(records(5, 3_600_000, 600), 0), false, 'it printed nothing for an hour')
})

test.run()
