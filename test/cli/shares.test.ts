/** Fair sharing and quotas through the CLI and the real API. */
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ShareView } from '../../node/dialects/native/schema/shares.ts'
import { closeAll, startApiCluster } from '../harness/api/api-cluster.ts'
import { spec } from '../harness/api/world.ts'
import { type CliResult, tutti } from '../harness/fake-terminal.ts'

const test = suite('shares of the cluster')
test.after.each(closeAll)

const open = async (count = 2): Promise<(...argv: string[]) => Promise<CliResult>> => {
  const { world, directory } = await startApiCluster()
  const pod = {
    labels: {},
    containers: spec('web').pod.containers.map(container => ({
      ...container,
      resources: { cpuMillis: 1_000, memoryBytes: 0 },
    })),
  }
  world.apply(spec('prod/web', { count, pod }))
  world.apply(spec('web', { count: 1, pod }))
  world.settle()
  return (...argv) => tutti(join(directory, 'ash.sock'), argv)
}

const listed = async (cli: Awaited<ReturnType<typeof open>>): Promise<readonly ShareView[]> =>
  JSON.parse((await cli('shares', '-o', 'json')).out).items

test('a namespace has its own share until its settings are removed', async () => {
  const cli = await open()
  const [all, ...none] = await listed(cli)
  assert.equal([all?.tenant, all?.used.cpuMillis, all?.fairShare, none], ['default', 3_000, 1, []])

  const set = await cli('shares', 'set', 'prod', '--weight', '3', '--guarantee', 'cpu=1,memory=1GiB')
  assert.is(set.code, 0, set.err)
  const limited = await cli('shares', 'set', 'prod', '--limit', 'cpu=6')
  assert.is(limited.code, 0, limited.err)
  const [rest, prod] = await listed(cli)
  assert.equal([rest?.used.cpuMillis, rest?.weight], [1_000, 1])
  assert.equal(
    [prod?.tenant, prod?.used.cpuMillis, prod?.weight, prod?.guarantee, prod?.limit],
    ['prod', 2_000, 3, { cpuMillis: 1_000, memoryBytes: 2 ** 30 }, { cpuMillis: 6_000 }],
  )
  const table = await cli('shares')
  assert.match(table.out, /NAMESPACE +SHARE +MAY HAVE/)

  assert.is((await cli('shares', 'remove', 'prod')).code, 0)
  assert.equal((await listed(cli)).length, 1)
})

test('explain shows which tenants use the capacity that a pending pod needs', async () => {
  const cli = await open(9)
  assert.is((await cli('shares', 'set', 'prod', '--weight', '3')).code, 0)
  const { out } = await cli('explain', 'prod/web')
  assert.match(out, /The cluster is shared: prod \d+ % \(may have 75 %\), default \d+ % \(may have 25 %\)\./)
  assert.not.match((await cli('explain', 'prod/web.1')).out, /is shared/, 'a scheduled pod gets no such note')
})

test('invalid share settings are rejected with the reason', async () => {
  const cli = await open()
  for (const [words, expected] of [
    [['set', 'prod'], /nothing to change/],
    [['set', 'prod', '--weight', '0'], /above 0/],
    [['set', 'prod', '--limit', 'disk=4'], /cpu and memory/],
    [['set', 'prod', '--limit', 'cpu=much'], /cpu of --limit must be a number of cores/],
    [['set', 'prod', '--guarantee', 'cpu=4000'], /cannot guarantee prod that much CPU/],
    [['set', 'prod', '--guarantee', 'cpu=2', '--limit', 'cpu=1'], /must not exceed the limit/],
    [['set', 'two words', '--weight', '2'], /neither a namespace nor a role/],
    [['remove', 'prod'], /prod has no settings of its own/],
  ] as const) {
    const { code, err } = await cli('shares', ...words)
    assert.is.not(code, 0, words.join(' '))
    assert.match(err, expected)
  }
  const forced = await cli('shares', 'set', 'prod', '--guarantee', 'cpu=4000', '--force')
  assert.is(forced.code, 0, forced.err)
})

test.run()
