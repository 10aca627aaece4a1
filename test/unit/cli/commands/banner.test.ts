import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { writeBanner } from '../../../../cli/output/banner.ts'
import { FakeTerminal } from '../../../harness/fake-terminal.ts'

test('the banner is written in one piece to a file, and its first lines at once to a TTY', async () => {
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
