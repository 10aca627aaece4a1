/** Namespace quotas also apply to standalone containers that Docker clients start. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createGateway } from '../../../../node/api/gateway/gateway.ts'
import { containerOperations } from '../../../../node/api/operations/containers.ts'
import { withinLimits } from '../../../../node/api/operations/limits/limits.ts'
import { quotaOperations } from '../../../../node/api/operations/limits/quotas.ts'
import type { Caller } from '../../../../node/peers/caller.ts'
import { AT_MS, apiWorld, spec } from '../../../harness/api/world.ts'
import { virtualClock } from '../../../harness/virtual-clock.ts'

const ANNE: Caller = {
  role: 'operator',
  name: 'token/anne',
  from: null,
  via: null,
  namespace: null,
  grants: [],
}

const start = () => {
  const world = apiWorld(['ash'])
  const deps = world.deps('ash')
  const gateway = createGateway({ consensus: deps.consensus, clock: virtualClock(AT_MS) })
  const unused = () => assert.unreachable('this needs no other node')
  const others = {
    peers: unused as never,
    survey: unused as never,
    logins: unused as never,
    requestCounts: unused as never,
  }
  let count = 0
  const call = (caller = ANNE) => ({
    caller,
    requestId: `r${++count}`,
    signal: new AbortController().signal,
  })
  return { world, deps: { ...deps, gateway, ...others }, call }
}

test('a container that would exceed a quota does not start', async () => {
  const { world, deps, call } = start()
  const containers = containerOperations(deps)

  const document = { metadata: { name: 'small' }, spec: { hard: { pods: '1' } } }
  world.log.commit({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'resourcequotas', name: 'small' },
    manifest: { dialect: 'kubernetes', text: JSON.stringify(document) },
    checkIndex: null,
    atMs: AT_MS,
  })
  for (const name of ['first', 'second']) {
    world.apply(spec(name))
    await containers.stop.run(call(), { name })
  }
  await containers.start.run(call(), { name: 'first' })
  await containers.start.run(call(), { name: 'second' }).then(
    () => assert.unreachable('the quota allows only one pod'),
    thrown => assert.match(String(thrown), /exceeded quota: small, requested: pods=1, used: pods=1/),
  )
  assert.is(world.log.state.workloads.get('second')?.stopped, true)
})

test("a workload that enters a quota's scope is charged for all its pods", () => {
  const world = apiWorld(['ash'])
  const hard = { pods: '2' }
  const document = { metadata: { name: 'paid' }, spec: { hard, scopes: ['NotBestEffort'] } }
  world.log.commit({
    type: 'object/Put',
    spec: { type: 'stored', kind: 'resourcequotas', name: 'paid' },
    manifest: { dialect: 'kubernetes', text: JSON.stringify(document) },
    checkIndex: null,
    atMs: AT_MS,
  })
  const reserving = spec('web', { count: 3 })
  const containers = reserving.pod.containers.map(container => ({
    ...container,
    resources: { cpuMillis: 0, memoryBytes: 0 },
  }))
  world.apply({ ...reserving, pod: { ...reserving.pod, containers } })
  const { state } = world.log
  assert.throws(
    () => withinLimits(state, state.workloads.get('web')!, { spec: reserving }),
    /exceeded quota: paid, requested: pods=3, used: pods=0, limited: pods=2/,
  )
})

test('a quota needs no Kubernetes manifest, and replaces one that a released version stored', async () => {
  const { world, deps, call } = start()
  const quotas = quotaOperations(deps)
  const input = { name: 'prod/small', labels: {}, lock: null }
  await quotas.put.run(call(), { ...input, quota: { hard: { pods: '1' }, scopes: [] } })
  const two = spec('prod/web', { count: 2 })
  assert.throws(() => withinLimits(world.log.state, null, { spec: two }), /exceeded quota: small/)

  const document = { metadata: { name: 'small', namespace: 'prod' }, spec: { hard: { pods: '9' } } }
  const manifest = { dialect: 'kubernetes', text: JSON.stringify(document) }
  const row = { type: 'stored', kind: 'resourcequotas', name: 'prod/small' } as const
  world.log.commit({ type: 'object/Put', spec: row, manifest, checkIndex: null, atMs: AT_MS })
  withinLimits(world.log.state, null, { spec: two })
  await quotas.put.run(call(), { ...input, quota: { hard: { pods: '3' }, scopes: [] } })
  world.apply(two)
  const [quota] = await quotas.list.run(call(), undefined)
  assert.equal([quota?.name, quota?.hard, quota?.used.pods], ['prod/small', { pods: '3' }, 2])
  assert.equal(await quotas.list.run(call({ ...ANNE, namespace: 'test' }), undefined), [])

  await quotas.remove.run(call(), { name: 'prod/small' })
  withinLimits(world.log.state, null, { spec: spec('prod/web', { count: 10 }) })
})

test('a quota with an invalid quantity is rejected', async () => {
  const { world, deps, call } = start()
  const quota = { hard: { cpu: 'much' }, scopes: [] }
  await quotaOperations(deps)
    .put.run(call(), { name: 'small', labels: {}, lock: null, quota })
    .then(
      () => assert.unreachable('the quantity is invalid'),
      thrown => assert.match(String(thrown), /"much" is not a valid quantity of cpu/),
    )
  assert.is(world.log.state.objects.size, 0)
})

test.run()
