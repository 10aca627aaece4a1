/** Shares of the cluster through the command line and the real API. */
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

const listed = async (ask: Awaited<ReturnType<typeof open>>): Promise<readonly ShareView[]> =>
  JSON.parse((await ask('shares', '-o', 'json')).out).items

test('a namespace with settings has a share of its own, until they are removed', async () => {
  const ask = await open()
  const [all, ...none] = await listed(ask)
  assert.equal([all?.tenant, all?.used.cpuMillis, all?.fairShare, none], ['default', 3_000, 1, []])

  const set = await ask('shares', 'set', 'prod', '--weight', '3', '--guarantee', 'cpu=1,memory=1GiB')
  assert.is(set.code, 0, set.err)
  const limited = await ask('shares', 'set', 'prod', '--limit', 'cpu=6')
  assert.is(limited.code, 0, limited.err)
  const [rest, prod] = await listed(ask)
  assert.equal([rest?.used.cpuMillis, rest?.weight], [1_000, 1])
  assert.equal(
    [prod?.tenant, prod?.used.cpuMillis, prod?.weight, prod?.guarantee, prod?.limit],
    ['prod', 2_000, 3, { cpuMillis: 1_000, memoryBytes: 2 ** 30 }, { cpuMillis: 6_000 }],
  )
  const table = await ask('shares')
  assert.match(table.out, /NAMESPACE +SHARE +MAY HAVE/)

  assert.is((await ask('shares', 'remove', 'prod')).code, 0)
  assert.equal((await listed(ask)).length, 1)
})

test('explain says who has the room that a pod waits for', async () => {
  const ask = await open(9)
  assert.is((await ask('shares', 'set', 'prod', '--weight', '3')).code, 0)
  const { out } = await ask('explain', 'prod/web')
  assert.match(out, /The cluster is shared: prod \d+ % \(may have 75 %\), default \d+ % \(may have 25 %\)\./)
  assert.not.match((await ask('explain', 'prod/web.1')).out, /is shared/, 'it has its pod')
})

test('a mistake is explained', async () => {
  const ask = await open()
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
    const { code, err } = await ask('shares', ...words)
    assert.is.not(code, 0, words.join(' '))
    assert.match(err, expected)
  }
  const forced = await ask('shares', 'set', 'prod', '--guarantee', 'cpu=4000', '--force')
  assert.is(forced.code, 0, forced.err)
})

test.run()
