/** Changes to a workload whose locally built image may be lost. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../../node/api/gateway/gateway.ts'
import { imageOperations } from '../../../../../node/api/operations/images/images.ts'
import type { Call, OperationDeps } from '../../../../../node/api/operations/operation.ts'
import { workloadOperations } from '../../../../../node/api/operations/workloads.ts'
import { listTombstones } from '../../../../../node/images/names.ts'
import { AT_MS, apiWorld, nodeFacts, spec } from '../../../../harness/api/world.ts'

const test = suite('built images of updates')
const caller = { role: 'admin', name: 'local', via: null, from: null, namespace: null, grants: [] } as const
const idOf = (version: number): string => `sha256:${String(version).repeat(64)}`

const createSite = () => {
  const { deps: depsOf, log } = apiWorld(['ash'])
  log.commit({ type: 'node/Update', node: { ...nodeFacts('ash'), runtime: 'docker' }, atMs: AT_MS })
  const held = new Set<string | null>()
  const own = depsOf('ash')
  const find = async (_image: string, id: string | null) => (held.has(id) ? { id } : null)
  const deps = { ...own, gateway: createGateway(own), images: { find } } as unknown as OperationDeps
  const [images, workloads] = [imageOperations(deps), workloadOperations(deps)]
  let count = 0
  const call = (): Call => ({ caller, requestId: `r${count++}`, signal: new AbortController().signal })
  const [container] = spec('web').pod.containers
  return {
    held,
    log,
    call,
    images,
    workloads,
    pinned: () => log.state.workloads.get('web')?.spec.pod.containers[0]?.imageDigest,
    async build(name: string, version: number): Promise<void> {
      held.add(idOf(version))
      await images.name.run(call(), [{ name, id: idOf(version), digest: null, keepers: [] }])
    },
    apply: (image: string) =>
      workloads.apply.run(call(), {
        spec: spec('web', { pod: { labels: {}, containers: [{ ...container!, image }] } }),
        keepsCount: false,
        checkIndex: null,
      }),
  }
}

const refusalOf = (change: Promise<unknown>): Promise<string> => change.then(String, thrown => thrown.message)

test('an update or restart to a lost image is rejected', async () => {
  const { build, apply, held, pinned, workloads, call } = createSite()
  await build('web:1', 1)
  await apply('web:1')
  await build('web:2', 2)
  await build('web:1', 3)
  for (const version of [2, 3]) held.delete(idOf(version))
  assert.match(await refusalOf(apply('web:2')), 'no node has the image web:2')
  assert.match(await refusalOf(workloads.restart.run(call(), { name: 'web' })), 'no node has the image web:1')
  assert.is(pinned(), idOf(1))
})

test('a rollback to a lost image is rejected, even after its tag was moved or removed', async () => {
  for (const fate of ['moved', 'removed']) {
    const { build, apply, held, log, images, workloads, call } = createSite()
    for (const version of [1, 2]) {
      await build(`web:${version}`, version)
      await apply(`web:${version}`)
    }
    await (fate === 'moved' ? build('web:1', 3) : images.forget.run(call(), ['web:1']))
    held.delete(idOf(1))
    assert.match(
      await refusalOf(workloads.rollback.run(call(), { name: 'web', version: 1 })),
      'no node has',
      fate,
    )
    await workloads.remove.run(call(), { name: 'web' })
    await build('web:4', 4)
    assert.equal(listTombstones(log.state), [], 'the tombstone is removed with the last version that uses it')
  }
})

test('an unchanged spec switches to a rebuilt image only if the pinned one is lost', async () => {
  const { build, apply, held, pinned } = createSite()
  await build('web:1', 1)
  await apply('web:1')
  await build('web:1', 2)
  assert.is((await apply('web:1')).changed, false)
  held.delete(idOf(1))
  await apply('web:1')
  assert.is(pinned(), idOf(2))
})

test.run()
