/** Pod status in the Kubernetes API, and the columns of `kubectl get pods`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { podChanges } from '../../../../../node/dialects/kubernetes/kinds/pods/changes.ts'
import { POD_COLUMNS } from '../../../../../node/dialects/kubernetes/kinds/pods/view/columns.ts'
import { podObject } from '../../../../../node/dialects/kubernetes/kinds/pods/view/object.ts'
import { allPodViews } from '../../../../../node/dialects/kubernetes/kinds/pods/view/pod-views.ts'
import type { ContainerStatus, Pod, WaitReason, WorkloadSpec } from '../../../../../scheduler/index.ts'
import { container, spec, World } from '../../../scheduler/fixtures.ts'

const NOW_MS = Date.UTC(2026, 0, 2)

const MANIFEST = JSON.stringify({ kind: 'Pod', metadata: { name: 'web' }, spec: { containers: [] } })

const status = (more: Partial<ContainerStatus> = {}): ContainerStatus => ({
  name: 'main',
  image: 'nginx',
  runtimeId: 'c1',
  state: 'running',
  exitCode: null,
  ...more,
})

const start = (facts: Partial<WorkloadSpec> = {}): World =>
  new World()
    .init('ash')
    .ok({ type: 'workload/Apply', spec: spec({ name: 'web', count: 1, ...facts }), checkIndex: null })
    .settle()

/** Returns `NAME READY STATUS RESTARTS` for each pod. */
const rowsOf = ({ state }: World): readonly string[] =>
  [...allPodViews(state, null)].map(seen => {
    const object = podObject(state, seen)
    const cells = POD_COLUMNS.filter(({ isWide }) => !isWide).map(column => column.cell(object, NOW_MS))
    return [object.metadata.name.replace(/(-\d+)-\w+$/, '$1-ID'), ...cells].join(' ')
  })

const report = (world: World, facts: Partial<Pod>): World => world.report(world.pods('web').at(-1)!, facts)

test('a running pod is ready, and one whose image pull fails is in ImagePullBackOff', () => {
  const world = start()
  report(world, { state: 'running', health: 'none', containers: [status()] })
  assert.equal(rowsOf(world), ['web-1-ID 1/1 Running 0'])
  const refused = status({ runtimeId: null, state: 'waiting', refusedFor: 'image' })
  const other = new World()
    .init('ash')
    .ok({ type: 'workload/Apply', spec: spec({ name: 'web', count: 1 }), checkIndex: null })
  other.step()
  report(other, { state: 'starting', containers: [refused] })
  assert.equal(rowsOf(other), ['web-1-ID 0/1 ImagePullBackOff 0'])
})

test("a container that cannot start has Kubernetes' waiting reason", () => {
  const text = 'no such thing'
  const cases: readonly (readonly [WaitReason, string, number?])[] = [
    [{ type: 'image-name', text }, 'InvalidImageName'],
    [{ type: 'image', text }, 'ErrImagePull', 1],
    [{ type: 'image', text }, 'ImagePullBackOff', 2],
    [{ type: 'image-never', text }, 'ErrImageNeverPull'],
    [{ type: 'creation', text }, 'CreateContainerError'],
    [{ type: 'command', text }, 'RunContainerError'],
    [{ type: 'config', config: 'db', kind: 'secret' }, 'CreateContainerConfigError'],
    [{ type: 'config', config: 'db', isFile: true }, 'ContainerCreating'],
  ]
  for (const [trouble, reason, failures = 0] of cases) {
    const spec_ = spec({ name: 'web', count: 1 })
    const world = new World().init('ash').ok({ type: 'workload/Apply', spec: spec_, checkIndex: null })
    world.step()
    const containers = [status({ runtimeId: null, state: 'waiting', trouble })]
    report(world, { state: 'starting', containers, ...(failures > 0 ? { failures } : {}) })
    assert.equal(rowsOf(world), [`web-1-ID 0/1 ${reason} 0`])
  }
})

test('a container that waits for its restart is in CrashLoopBackOff', () => {
  const world = start()
  const ended = status({ state: 'exited', exitCode: 1, restarts: 3, endedAtMs: NOW_MS - 5_000 })
  report(world, { state: 'running', health: 'unhealthy', containers: [ended] })
  assert.equal(rowsOf(world), ['web-1-ID 0/1 CrashLoopBackOff 3 (5s ago)'])
})

test("an unschedulable slot is a pending pod with the scheduler's reason", () => {
  const big = container({ resources: { cpuMillis: 0, memoryBytes: 2 ** 50 } })
  const { state } = start({ pod: { labels: {}, containers: [big] } })
  const [seen] = [...allPodViews(state, null)]
  const { conditions } = podObject(state, seen!).status as {
    conditions: { reason: string; message: string }[]
  }
  assert.is(conditions[0]?.reason, 'Unschedulable')
  assert.ok(conditions[0]?.message, 'the condition has a message')
})

test('a bare pod has no name suffix, and a watch reports its deletion', () => {
  const world = new World()
    .init('ash')
    .ok({
      type: 'workload/Apply',
      spec: spec({ name: 'web', count: 1, ttlAfterEndMs: 0 }),
      checkIndex: null,
      manifest: { dialect: 'kubernetes', text: MANIFEST },
    })
    .settle()
  assert.match(rowsOf(world)[0]!, /^web /)
  const before = world.state.workloads.get('web')!
  const pods = world.pods('web')
  world.ok({ type: 'workload/Stop', name: 'web' }).settle()
  assert.equal(rowsOf(world), [])
  const rows = pods.map(pod => ({ table: 'pod', before: pod, after: null, index: 1, atMs: 0 }) as const)
  const changes = [{ table: 'workload', before, after: null, index: 1, atMs: 0 } as const, ...rows]
  const events = [...podChanges(world.state, { index: 1, command: null as never, changes })]
  assert.equal(
    events.map(change => [change.before?.metadata.name, change.after]),
    [['web', null]],
  )
})

test.run()
