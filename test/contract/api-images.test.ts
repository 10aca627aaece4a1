/** Which images the log names after a write, whatever the registries do meanwhile. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { WriteResult } from '../../node/dialects/native/schema/api.ts'
import type { FindDigests } from '../../node/images/names.ts'
import { createPeerApi } from '../../node/peers/peer-api.ts'
import type { Workload } from '../../scheduler/index.ts'
import { type ApiCluster, closeAll, post, startApiCluster } from '../harness/api/api-cluster.ts'

const images = suite('images of writes')
images.after.each(closeAll)

const [a1, a2, b1] = ['a1', 'a2', 'b1'].map(text => `sha256:${text.padEnd(64, '0')}`) as [
  string,
  string,
  string,
]

/** A registry as a write sees it: what its names mean now. */
const registry = (digests: Record<string, string | null>) => {
  const asked: string[] = []
  const findDigests: FindDigests = async (_, containers) => {
    const names = containers.map(({ image }) => image as string)
    asked.push(...names)
    const known = names.filter(name => name in digests)
    return {
      found: new Map(known.map(name => [name, digests[name] as string | null])),
      unknown: new Map(names.filter(name => !known.includes(name)).map(name => [name, 'it is away'])),
    }
  }
  return { digests, asked, findDigests }
}

const web = (image: string, more: object = {}) => ({
  name: 'web',
  count: 1,
  pod: { containers: [{ image, ...more }] },
})

const rowOf = ({ world }: ApiCluster): Workload => {
  const row = world.log.state.workloads.get('web')
  assert.ok(row, 'the workload is there')
  return row as Workload
}

const digestIn = (built: ApiCluster): string | undefined => rowOf(built).spec.pod.containers[0]?.imageDigest

images('a name keeps its digest until it changes or the workload restarts', async () => {
  const { digests, asked, findDigests } = registry({ 'web:1': a1, 'web:2': b1 })
  const built = await startApiCluster(['ash', 'birch'], { findDigests })
  const apply = async (spec: object) => (await post(built.local, '/workloads', { spec })).json<WriteResult>()
  assert.is((await apply(web('web:1'))).message, 'web created: 1 pod wanted')
  assert.is(digestIn(built), a1)

  digests['web:1'] = a2
  assert.is((await apply(web('web:1'))).changed, false, 'an unchanged file changes nothing')
  const dry = await post(built.local, '/workloads', { spec: web('web:1'), dryRun: true })
  assert.is(dry.json<WriteResult>().changed, false, 'a dry run agrees')
  await apply(web('web:1', { env: { A: '1' } }))
  assert.equal([digestIn(built), asked], [a1, ['web:1']], 'another change leaves the image')

  const { generation } = rowOf(built)
  await post(built.local, '/workloads/web/restart', {})
  assert.equal([digestIn(built), rowOf(built).generation], [a2, generation + 1])
  await post(built.local, '/workloads/web/restart', {})
  assert.is(rowOf(built).generation, generation + 2, 'a restart without a new image is one, too')

  await apply(web('web:2'))
  assert.is(digestIn(built), b1)
})

images('a client may name a digest, and one that edits what it has read need not', async () => {
  const { asked, findDigests } = registry({ 'web:1': a1, 'web:2': b1 })
  const built = await startApiCluster(['ash'], { findDigests })
  const apply = async (spec: object) => (await post(built.local, '/workloads', { spec })).json<WriteResult>()
  await apply(web('web:1', { imageDigest: a2 }))
  assert.equal([digestIn(built), asked], [a2, []])
  const read = rowOf(built).spec
  assert.is((await apply(read)).changed, false)
  await apply({ ...read, pod: { containers: [{ ...read.pod.containers[0], image: 'web:2' }] } })
  assert.is(digestIn(built), b1)
})

images('a stopped workload starts with the image of now', async () => {
  const { digests, findDigests } = registry({ 'web:1': a1 })
  const built = await startApiCluster(['ash'], { findDigests })
  await post(built.local, '/workloads', { spec: web('web:1') })
  await post(built.local, '/workloads/web/stop', {})
  digests['web:1'] = a2
  await post(built.local, '/workloads/web/restart', {})
  assert.equal([digestIn(built), rowOf(built).stopped], [a2, false])
})

