/** Image digest pinning: which digest a write stores in the log, even when registry tags move. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { WriteResult } from '../../node/dialects/native/schema/api.ts'
import type { FindDigests } from '../../node/images/names.ts'
import { createPeerApi } from '../../node/peers/peer-api.ts'
import type { Workload } from '../../scheduler/index.ts'
import { type ApiCluster, closeAll, post, startApiCluster } from '../harness/api/api-cluster.ts'

const images = suite('image digest pinning')
images.after.each(closeAll)

const [a1, a2, b1] = ['a1', 'a2', 'b1'].map(text => `sha256:${text.padEnd(64, '0')}`) as [
  string,
  string,
  string,
]

/** A fake registry. `digests` maps image tags to their current digests, and `lookups` records the queried tags. */
const registry = (digests: Record<string, string | null>) => {
  const lookups: string[] = []
  const findDigests: FindDigests = async (_, containers) => {
    const names = containers.map(({ image }) => image as string)
    lookups.push(...names)
    const known = names.filter(name => name in digests)
    return {
      found: new Map(known.map(name => [name, digests[name] as string | null])),
      unknown: new Map(names.filter(name => !known.includes(name)).map(name => [name, 'it is away'])),
    }
  }
  return { digests, lookups, findDigests }
}

const web = (image: string, more: object = {}) => ({
  name: 'web',
  count: 1,
  pod: { containers: [{ image, ...more }] },
})

const rowOf = ({ world }: ApiCluster): Workload => {
  const row = world.log.state.workloads.get('web')
  assert.ok(row, 'the workload exists')
  return row as Workload
}

const digestIn = (cluster: ApiCluster): string | undefined =>
  rowOf(cluster).spec.pod.containers[0]?.imageDigest

images('a tag stays pinned to its digest until the tag is edited or the workload restarts', async () => {
  const { digests, lookups, findDigests } = registry({ 'web:1': a1, 'web:2': b1 })
  const cluster = await startApiCluster(['ash', 'birch'], { findDigests })
  const apply = async (spec: object) =>
    (await post(cluster.local, '/workloads', { spec })).json<WriteResult>()
  assert.is((await apply(web('web:1'))).message, 'web created: 1 pod wanted')
  assert.is(digestIn(cluster), a1)

  digests['web:1'] = a2
  assert.is((await apply(web('web:1'))).changed, false, 'an unchanged file changes nothing')
  const dry = await post(cluster.local, '/workloads', { spec: web('web:1'), dryRun: true })
  assert.is(dry.json<WriteResult>().changed, false, 'a dry run reports no change either')
  await apply(web('web:1', { env: { A: '1' } }))
  assert.equal([digestIn(cluster), lookups], [a1, ['web:1']], 'an unrelated change keeps the digest')

  const { generation } = rowOf(cluster)
  await post(cluster.local, '/workloads/web/restart', {})
  assert.equal([digestIn(cluster), rowOf(cluster).generation], [a2, generation + 1])
  await post(cluster.local, '/workloads/web/restart', {})
  assert.is(
    rowOf(cluster).generation,
    generation + 2,
    'a restart without a new image still starts a new generation',
  )

  await apply(web('web:2'))
  assert.is(digestIn(cluster), b1)
})

images('an explicit digest is used, and is resolved again when a client edits only the tag', async () => {
  const { lookups, findDigests } = registry({ 'web:1': a1, 'web:2': b1 })
  const cluster = await startApiCluster(['ash'], { findDigests })
  const apply = async (spec: object) =>
    (await post(cluster.local, '/workloads', { spec })).json<WriteResult>()
  await apply(web('web:1', { imageDigest: a2 }))
  assert.equal([digestIn(cluster), lookups], [a2, []])
  const read = rowOf(cluster).spec
  assert.is((await apply(read)).changed, false)
  await apply({ ...read, pod: { containers: [{ ...read.pod.containers[0], image: 'web:2' }] } })
  assert.is(digestIn(cluster), b1)
})

images('a stopped workload starts with the current digest of its tag', async () => {
  const { digests, findDigests } = registry({ 'web:1': a1 })
  const cluster = await startApiCluster(['ash'], { findDigests })
  await post(cluster.local, '/workloads', { spec: web('web:1') })
  await post(cluster.local, '/workloads/web/stop', {})
  digests['web:1'] = a2
  await post(cluster.local, '/workloads/web/restart', {})
  assert.equal([digestIn(cluster), rowOf(cluster).stopped], [a2, false])
})

images('an unresolved digest is omitted, with a warning if nodes may run different versions', async () => {
  const { digests, findDigests } = registry({ 'built:1': null })
  const cluster = await startApiCluster(['ash', 'birch'], { findDigests })
  const apply = async (spec: object) =>
    (await post(cluster.local, '/workloads', { spec })).json<WriteResult>()
  const { message } = await apply(web('web:1'))
  assert.match(message, /\nthe digest of web:1 is unknown, so nodes may run different versions: it is away$/)
  assert.is(digestIn(cluster), undefined)
  digests['web:1'] = a1
  assert.is(
    (await apply(web('web:1'))).changed,
    false,
    'an unchanged file changes nothing after the registry recovers',
  )
  assert.not.match((await apply(web('built:1'))).message, /versions/)
  assert.is(digestIn(cluster), undefined)

  const alone = await startApiCluster(['ash'], { findDigests: registry({}).findDigests })
  const response = await post(alone.local, '/workloads', { spec: web('web:1') })
  assert.is(response.json<WriteResult>().message, 'web created: 1 pod wanted')
})

