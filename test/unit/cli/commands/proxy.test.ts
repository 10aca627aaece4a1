import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { tutti } from '../../../harness/fake-terminal.ts'

test('a non-loopback address requires --allow-remote', async () => {
  for (const listen of ['0.0.0.0:5050', '[::]:5050', '192.0.2.1:5050']) {
    const { code, err } = await tutti('/none.sock', ['proxy', '--listen', listen])
    assert.is(code, 2, err)
    assert.match(err, '--allow-remote')
  }
})

test('an address without a port is rejected', async () => {
  const { code, err } = await tutti('/none.sock', ['proxy', '--listen', 'localhost'])
  assert.is(code, 2, err)
  assert.match(err, 'HOST:PORT')
})

test.run()
