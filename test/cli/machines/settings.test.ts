/** Cluster autoscaling settings through the CLI and the real API. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { MachinesView } from '../../../node/dialects/native/schema/machines.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type CliResult, tutti } from '../../harness/fake-terminal.ts'

const test = suite('machines')
test.after.each(closeAll)

const open = async (): Promise<(...argv: string[]) => Promise<CliResult>> => {
  const { directory } = await startApiCluster()
  return (...argv) => tutti(join(directory, 'ash.sock'), argv)
}

test('autoscaling settings change individually, and are shown without the path of the webhook URL', async () => {
  const cli = await open()
  assert.match((await cli('machines')).out, /cluster autoscaling is off/)
  const url = 'https://machines.example.org/secret'
  const set = await cli('machines', 'set', '--min', '3', '--max', '20', '--webhook', url)
  assert.is(set.code, 0, set.err)
  assert.is((await cli('machines', 'set', '--idle', '5m')).code, 0)
  const [view] = JSON.parse((await cli('machines', '-o', 'json')).out).items as readonly MachinesView[]
  const { min, max, hook, idleMs } = view!.settings!
  assert.equal([min, max, hook, idleMs], [3, 20, 'webhook https://machines.example.org', 300_000])
  assert.match((await cli('machines')).out, /limits +3 to 20/)
  assert.match((await cli('machines', 'set', '--idle', '5m')).err, /nothing has changed/)
  assert.is((await cli('machines', 'off')).code, 0)
  assert.match((await cli('machines')).out, /cluster autoscaling is off/)
})

test('invalid autoscaling settings are rejected with a reason and a hint', async () => {
  const cli = await open()
  const refused = async (what: RegExp, ...flags: string[]): Promise<void> => {
    const { code, err } = await cli('machines', 'set', ...flags)
    assert.is(code, 2, err)
    assert.match(err, what)
    assert.match(err, /tutti machines set|such as/)
  }
  await refused(/there is nothing to change/)
  await refused(/no webhook and no command/, '--max', '5')
  await refused(/max is missing/, '--command', '/bin/true')
  await refused(/min is 6, and max only 5/, '--min', '6', '--max', '5', '--command', '/bin/true')
  await refused(/absolute path/, '--max', '5', '--command', 'true')
  for (const url of ['machines.example.org', 'http://[', 'https://machines.example.org:99999', 'http://?a'])
    await refused(/must be a URL/, '--max', '5', '--webhook', url)
  for (const url of ['https://me:secret@machines.example.org', 'https:///me:secret@machines.example.org'])
    await refused(/no password/, '--max', '5', '--webhook', url)
  await refused(/must be a duration/, '--idle', 'soon')
  const both = await cli('machines', 'set', '--max', '5', '--command', '/bin/true', '--webhook', 'http://a')
  assert.match(both.err, /mutually exclusive/)
})

test.run()