images('an unknown digest is left out, and told where nodes may differ', async () => {
  const { digests, findDigests } = registry({ 'built:1': null })
  const built = await startApiCluster(['ash', 'birch'], { findDigests })
  const apply = async (spec: object) => (await post(built.local, '/workloads', { spec })).json<WriteResult>()
  const { message } = await apply(web('web:1'))
  assert.match(message, /\nthe digest of web:1 is unknown, so nodes may run different versions: it is away$/)
  assert.is(digestIn(built), undefined)
  digests['web:1'] = a1
  assert.is((await apply(web('web:1'))).changed, false, 'the registry is back, and the file is the same')
  assert.not.match((await apply(web('built:1'))).message, /versions/)
  assert.is(digestIn(built), undefined)

  const alone = await startApiCluster(['ash'], { findDigests: registry({}).findDigests })
  const answer = await post(alone.local, '/workloads', { spec: web('web:1') })
  assert.is(answer.json<WriteResult>().message, 'web created: 1 pod wanted')
})

images('no registry is asked for a digest, nor for an invalid file', async () => {
  const { asked, findDigests } = registry({ 'web:1': a1 })
  const built = await startApiCluster(['ash'], { findDigests })
  await post(built.local, '/workloads', { spec: web(`web@${a1}`) })
  assert.is((await post(built.local, '/workloads', { spec: { ...web('web:1'), count: -1 } })).status, 400)
  assert.equal(asked, [])
})

images('a node sends images that it has to other nodes, two at a time', async () => {
  const content = [new Uint8Array(300_000).fill(1), new Uint8Array([2])]
  const sending = Promise.withResolvers<void>()
  const built = await startApiCluster(['ash', 'birch'], {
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
  const { transport, clock } = built.world.deps('ash')
  const peers = createPeerApi(transport, clock)
  const { signal } = new AbortController()
  const ask = (digest: string | null, isWanted: boolean) =>
    peers.image({ id: 'peer-birch', name: 'birch' }, { image: 'web:1', digest, isWanted }, signal)
  assert.is((await ask(null, false)).id, null)
  const { archive: _, ...found } = await ask(a1, false)
  assert.equal(found, { id: 'sha256:1', bytes: 9, platform: 'linux/amd64', isBusy: false })
  const copies = [await ask(a1, true), await ask(a1, true)].map(({ archive }) =>
    archive[Symbol.asyncIterator](),
  )
  for (const copy of copies) assert.is((await copy.next()).value.byteLength, 256 * 1024)
  assert.ok((await ask(a1, true)).isBusy, 'the third has to ask elsewhere')
  sending.resolve()
  for (const copy of copies) {
    let bytes = 0
    for (let next = await copy.next(); next.done !== true; next = await copy.next())
      bytes += next.value.byteLength
    assert.is(bytes, 300_001 - 256 * 1024)
  }
  assert.not.ok((await ask(a1, false)).isBusy)
})

const SITE = { sites: ['shop.example.com'] }
const isMarked = (built: ApiCluster): boolean => rowOf(built).spec.pod.labels['tutti.port'] === 'image'

images('only a site that names no port asks for the port of the image', async () => {
  const built = await startApiCluster()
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
    assert.is((await post(built.local, '/workloads', { spec })).status, 200)
    assert.is(isMarked(built), isExpected, JSON.stringify(file))
    const again = await post(built.local, '/workloads', { spec })
    assert.is(again.json<WriteResult>().changed, false, JSON.stringify(file))
  }
})

images('a site of an earlier version keeps its pods, until its template changes', async () => {
  const built = await startApiCluster()
  const stored = { ...web('web:1'), sites: [{ host: 'shop.example.com', port: 80 }] }
  await post(built.local, '/workloads', { spec: stored })
  const again = await post(built.local, '/workloads', { spec: { ...web('web:1'), ...SITE } })
  assert.is(again.json<WriteResult>().changed, false)
  await post(built.local, '/workloads', { spec: { ...web('web:2'), ...SITE } })
  assert.ok(isMarked(built), 'the next version asks for the port of its image')
})

images('a malformed time for the check of the image is rejected', async () => {
  const built = await startApiCluster()
  const spec = {
    ...web('web:1'),
    labels: { 'tutti.healthcheck': 'image', 'tutti.healthcheck.interval': '5 s' },
  }
  const { status, text } = await post(built.local, '/workloads', { spec })
  assert.is(status, 400)
  assert.match(text, 'tutti.healthcheck.interval must be a duration')
})

images.run()
