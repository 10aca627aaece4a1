/** Every API rejects oversized bodies, with the limit in the error. Large realistic documents are accepted. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { KubernetesObject } from '../../../node/dialects/kubernetes/core/object.ts'
import { type ApiCluster, closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask } from '../../harness/api/client.ts'
import { spec } from '../../harness/api/world.ts'

const CONFIG_MAPS = '/api/v1/namespaces/default/configmaps'
const PODS = '/api/v1/namespaces/default/pods'

let cluster: ApiCluster
test.before(async () => {
  cluster = await startApiCluster()
})
test.after(closeAll)

const send = (method: string, path: string, body: unknown, type = 'json'): Promise<ApiResponse> =>
  ask(cluster.local, path, { method, body, headers: { 'content-type': `application/${type}` } })

const assertRejected = ({ status, text }: ApiResponse, pattern: RegExp): void => {
  assert.ok(status >= 400 && status < 500, `${status} ${text.slice(0, 200)}`)
  assert.match(text, pattern)
}

const list = <Item>(length: number, item: (number: number) => Item): Item[] =>
  Array.from({ length }, (_, number) => item(number))
const stringMap = (length: number, prefix = 'V'): Record<string, string> =>
  Object.fromEntries(list(length, number => [`${prefix}${number}`, '1']))
const pod = (name: string, variables: number): object => ({
  metadata: { name },
  spec: {
    containers: [
      { name: 'main', image: 'nginx', env: list(variables, number => ({ name: `V${number}`, value: '1' })) },
    ],
  },
})

test('every API rejects too many values, overlong lists and overlong field names', async () => {
  const bodies = [
    [{ a: list(6, () => list(9_000, () => 0)) }, /more than 30000 values/],
    [{ env: stringMap(10_001) }, /env has 10001 entries/],
    [{ ports: list(2_001, () => ({})) }, /ports has 2001 entries/],
    [{ ['x'.repeat(9_000)]: 1 }, /field names at x+… are too long/],
    [{ ['x'.repeat(8_000)]: stringMap(3_000) }, /field names at x+… are too long/],
    [JSON.parse(`${'['.repeat(201)}${']'.repeat(201)}`), /nests more than/],
  ] as const
  for (const path of [
    '/tutti/v1/workloads',
    '/containers/create',
    '/configs/create',
    '/v2/apps',
    CONFIG_MAPS,
  ])
    for (const [body, pattern] of bodies) assertRejected(await send('POST', path, body), pattern)
})

test('brackets and commas inside strings do not count as values', async () => {
  const data = { 'dashboard.json': '[{"a":"\\"},'.repeat(60_000) }
  assert.is((await send('POST', CONFIG_MAPS, { metadata: { name: 'large' }, data })).status, 201)
})

test('every API limits a container to 1000 environment variables', async () => {
  assert.is((await send('POST', PODS, pod('many', 1_000))).status, 201)
  assertRejected(await send('POST', PODS, pod('more', 1_001)), /env has 1001 entries/)
  const Env = list(1_001, number => `V${number}=1`)
  const service = { Name: 'more', TaskTemplate: { ContainerSpec: { Image: 'nginx', Env } } }
  assertRejected(await send('POST', '/services/create', service), /env has 1001 entries/)
  for (const count of [1_001, 30_000])
    assert.is(
      (await send('POST', '/v2/apps', { id: '/more', cmd: 'true', env: stringMap(count) })).status,
      422,
    )
})

test('a huge pod spec is rejected before it is translated', async () => {
  const containers = list(2_000, number => ({ name: `c${number}`, image: 'nginx', args: ['a', 'b'] }))
  assertRejected(
    await send('POST', PODS, { metadata: { name: 'crowd' }, spec: { containers } }),
    /pod spec has 12002 values/,
  )
})

test('an oversized workload stored by an earlier version can still be scaled and deleted', async () => {
  const { pod: template, ...rest } = spec('old')
  cluster.world.apply({
    ...rest,
    pod: { ...template, containers: [{ ...template.containers[0]!, env: stringMap(4_000) }] },
  })
  const path = '/apis/apps/v1/namespaces/default/deployments/old'
  const scaled = await send('PATCH', path, { spec: { replicas: 2 } }, 'merge-patch+json')
  assert.is(scaled.status, 200, scaled.text.slice(0, 300))
  assert.is((await send('DELETE', path, undefined)).status, 200)
})

test('YAML may have anchors and merge keys, but no duplicate keys, cycles or excessive expansion', async () => {
  const yaml = 'metadata:\n  name: yaml\n  labels: &common {a: "1"}\ndata:\n  <<: *common\n  b: "2"\n'
  assert.equal((await send('POST', CONFIG_MAPS, yaml, 'yaml')).json<{ data: unknown }>().data, {
    a: '1',
    b: '2',
  })
  const doubling = (line: (last: string) => string): string =>
    `a0: &a0 {x: 1}\n${list(20, number => `a${number + 1}: &a${number + 1} ${line(`*a${number}`)}`).join('\n')}`
  for (const [text, pattern] of [
    ['a: 1\na: 2', /must be unique at line 2, column 1/],
    ['{"a": 1, "a": 2}', /must be unique/],
    ['a: 1\n---\nb: 2', /multiple documents/],
    ['a: *b', /Unresolved alias/],
    ['a: &a [*a]', /contains itself/],
    [doubling(last => `[${last}, ${last}]`), /aliases expanded/],
    [doubling(last => `{<<: [${last}, ${last}]}`), /aliases expanded/],
    [`a: &a ${'x'.repeat(100_000)}\nb: [${'*a, '.repeat(20)}]`, /aliases expanded/],
    [`${'- '.repeat(300)}a`, /max depth/],
    [`a: "${'x'.repeat(300_000)}"`, /in double quotes/],
    ['#\n'.repeat(30_000), /20000 tokens/],
  ] as const)
    assertRejected(await send('POST', CONFIG_MAPS, text, 'yaml'), pattern)
})

test('patches cannot grow an object beyond the body limit', async () => {
  await send('POST', CONFIG_MAPS, { metadata: { name: 'grown' }, data: stringMap(200) })
  const path = `${CONFIG_MAPS}/grown`
  assertRejected(await send('PATCH', path, { data: stringMap(9_900, 'W') }, 'merge-patch+json'), /too large/)
  const copies = list(300, number => ({ op: 'copy', from: '/data', path: `/copy${number}` }))
  assert.is((await send('PATCH', path, copies, 'json-patch+json')).status, 422)
})

test('the test operation of a JSON patch ignores key order', async () => {
  await send('POST', CONFIG_MAPS, { metadata: { name: 'tested' }, data: { a: '1', b: '2' } })
  const statusOf = async (value: object): Promise<number> =>
    (await send('PATCH', `${CONFIG_MAPS}/tested`, [{ op: 'test', path: '/data', value }], 'json-patch+json'))
      .status
  assert.equal([await statusOf({ b: '2', a: '1' }), await statusOf({ a: '1' })], [200, 422])
})

test('a strategic merge patch may repeat a merge key at most eight times', async () => {
  await send('POST', PODS, pod('repeated', 1))
  const patch = { spec: { containers: list(9, () => ({ name: 'main' })) } }
  assertRejected(
    await send('PATCH', `${PODS}/repeated`, patch, 'strategic-merge-patch+json'),
    /more than 8 items/,
  )
})

test('managed fields do not repeat a long key for each field of its item', async () => {
  const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name: 'many', uid: 'x'.repeat(600) }]
  const response = await send('POST', `${CONFIG_MAPS}?dryRun=All`, {
    metadata: { name: 'owned', ownerReferences },
  })
  assert.not.match(JSON.stringify(response.json<KubernetesObject>().metadata.managedFields), 'f:kind')
})

test('warnings about thousands of fields are truncated to a header size that clients accept', async () => {
  const response = await send('POST', CONFIG_MAPS, {
    metadata: { name: 'warned' },
    ...stringMap(5_000, 'x'.repeat(200)),
  })
  assert.is(response.status, 201)
  assert.match(String(response.headers.warning), /more warnings are left out/)
})

test('Docker filter patterns have a limit on repetitions and alternatives', async () => {
  const listed = (name: readonly string[]) =>
    ask(cluster.local, `/containers/json?filters=${encodeURIComponent(JSON.stringify({ name }))}`)
  assert.is((await listed(['^/(web|db)-[0-9a-f]{12}$', ...list(300, number => `web-${number}`)])).status, 200)
  assertRejected(await listed(['((.?){40}){20}x']), /at most 300 repeats/)
})

test.run()
