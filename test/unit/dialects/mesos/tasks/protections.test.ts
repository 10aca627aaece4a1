/** Security settings of tasks and executors are enforced or rejected, and other ignored settings get a warning. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { reviewManifest } from '../../../../../node/api/manifests/shared-workload.ts'
import { checkVolumes } from '../../../../../node/dialects/mesos/reservations/offered.ts'
import { reviewLaunch } from '../../../../../node/dialects/mesos/tasks/review.ts'
import { TASKS } from '../../../../../node/dialects/mesos/tasks/translation.ts'
import type { Node, NodeId } from '../../../../../scheduler/index.ts'
import { allObjects } from '../../../../../scheduler/state/object-table.ts'
import { AT_MS } from '../../../../harness/api/world.ts'
import { operatorWorld } from '../operator/world.ts'
import { command, FRAMEWORK, start } from './world.ts'

const IMAGE = { type: 'MESOS', mesos: { image: { type: 'DOCKER', docker: { name: 'app:1' } } } }
const inImage = (more: JsonMap): JsonMap => ({ container: { ...IMAGE, ...more } })
const inDocker = (more: JsonMap): JsonMap => ({
  container: { type: 'DOCKER', docker: { image: 'app:1', ...more } },
})
const withVolume = (source: JsonMap): JsonMap =>
  inImage({ volumes: [{ mode: 'RW', container_path: '/data', source }] })
const SECRET = { type: 'VALUE', value: { data: Buffer.from('hunter2').toString('base64') } }
const withVariable = (variable: JsonMap): JsonMap => ({
  value: 'true',
  environment: { variables: [{ name: 'PASSWORD', type: 'SECRET', ...variable }] },
})

const refusalOf = (work: Promise<unknown>): Promise<string> =>
  work.then(
    () => 'accepted',
    thrown => String(thrown.message),
  )

const podOf = (task: JsonMap, framework = FRAMEWORK) =>
  TASKS.read({ framework, tasks: [command('t', task)] }, null).pod

const UNENFORCEABLE: readonly (readonly [field: string, task: JsonMap])[] = [
  ['profile_name', inImage({ linux_info: { seccomp: { profile_name: 'strict.json' } } })],
  ['groups', inImage({ network_infos: [{ groups: ['backend'] }] })],
  ['volume_driver', inDocker({ volume_driver: 'rexray' })],
  ['driver', withVolume({ docker_volume: { name: 'db', driver: 'rexray' } })],
  ['appc', { container: { type: 'MESOS', mesos: { image: { type: 'APPC', appc: { name: 'app' } } } } }],
  ['names no Docker image', { container: { type: 'DOCKER' } }],
  ['effective_capabilities', { container: { type: 'MESOS', linux_info: { effective_capabilities: {} } } }],
  ['share_pid_namespace', { container: { type: 'MESOS', linux_info: { share_pid_namespace: false } } }],
  ['ipc_mode', { container: { type: 'MESOS', linux_info: { ipc_mode: 'PRIVATE' } } }],
  [
    'subset',
    inImage({
      linux_info: { effective_capabilities: { capabilities: ['KILL'] }, bounding_capabilities: {} },
    }),
  ],
]

test('a task with an unenforceable security setting is rejected, and nothing is stored', async () => {
  const { launch, world } = start()
  const defaultExecutor = (more: JsonMap) => ({
    executor: { type: 'DEFAULT', executor_id: { value: 'e' }, ...more },
  })
  for (const [field, task] of [
    ...UNENFORCEABLE,
    ['limits.disk', { limits: { disk: { value: 1 } } }],
    ['health_check.command.user', { health_check: { command: { value: 'true', user: 'nobody' } } }],
    [
      'executor.container.rlimit_info',
      defaultExecutor({ container: { rlimit_info: { rlimits: [{ type: 'RLMT_CPU' }] } } }),
    ],
    ['must not have value', { command: withVariable({ value: 'hunter2' }) }],
    ['could read this secret', { health_check: { command: withVariable({ secret: SECRET }) } }],
  ] as const)
    assert.match(await refusalOf(launch(command('t', task))), field)
  assert.not.ok(world.log.state.workloads.has('f1/t'), 'no workload')
})

test('a custom executor is validated by the same rules as a task', () => {
  for (const [field, more] of [
    ...UNENFORCEABLE,
    ['name', inImage({ network_infos: [{ name: 'private' }] })] as const,
  ]) {
    const executor = { executor_id: { value: 'e' }, command: { value: 'run' }, ...more }
    assert.match(reviewLaunch([{ executor }]).rejections.join(), field)
  }
})

test('a pod-wide Docker parameter is rejected where it would not apply', () => {
  const withParameter = (key: string, value: string, more: JsonMap = {}) =>
    inDocker({ parameters: [{ key, value }], ...more })
  const executor = {
    executor_id: { value: 'e' },
    command: { value: 'run' },
    ...withParameter('net', 'bridge'),
  }
  for (const [tasks, reason] of [
    [[{ executor }], 'parameters net'],
    [[inDocker({}), withParameter('sysctl', 'net.ipv4.ip_forward=0')], 'parameters sysctl'],
    [[withParameter('net', 'host', { network: 'NONE' })], 'network = NONE'],
  ] as const)
    assert.match(reviewLaunch(tasks).rejections.join(), reason)
})

test('a task has only the capabilities that it lists', () => {
  const securityOf = (linux_info: JsonMap) => podOf(inImage({ linux_info })).containers[0]?.security
  assert.equal(securityOf({ effective_capabilities: {} }), { capDrop: ['ALL'] })
  assert.equal(securityOf({ capability_info: { capabilities: ['KILL'] } }), {
    capAdd: ['KILL'],
    capDrop: ['ALL'],
  })
  const bounded = securityOf({ bounding_capabilities: { capabilities: ['KILL', 'SYS_ADMIN'] } })
  assert.equal(
    [bounded?.capAdd, bounded?.capDrop?.includes('NET_RAW'), bounded?.capDrop?.includes('KILL')],
    [undefined, true, false],
  )
})

test('a task with the network NONE has no network', () => {
  assert.equal(podOf(inDocker({ network: 'NONE' })).networks, [])
})

test('a task of the Mesos containerizer runs as the user of its framework, also in an image', () => {
  assert.is(podOf(inImage({}), { ...FRAMEWORK, user: 'nobody' }).containers[0]?.user, 'nobody')
})

test('a task group joins the networks of its default executor', async () => {
  const { launch, world } = start()
  const executor = {
    type: 'DEFAULT',
    executor_id: { value: 'e' },
    container: { network_infos: [{ name: 'back' }] },
  }
  await launch(command('t', { ...inImage({}), executor }))
  assert.equal(world.log.state.workloads.get('f1/t')?.spec.networks, [{ name: 'back', aliases: [] }])
})

test('a secret that is sent by value is encrypted, and is deleted with its framework', async () => {
  const { launch, leave, world } = start()
  await launch(
    command('t', {
      ...withVolume({ type: 'SECRET', secret: SECRET }),
      command: withVariable({ secret: SECRET }),
    }),
  )
  const { workloads, objects } = world.log.state
  const stored = JSON.stringify([[...workloads.values()], [...allObjects({ objects }).values()]])
  for (const text of ['hunter2', SECRET.value.data]) assert.not.match(stored, text)
  const { envFrom, mounts } = workloads.get('f1/t')!.spec.pod.containers[0]!
  const [key, { spec }] = [...allObjects({ objects })].find(([name]) => name.startsWith('config/f1/'))!
  const config = spec.name.slice('f1/'.length)
  assert.equal(envFrom, [{ name: 'PASSWORD', config, kind: 'secret', key: 'value-1' }])
  assert.equal(mounts, [{ path: '/data', source: { config, kind: 'secret' }, subPath: 'value-2' }])
  assert.equal('data' in spec && Object.keys(spec.data), ['value-1', 'value-2'])
  await leave()
  assert.not.ok(world.log.state.objects.has(key), 'the secret is removed')
})

test('an ignored setting is reported in the first status, and by explain', async () => {
  const { launch, report, task, world } = start()
  await launch(command('t', inImage({ linux_info: { shm_size: 512 } })))
  world.settle()
  report('t', 'running')
  assert.match(String(task('t').statuses[0]?.message), 'shm_size has no effect')
  assert.match(reviewManifest(TASKS, world.log.state.workloads.get('f1/t')!).join(), 'shm_size has no effect')
})

test('a task that an earlier version accepted is acknowledged, and keeps its spec', async () => {
  const { launch, report, acknowledge, task, world } = start()
  await launch(command('t', inDocker({})))
  const { spec } = world.log.state.workloads.get('f1/t')!
  const tasks = [command('t', inDocker({ network: 'NONE', volume_driver: 'rexray' }))]
  const manifest = { dialect: 'mesos', text: JSON.stringify({ framework: { id: FRAMEWORK.id }, tasks }) }
  world.log.commit({ type: 'workload/Apply', spec, manifest, checkIndex: null, atMs: AT_MS })
  world.settle()
  report('t', 'running')
  await acknowledge('t')
  assert.is(task('t').acknowledgedCount, 2)
  assert.equal(world.log.state.workloads.get('f1/t')?.spec, spec)
})

test('a port range beyond 65535 is rejected', () => {
  for (const [begin, end] of [
    [2 ** 60, 2 ** 60],
    [65_536, 65_536],
    [9, 1],
  ] as const)
    assert.throws(
      () => podOf({ resources: [{ name: 'ports', ranges: { range: [{ begin, end }] } }] }),
      /port range/,
    )
})

test('a persistent volume is restricted to its role, and is released as soon as its task finishes', async () => {
  const { call, launch, report, world } = await operatorWorld()
  const agent_id = { value: 'peer-ash' }
  const nodes = world.log.state.nodes as Map<NodeId, Node>
  const ash = nodes.get('peer-ash' as NodeId)!
  nodes.set(ash.id, { ...ash, attributes: { 'node.disk': '10' } })
  const disk = { name: 'disk', type: 'SCALAR', scalar: { value: 10 }, role: 'eng', reservation: {} }
  const volume = {
    ...disk,
    disk: { persistence: { id: 'v' }, volume: { mode: 'RW', container_path: 'data' } },
  }
  await call('RESERVE_RESOURCES', { reserve_resources: { agent_id, resources: [disk] } })
  await call('CREATE_VOLUMES', { create_volumes: { agent_id, volumes: [volume] } })
  const check = (task: JsonMap, role: string) => () => checkVolumes(world.log.state, ash.id, [task], [role])
  assert.throws(check({ resources: [volume] }, 'web'), /belongs to the role eng/)
  assert.throws(check({ executor: { resources: [volume] } }, 'web'), /belongs to the role eng/)
  await launch(command('writer', { resources: [volume] }))
  world.settle()
  assert.throws(check({ resources: [volume] }, 'eng'), /no free volume/)
  report('writer', 'running', { state: 'exited', exitCode: 0 })
  assert.not.throws(check({ resources: [volume] }, 'eng'))
})

test.run()
