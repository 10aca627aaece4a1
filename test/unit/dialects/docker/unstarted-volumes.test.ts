/**
 * Volumes of containers that have never been started: `docker cp` creates them on a node where the container can run.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { findContainer } from '../../../../node/dialects/docker/model/find.ts'
import { predictNode, volumeAt } from '../../../../node/dialects/docker/sessions/unstarted-volumes.ts'
import type { NodeId } from '../../../../scheduler/index.ts'
import { createIn } from './documents/create-in.ts'
import { DockerWorld, UNSCOPED } from './world.ts'

const VOLUMES: JsonMap = {
  Volumes: { '/vol1': {} },
  HostConfig: { Binds: ['data:/data'], Tmpfs: { '/run': '' } },
}

const created = (body: JsonMap = {}): DockerWorld =>
  createIn(new DockerWorld().init('ash', 'birch', 'cedar'), 'db', {
    Image: 'busybox',
    Cmd: ['sh'],
    ...VOLUMES,
    ...body,
  })

const idOf = ({ state }: DockerWorld, name: string): NodeId =>
  [...state.nodes.values()].find(node => node.name === name)!.id

const nodeFor = (world: DockerWorld): NodeId => predictNode(world.state, 'db', world.nowMs)

test('a path resolves to the volume that is mounted at it or at a parent directory', () => {
  const { state } = created()
  const pathIn = (path: string) => volumeAt(state, findContainer(state, 'db', UNSCOPED), path)?.path
  assert.equal(['/vol1', '/vol1/a/b', '/data', '/vol10', '/etc', ''].map(pathIn), [
    '/vol1',
    '/vol1',
    '/data',
    undefined,
    undefined,
    undefined,
  ])
  assert.throws(
    () => pathIn('/run/x'),
    (thrown: unknown) => thrown instanceof Failure && thrown.code === 'E_CONFLICT',
  )
})

test("volumes are created on a node that satisfies the container's constraints", () => {
  for (const name of ['ash', 'birch', 'cedar']) {
    const world = created({ Env: [`constraint:node==${name}`] })
    assert.is(nodeFor(world), idOf(world, name))
  }
  assert.throws(() => nodeFor(created({ Env: ['constraint:node==nosuch'] })), /no node can have the volumes/)
})

test('all volumes of a container are on one node', () => {
  for (const name of ['ash', 'birch', 'cedar']) {
    const world = created()
    const spec = { type: 'volume', name: 'data', node: idOf(world, name) } as const
    world.ok({ type: 'object/Put', spec, checkIndex: null })
    assert.is(nodeFor(world), idOf(world, name))
  }
})

test.run()
