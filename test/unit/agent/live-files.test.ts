/** A changed config reaches the mounts of running Kubernetes pods, and replaces the pods of all other workloads. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Mount } from '../../../scheduler/index.ts'
import { AgentWorld, configSpec, containerSpec, workloadSpec } from '../../harness/agent-world.ts'

const SOURCE = { config: 'app', kind: 'config' } as const
const MOUNTS: readonly Mount[] = [
  { path: '/one', source: SOURCE, subPath: 'a' },
  { path: '/all', source: SOURCE },
]

const started = async (mounts = MOUNTS, dialect = 'kubernetes') => {
  const world = new AgentWorld()
  const updates: string[] = []
  const engine = { failures: 0 }
  const put = (data: Readonly<Record<string, string>>, name = 'app'): void =>
    world.must({ type: 'object/Put', spec: configSpec(name, data), checkIndex: null, updatesInPlace: true })
  const boot = (): void =>
    world.boot(runtime => ({
      ...runtime,
      async updateFiles(_, position, { files }) {
        if (engine.failures-- > 0) throw new Error('the engine is busy')
        updates.push(`${position}: ${files.map(({ name, bytes }) => `${name}=${Buffer.from(bytes)}`).join()}`)
      },
    }))
  put({ a: '1' })
  const containers = [containerSpec({ mounts, envFrom: [{ ...SOURCE, prefix: 'APP_' }] })]
  const spec = workloadSpec({ pod: { labels: {}, containers } })
  world.must({ type: 'workload/Apply', spec, checkIndex: null, manifest: { dialect, text: '{}' } })
  boot()
  world.assign('web')
  await world.run(200)
  updates.length = 0
  const generation = () => world.log.state().workloads.get('web')?.generation
  return { world, updates, engine, put, boot, generation }
}

test('a directory mount follows its config, a subPath and variables do not, and no pod is replaced', async () => {
  const { world, updates, put, generation } = await started()
  put({ b: '2' })
  put({ unused: '1' }, 'other')
  await world.run(50)
  assert.equal([updates, generation()], [['1: b=2'], 1])
})

test('a change while the node was down arrives after its start, and a failed update is repeated', async () => {
  const { world, updates, engine, put, boot } = await started()
  world.kill()
  put({ a: '2' })
  engine.failures = 1
  boot()
  await world.run(100)
  assert.equal(updates, [])
  world.clock.advance(10_000)
  await world.run(50)
  assert.equal(updates, ['1: a=2'])
})

test('files stay while a required key is missing, and an optional config shows when it is created', async () => {
  const projected = [
    { ...SOURCE, keys: { a: 'x' } },
    { config: 'late', kind: 'config', optional: true },
  ] as const
  const { world, updates, put, generation } = await started([{ path: '/all', source: { projected } }])
  put({ b: '2' })
  await world.run(50)
  assert.equal(updates, [])
  put({ a: '3' })
  put({ c: '4' }, 'late')
  await world.run(50)
  assert.equal([updates.at(-1), generation()], ['0: x=3,c=4', 1])
})

test('the pods of other workloads are replaced, and their files stay', async () => {
  const native = [{ path: '/all', source: { config: 'app' } }]
  for (const { world, updates, put, generation } of [await started(MOUNTS, 'swarm'), await started(native)]) {
    put({ a: '2' })
    await world.run(50)
    assert.equal([updates, generation()], [[], 2])
  }
})

test('a command of an earlier version still replaces Kubernetes pods, so old logs replay identically', async () => {
  const { world, generation } = await started()
  world.must({ type: 'object/Put', spec: configSpec('app', { a: '2' }), checkIndex: null })
  assert.is(generation(), 2)
})

test.run()
