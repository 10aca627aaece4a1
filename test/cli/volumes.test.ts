/** Volumes through the command line, on nodes whose pods are processes. */
import { existsSync, readdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { VolumeView } from '../../node/dialects/native/schema/api.ts'
import { LocalCluster } from '../harness/local-cluster.ts'
import type { Finished } from '../harness/run-command.ts'
import { until } from '../harness/run-command.ts'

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

story.run()
