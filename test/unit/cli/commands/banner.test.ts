import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { writeBanner } from '../../../../cli/output/banner.ts'
import { FakeTerminal } from '../../../harness/fake-terminal.ts'

test('in a file no log line comes between the sentences, and a person does not wait for the first', async () => {
  for (const [isTTY, expected] of [
    [false, '{}\njoined\nadvice\n'],
    [true, 'joined\n{}\nadvice\n'],
  ] as const) {
    const terminal = new FakeTerminal({ isTTY })
    await writeBanner(terminal, ['joined'], async () => {
      await terminal.write('{}\n')
      return ['advice']
    })
    assert.is(terminal.out, expected)
  }
})

test.run()
