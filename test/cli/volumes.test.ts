/** Volumes through the command line, on nodes whose pods are processes. */
import { existsSync, linkSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { VolumeView } from '../../node/dialects/native/schema/api.ts'
import type { SetAsideDataView } from '../../node/dialects/native/schema/volumes.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import { RSYNC } from '../harness/prerequisites/catalog.ts'
import { need, needRoot } from '../harness/prerequisites/prerequisite.ts'
import type { Finished } from '../harness/run-command.ts'
import { until } from '../harness/run-command.ts'

needRoot()
need(RSYNC)

const WITHIN_MS = 60_000
const story = suite<{ cluster: LocalCluster }>('volumes of a cluster')
const tutti = ({ cluster }: { cluster: LocalCluster }, ...words: string[]): Promise<Finished> =>
  cluster.tutti(cluster.node(0), words)

const volumeIn = async (context: { cluster: LocalCluster }, name = 'data'): Promise<VolumeView> => {
  const { stdout } = await tutti(context, 'volume', 'ls', '-o', 'json')
  const found = (JSON.parse(stdout) as { items: VolumeView[] }).items.find(volume => volume.name === name)
  assert.ok(found, `there is a volume ${name}: ${stdout}`)
  return found as VolumeView
}

const filesOn = ({ cluster }: { cluster: LocalCluster }, name: string): readonly string[] => {
  const folder = join(cluster.directory, name, 'volumes', 'data')
  return existsSync(folder) ? readdirSync(folder) : []
}

story.before(async context => {
  context.cluster = await LocalCluster.start(3)
  const file = join(context.cluster.directory, 'db.yaml')
  const script = 'echo "$TUTTI_NODE" >> data/visits; exec sleep 1000'
  writeFileSync(
    file,
    JSON.stringify({
      name: 'db',
      pod: { containers: [{ command: ['sh', '-c', script], mounts: [{ path: 'data', volume: 'data' }] }] },
    }),
  )
  const applied = await tutti(context, 'apply', '-f', file)
  assert.is(applied.code, 0, applied.stderr)
})
story.after(({ cluster }) => cluster?.stop())

story(
  'a volume is listed with its node, size and pods, and cannot be removed while in use',
  async context => {
    const volume = await volumeIn(context)
    assert.equal([volume.users, volume.movingTo, volume.shared], [['db.1'], null, false])
    assert.ok(
      volume.node !== null && filesOn(context, volume.node).includes('visits'),
      'the files exist on its node',
    )
    assert.ok((volume.bytes ?? 0) > 0, 'its size is known')
    const refused = await tutti(context, 'volume', 'rm', '--yes', 'data')
    assert.is(refused.code, 4)
    assert.match(refused.stderr, /db\.1/)
  },
)

story('a volume moves with its files and its pods, and the old copy is deleted', async context => {
  const { node: from } = await volumeIn(context)
  const to = ['ash', 'birch', 'cedar'].find(name => name !== from) as string
  const moved = await tutti(context, 'volume', 'move', 'data', to)
  assert.is(moved.code, 0, moved.stderr)
  assert.match(moved.stderr, 'db.1 will stop only for the last changes')
  await until('the pod on the other node', WITHIN_MS, async () => {
    const { stdout } = await tutti(context, 'exec', 'db.1', 'cat', 'data/visits')
    return stdout === `${from}\n${to}\n` ? true : null
  })
  await until('the old copy to be deleted', WITHIN_MS, async () =>
    filesOn(context, from ?? '').length === 0 ? true : null,
  )
})

story('a move whose target node is killed keeps the source files, and resumes later', async context => {
  const { cluster } = context
  const { node: from } = await volumeIn(context)
  const target = cluster.nodes.find(({ name }) => name !== from && name !== 'ash')
  assert.ok(target)
  const before = filesOn(context, from ?? '')
  assert.is((await tutti(context, 'volume', 'move', '--detach', 'data', target!.name)).code, 0)
  target!.kill()
  await until('the node to exit', WITHIN_MS, () => target!.hasEnded() || null)
  assert.equal(filesOn(context, from ?? ''), before)
  cluster.restart(target!)
  await until('the move to complete', WITHIN_MS, async () => {
    const { node, movingTo } = await volumeIn(context)
    return node === target!.name && movingTo === null ? true : null
  })
  assert.equal(filesOn(context, target!.name), before)
})

story('removing a volume requires confirmation, and deletes its files', async context => {
  assert.is((await tutti(context, 'rm', 'db')).code, 0)
  const { node } = await volumeIn(context)
  await until('the pod to stop', WITHIN_MS, async () =>
    (await volumeIn(context)).users.length === 0 ? true : null,
  )
  const unconfirmed = await tutti(context, 'volume', 'rm', 'data')
  assert.equal([unconfirmed.code, filesOn(context, node ?? '').length], [2, 1])
  assert.is((await tutti(context, 'volume', 'rm', '--yes', 'data')).code, 0)
  assert.equal(filesOn(context, node ?? ''), [])
  assert.match((await tutti(context, 'volume', 'ls')).stderr, /no volumes/)
})

story(
  'a promotion activates the standby copy, and the old files stay aside until a user deletes them',
  async context => {
    const folderOn = (node: string): string => join(context.cluster.directory, node, 'volumes', 'ledger')
    const succeed = async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await tutti(context, ...line.split(' '))
      assert.is(code, 0, stderr)
      return stdout
    }
    const client = context.cluster.node(0).client(AbortSignal.timeout(4 * WITHIN_MS))
    mkdirSync(folderOn('birch'), { recursive: true })
    writeFileSync(join(folderOn('birch'), 'entries'), 'copied')
    linkSync(join(folderOn('birch'), 'entries'), join(folderOn('birch'), 'link'))
    await succeed('volume create ledger --on birch --replicas 2 --copy-every 1h')
    const { node: standby } = await until('the first copy', WITHIN_MS, async () => {
      const volume = (await client.volumes()).find(({ name }) => name === 'ledger')
      return volume?.copies.find(({ asOf }) => asOf !== null) ?? null
    })
    writeFileSync(join(folderOn('birch'), 'late'), 'not copied')
    await succeed('volume promote --force --yes ledger')
    await until(
      'the old files to be set aside',
      WITHIN_MS,
      async () => (await client.setAsideData())[0] ?? null,
    )
    assert.equal(readdirSync(folderOn(standby)), ['entries', 'link'])
    assert.is(statSync(join(folderOn(standby), 'link')).nlink, 2)
    const [aside] = (JSON.parse(await succeed('volume aside -o json')) as { items: SetAsideDataView[] }).items
    assert.equal([aside?.node, readdirSync(aside?.path ?? '')], ['birch', ['entries', 'late', 'link']])
    assert.is((await tutti(context, 'volume', 'rm-aside', 'ledger', aside?.label ?? '')).code, 2)
    await succeed(`volume rm-aside --yes ledger ${aside?.label}`)
    assert.equal([existsSync(aside?.path ?? ''), await client.setAsideData()], [false, []])
  },
)

story.run()