images('an image with a digest and an invalid file cause no registry lookup', async () => {
  const { lookups, findDigests } = registry({ 'web:1': a1 })
  const cluster = await startApiCluster(['ash'], { findDigests })
  await post(cluster.local, '/workloads', { spec: web(`web@${a1}`) })
  assert.is((await post(cluster.local, '/workloads', { spec: { ...web('web:1'), count: -1 } })).status, 400)
  assert.equal(lookups, [])
})

images('a node serves its images to other nodes, at most two transfers at a time', async () => {
  const content = [new Uint8Array(300_000).fill(1), new Uint8Array([2])]
  const sending = Promise.withResolvers<void>()
  const cluster = await startApiCluster(['ash', 'birch'], {
    images: {
      find: async (image, digest) =>
        image === 'web:1' && digest === a1 ? { id: 'sha256:1', bytes: 9, platform: 'linux/amd64' } : null,
      copyHere: async () => false,
      async *save() {
        yield* content
        await sending.promise
      },
    },
  })
  const { transport, clock } = cluster.world.deps('ash')
  const peers = createPeerApi(transport, clock)
  const { signal } = new AbortController()
  const requestImage = (digest: string | null, isWanted: boolean) =>
    peers.image({ id: 'peer-birch', name: 'birch' }, { image: 'web:1', digest, isWanted }, signal)
  assert.is((await requestImage(null, false)).id, null)
  const { archive: _, ...found } = await requestImage(a1, false)
  assert.equal(found, { id: 'sha256:1', bytes: 9, platform: 'linux/amd64', isBusy: false })
  const copies = [await requestImage(a1, true), await requestImage(a1, true)].map(({ archive }) =>
    archive[Symbol.asyncIterator](),
  )
  for (const copy of copies) assert.is((await copy.next()).value.byteLength, 256 * 1024)
  assert.ok((await requestImage(a1, true)).isBusy, 'a third transfer is rejected as busy')
  sending.resolve()
  for (const copy of copies) {
    let bytes = 0
    for (let next = await copy.next(); next.done !== true; next = await copy.next())
      bytes += next.value.byteLength
    assert.is(bytes, 300_001 - 256 * 1024)
  }
  assert.not.ok((await requestImage(a1, false)).isBusy)
})

const SITE = { sites: ['shop.example.com'] }
const isMarked = (cluster: ApiCluster): boolean => rowOf(cluster).spec.pod.labels['tutti.port'] === 'image'

images('only a site without a port uses the exposed port of the image', async () => {
  const cluster = await startApiCluster()
  const labelled = (labels: object) => ({
    ...web('web:1'),
    labels: { 'tutti.sites': 'a.example.com', ...labels },
  })
  const cases: readonly (readonly [object, boolean])[] = [
    [{ ...web('web:1'), ...SITE }, true],
    [labelled({}), true],
    [{ ...web('web:1', { ports: [80] }), labels: { 'tutti.port': 'image' } }, true],
    [{ ...web('web:1'), sites: [{ host: 'shop.example.com', port: 80 }] }, false],
    [{ ...web('web:1', { ports: ['80'] }), ...SITE }, false],
    [{ ...web('web:1'), ...SITE, service: { ports: 80 } }, false],
    [labelled({ 'tutti.sites.port': '80' }), false],
    [web('web:1'), false],
  ]
  for (const [position, [file, isExpected]] of cases.entries()) {
    const { pod } = file as ReturnType<typeof web>
    const spec = { ...file, pod: { ...pod, templateMark: String(position) } }
    assert.is((await post(cluster.local, '/workloads', { spec })).status, 200)
    assert.is(isMarked(cluster), isExpected, JSON.stringify(file))
    const again = await post(cluster.local, '/workloads', { spec })
    assert.is(again.json<WriteResult>().changed, false, JSON.stringify(file))
  }
})

images('a site stored by an earlier version keeps its pods until its template changes', async () => {
  const cluster = await startApiCluster()
  const stored = { ...web('web:1'), sites: [{ host: 'shop.example.com', port: 80 }] }
  await post(cluster.local, '/workloads', { spec: stored })
  const again = await post(cluster.local, '/workloads', { spec: { ...web('web:1'), ...SITE } })
  assert.is(again.json<WriteResult>().changed, false)
  await post(cluster.local, '/workloads', { spec: { ...web('web:2'), ...SITE } })
  assert.ok(isMarked(cluster), 'the new template uses the exposed port of its image')
})

images('a malformed interval for the image health check is rejected', async () => {
  const cluster = await startApiCluster()
  const spec = {
    ...web('web:1'),
    labels: { 'tutti.healthcheck': 'image', 'tutti.healthcheck.interval': '5 s' },
  }
  const { status, text } = await post(cluster.local, '/workloads', { spec })
  assert.is(status, 400)
  assert.match(text, 'tutti.healthcheck.interval must be a duration')
})

images.run()
