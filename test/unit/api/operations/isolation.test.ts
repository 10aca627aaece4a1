/** Pods with host access require the permission `host-mounts`, however the workload is applied. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { workloadOperations } from '../../../../node/api/operations/workloads.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import type { Caller } from '../../../../node/peers/caller.ts'
import { type ContainerSpec, type WorkloadSpec, weakenedBy } from '../../../../scheduler/index.ts'
import { containers } from '../../../contract/dialects/containers.ts'
import { AT_MS, apiWorld, spec } from '../../../harness/api/world.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const test = suite('isolation')

const PLAIN = spec('web')
const withFields = (facts: Partial<ContainerSpec>, base = PLAIN): WorkloadSpec => ({
  ...base,
  pod: { ...base.pod, containers: [{ ...base.pod.containers[0]!, ...facts }] },
})
const HOST_PATH = withFields({ mounts: [{ path: '/host', source: { hostPath: '/etc' } }] })

const caller = (facts: Partial<Caller>): Caller => ({
  role: 'operator',
  name: 'token/anne',
  from: '10.0.0.9',
  via: null,
  namespace: null,
  grants: [],
  ...facts,
})
const ANNE = caller({})

const start = () => {
  const world = apiWorld(['ash'])
  const deps = world.deps('ash')
  const gateway = createGateway({ consensus: deps.consensus, clock: virtualClock(AT_MS) })
  const unused = () => assert.unreachable('workloads need no other node')
  const others = {
    peers: unused as never,
    survey: unused as never,
    logins: unused as never,
    requestCounts: unused as never,
  }
  const workloads = workloadOperations({ ...deps, gateway, ...others })
  let count = 0
  const callOf = (who: Caller) => ({
    caller: who,
    requestId: `r${++count}`,
    signal: new AbortController().signal,
  })
  const input = (desired: WorkloadSpec) => ({ spec: desired, keepsCount: false, checkIndex: null })
  return { world, workloads, callOf, input }
}

const codeOf = (promise: Promise<unknown>): Promise<string> =>
  promise.then(
    () => 'ok',
    (thrown: Failure) => (thrown instanceof Failure ? thrown.code : String(thrown)),
  )

test('an operator needs host-mounts to apply, dry-run or roll back to a host path', async () => {
  const { world, workloads, callOf, input } = start()
  assert.is(await codeOf(workloads.apply.run(callOf(ANNE), input(HOST_PATH))), 'E_FORBIDDEN')
  assert.is(await codeOf(workloads.planApply.run(callOf(ANNE), input(HOST_PATH))), 'E_FORBIDDEN')
  assert.is(world.log.state.workloads.size, 0, 'a rejected workload is not stored')
  for (const who of [caller({ grants: ['host-mounts'] }), caller({ role: 'admin' })])
    assert.is(await codeOf(workloads.apply.run(callOf(who), input(HOST_PATH))), 'ok')
  assert.is(await codeOf(workloads.apply.run(callOf(ANNE), input({ ...HOST_PATH, count: 2 }))), 'ok')
  assert.is(await codeOf(workloads.apply.run(callOf(ANNE), input(PLAIN))), 'ok')
  const rollback = { name: 'web', version: null }
  assert.is(await codeOf(workloads.rollback.run(callOf(ANNE), rollback)), 'E_FORBIDDEN')
  assert.is(await codeOf(workloads.rollback.run(callOf(caller({ role: 'admin' })), rollback)), 'ok')
})

test('an operator also needs host-mounts for documents of other APIs', async () => {
  const { workloads, callOf } = start()
  const translation = { ...containers, read: () => HOST_PATH }
  const input = { name: 'web', translation, document: { Name: 'web', Image: 'nginx' }, lock: null }
  assert.is(await codeOf(workloads.applyDocument.run(callOf(ANNE), input)), 'E_FORBIDDEN')
  const trusted = caller({ grants: ['host-mounts'] })
  assert.is(await codeOf(workloads.applyDocument.run(callOf(trusted), input)), 'ok')
})

test('any operator may apply a host command, but only host-mounts sets mayReachNode', async () => {
  const { world, workloads, callOf, input } = start()
  const trusted = caller({ grants: ['host-mounts'] })
  const command = (text: string): WorkloadSpec => withFields({ image: null, command: [text] })
  const applied = async (who: Caller, desired: WorkloadSpec): Promise<boolean> => {
    assert.is(await codeOf(workloads.apply.run(callOf(who), input(desired))), 'ok')
    return world.log.state.workloads.get('web')?.spec.pod.mayReachNode === true
  }
  assert.is(await applied(ANNE, command('a')), false)
  const claims = { ...command('a'), pod: { ...command('a').pod, mayReachNode: true as const } }
  assert.is(await applied(ANNE, claims), false, 'a client cannot set mayReachNode')
  assert.is(await applied(trusted, command('a')), true)
  assert.is(
    await applied(ANNE, { ...command('a'), count: 2 }),
    true,
    'scaling by another caller preserves it',
  )
  assert.is(await applied(ANNE, command('b')), false, 'changing the command clears it')
  assert.is(await codeOf(workloads.autoscale.run(callOf(trusted), { name: 'web', autoscale: null })), 'ok')
  assert.is(
    world.log.state.workloads.get('web')?.spec.pod.mayReachNode,
    undefined,
    'an autoscale change does not grant it',
  )
  assert.is(await applied(trusted, PLAIN), false, 'a container with an image does not need it')
})

test('weakenedBy lists exactly the settings that weaken isolation', () => {
  const reasons = (facts: Partial<ContainerSpec>) => weakenedBy(withFields(facts).pod)
  assert.equal(weakenedBy({ ...PLAIN.pod, hostNamespaces: ['pid'] }), ['hostNamespaces pid'])
  const device = { hostPath: '/dev/fuse', path: '/dev/fuse', permissions: 'rwm' }
  const security = {
    privileged: true,
    allowPrivilegeEscalation: true,
    capAdd: ['SYS_ADMIN'],
    devices: [device],
    profiles: ['seccomp=unconfined'],
  } as const
  assert.equal(reasons({ security }), [
    'privileged',
    'capability SYS_ADMIN',
    'device /dev/fuse',
    'profile seccomp',
  ])
  // A host command could escalate its privileges on the host.
  const escalation = { security: { allowPrivilegeEscalation: true } } as const
  assert.equal(reasons({ ...escalation, image: null }), ['allowPrivilegeEscalation'])
  assert.equal(reasons(escalation), [])
  assert.equal(reasons({ dockerOptions: { CgroupParent: 'system.slice', Runtime: 'runsc', ShmSize: 1 } }), [
    'CgroupParent',
    'Runtime',
  ])
  assert.equal(
    reasons({
      security: { capDrop: ['ALL'], readOnlyRootFilesystem: true, profiles: ['no-new-privileges'] },
      dockerOptions: {
        LogConfig: { Type: 'local', Config: {} },
        Init: true,
        PidsLimit: 100,
        CgroupParent: '',
      },
      mounts: [{ path: '/data', source: { volume: 'data' } }],
    }),
    [],
  )
})

test('a namespaced caller cannot mount volumes of another namespace', async () => {
  const { workloads, callOf, input } = start()
  const source = { volume: 'data', namespace: 'prod' }
  const desired = withFields({ mounts: [{ path: '/data', source }] }, spec('test/web'))
  assert.is(
    await codeOf(workloads.apply.run(callOf(caller({ namespace: 'test' })), input(desired))),
    'E_FORBIDDEN',
  )
  assert.is(await codeOf(workloads.apply.run(callOf(ANNE), input(desired))), 'ok')
})

test.run()
