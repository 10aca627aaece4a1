/** HorizontalPodAutoscalers: what they say is what scales the workload, whichever client has said it. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { Autoscale, WorkloadSpec } from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { type ApiResponse, ask, type Endpoint } from '../../harness/api/client.ts'

const scaling = suite('HorizontalPodAutoscalers')
scaling.after.each(closeAll)

const APPS = '/apis/apps/v1/namespaces/default'
const V2 = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers'
const V1 = V2.replace('v2', 'v1')

type Shown = {
  readonly spec: Readonly<Record<string, unknown>>
  readonly metadata: { readonly resourceVersion: string }
  readonly status: {
    readonly currentReplicas: number
    readonly desiredReplicas: number
    readonly currentMetrics: readonly unknown[]
    readonly conditions: readonly {
      readonly type: string
      readonly status: string
      readonly reason: string
      readonly message: string
    }[]
  }
}

const send = async (
  door: Endpoint,
  method: string,
  path: string,
  body?: unknown,
  type = 'json',
): Promise<ApiResponse> => {
  const headers = { 'content-type': `application/${type}` }
  const answer = await ask(door, path, { method, headers, ...(body === undefined ? {} : { body }) })
  assert.ok(answer.status < 300, `${method} ${path} answers ${answer.text}`)
  return answer
}

const controller = (kind: string, more: object = {}, resources: object = {}) => ({
  apiVersion: 'apps/v1',
  kind,
  metadata: { name: 'web' },
  spec: {
    ...more,
    selector: { matchLabels: { app: 'web' } },
    template: {
      metadata: { labels: { app: 'web' } },
      spec: { containers: [{ name: 'main', image: 'nginx', resources }] },
    },
  },
})

const resource = (name: string, target: object) => ({ type: 'Resource', resource: { name, target } })
const cpu = (averageUtilization: number) => resource('cpu', { type: 'Utilization', averageUtilization })

const autoscaler = (spec: object = {}, kind = 'Deployment', name = 'web') => ({
  apiVersion: 'autoscaling/v2',
  kind: 'HorizontalPodAutoscaler',
  metadata: { name },
  spec: {
    scaleTargetRef: { apiVersion: 'apps/v1', kind, name: 'web' },
    minReplicas: 2,
    maxReplicas: 10,
    metrics: [cpu(70)],
    ...spec,
  },
})

const specIn = async (door: Endpoint): Promise<WorkloadSpec> => {
  const [workload] = (await send(door, 'GET', '/tutti/v1/workloads/web')).items<{ spec: WorkloadSpec }>()
  return workload!.spec
}

const scalingOf = async (door: Endpoint): Promise<Autoscale | undefined> => (await specIn(door)).autoscale

const shownIn = async (door: Endpoint, path = `${V2}/web`): Promise<Shown> =>
  (await send(door, 'GET', path)).json<Shown>()

const reasonsIn = async (door: Endpoint): Promise<readonly string[]> =>
  (await shownIn(door)).status.conditions.map(({ type, status, reason }) => `${type} ${status} ${reason}`)

for (const [kind, plural] of [
  ['Deployment', 'deployments'],
  ['StatefulSet', 'statefulsets'],
  ['ReplicaSet', 'replicasets'],
] as const)
  scaling(`one for a ${kind} sets how it scales itself, until it is deleted`, async () => {
    const { local } = await startApiCluster()
    await send(local, 'POST', `${APPS}/${plural}`, controller(kind))
    const behavior = { scaleDown: { stabilizationWindowSeconds: 60 } }
    const made = await send(local, 'POST', V2, autoscaler({ behavior }, kind))
    assert.is(made.headers.warning, undefined, 'all of it has its effect')
    assert.equal(await scalingOf(local), { min: 2, max: 10, cpuPercent: 70, downAfterMs: 60_000 })
    const { status } = await shownIn(local)
    assert.equal([status.currentReplicas, status.desiredReplicas], [2, 2])
    assert.equal(await reasonsIn(local), [
      'AbleToScale True SucceededGetScale',
      'ScalingActive False FailedGetResourceMetric',
    ])
    await send(local, 'PATCH', `${V2}/web`, { spec: { maxReplicas: 4 } }, 'merge-patch+json')
    assert.is((await scalingOf(local))?.max, 4)
    await send(local, 'DELETE', `${V2}/web`)
    const after = await specIn(local)
    assert.equal([after.autoscale, after.count], [undefined, 2], 'the number of pods stays')
  })

scaling('one that is there first waits for its target, also when that is made anew', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', V2, autoscaler())
  const [condition] = (await shownIn(local)).status.conditions
  assert.equal(
    [condition?.type, condition?.status, condition?.reason, condition?.message],
    [
      'AbleToScale',
      'False',
      'FailedGetScale',
      'the HPA controller was unable to get the target\'s current scale: deployments.apps "web" not found',
    ],
  )
  for (const round of ['first', 'second']) {
    await send(local, 'POST', `${APPS}/deployments`, controller('Deployment'))
    assert.is((await scalingOf(local))?.cpuPercent, 70, `the ${round} target follows it`)
    assert.is((await specIn(local)).count, 2)
    await send(local, 'DELETE', `${APPS}/deployments/web`)
  }
})

scaling('v1 has one target, and leaves alone what it cannot say', async () => {
  const { local } = await startApiCluster()
  await send(
    local,
    'POST',
    `${APPS}/deployments`,
    controller('Deployment', {}, { limits: { memory: '1Gi' } }),
  )
  const { metrics, ...spec } = autoscaler().spec
  const old = { ...autoscaler(), apiVersion: 'autoscaling/v1' }
  await send(local, 'POST', V1, { ...old, spec: { ...spec, targetCPUUtilizationPercentage: 50 } })
  assert.equal(await scalingOf(local), { min: 2, max: 10, cpuPercent: 50 })
  const memory = resource('memory', { type: 'Utilization', averageUtilization: 60 })
  await send(local, 'PATCH', `${V2}/web`, { spec: { metrics: [cpu(50), memory] } }, 'merge-patch+json')
  await send(
    local,
    'PATCH',
    `${V1}/web`,
    { spec: { targetCPUUtilizationPercentage: 90 } },
    'merge-patch+json',
  )
  assert.equal(await scalingOf(local), { min: 2, max: 10, cpuPercent: 90, memoryPercent: 60 })
  assert.is((await shownIn(local, `${V1}/web`)).spec.targetCPUUtilizationPercentage, 90)
})

scaling('an average value is compared with what pods request, also when that changes', async () => {
  const { local } = await startApiCluster()
  const requests = (amount: string) => ({ requests: { cpu: amount } })
  await send(local, 'POST', `${APPS}/deployments`, controller('Deployment', {}, requests('500m')))
  const metrics = [resource('cpu', { type: 'AverageValue', averageValue: '250m' })]
  await send(local, 'POST', V2, autoscaler({ metrics }))
  assert.is((await scalingOf(local))?.cpuPercent, 50)
  await send(local, 'PUT', `${APPS}/deployments/web`, controller('Deployment', {}, requests('1')))
  assert.is((await scalingOf(local))?.cpuPercent, 25)
  assert.equal((await shownIn(local)).spec.metrics, metrics)
})

scaling('what has no effect is told at once, and stays in the status', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', `${APPS}/deployments`, controller('Deployment'))
  const pods = {
    type: 'Pods',
    pods: { metric: { name: 'requests' }, target: { type: 'AverageValue', averageValue: '10' } },
  }
  const policies = [{ type: 'Pods', value: 1, periodSeconds: 60 }]
  const made = await send(
    local,
    'POST',
    V2,
    autoscaler({ metrics: [pods], behavior: { scaleUp: { policies } } }),
  )
  assert.match(
    String(made.headers.warning),
    /metrics of the type Pods are not supported.*policies of scaleUp are not supported/,
  )
  assert.is(await scalingOf(local), undefined)
  assert.equal((await reasonsIn(local)).slice(1), [
    'ScalingActive False InvalidMetricSourceType',
    'FullyEffective False NotSupported',
  ])
  const memory = resource('memory', { type: 'Utilization', averageUtilization: 60 })
  const changed = await send(local, 'PUT', `${V2}/web`, autoscaler({ metrics: [cpu(70), memory] }))
  assert.match(
    String(changed.headers.warning),
    /a memory target requires containers with a memory request or limit/,
  )
  assert.equal(await scalingOf(local), { min: 2, max: 10, cpuPercent: 70 })
})

scaling('it shows what tutti autoscale has changed, and keeps what only that can say', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', `${APPS}/deployments`, controller('Deployment'))
  await send(local, 'POST', V2, autoscaler())
  const { resourceVersion } = (await shownIn(local)).metadata
  const apply = async (autoscale: object | undefined): Promise<void> => {
    const { autoscale: _, ...spec } = await specIn(local)
    await send(local, 'POST', '/tutti/v1/workloads', { spec: { ...spec, ...(autoscale && { autoscale }) } })
  }
  await apply({ min: 3, max: 20, cpu: '40%', connections: 50 })
  const { spec, metadata } = await shownIn(local)
  assert.equal([spec.minReplicas, spec.maxReplicas, spec.metrics], [3, 20, [cpu(40)]])
  assert.ok(Number(metadata.resourceVersion) > Number(resourceVersion), 'clients see that it has changed')
  await send(local, 'PATCH', `${V2}/web`, { spec: { maxReplicas: 9 } }, 'merge-patch+json')
  assert.equal(await scalingOf(local), { min: 3, max: 9, cpuPercent: 40, connections: 50 })
  await apply(undefined)
  assert.is((await reasonsIn(local))[1], 'ScalingActive False ScalingDisabled')
  await send(local, 'PUT', `${APPS}/deployments/web`, controller('Deployment', {}, { limits: { cpu: '1' } }))
  assert.is(await scalingOf(local), undefined, 'an update does not turn it on again')
})

scaling('a Deployment keeps the number that its load needs, with or without replicas', async () => {
  const { local, consensus } = await startApiCluster()
  await send(local, 'POST', `${APPS}/deployments`, controller('Deployment', { replicas: 3 }))
  await send(local, 'POST', V2, autoscaler())
  const grow = {
    type: 'workload/Autoscale',
    name: 'web',
    count: 7,
    reason: 'load',
    atMs: Date.now(),
  } as const
  await consensus.submit(grow, { timeoutMs: 1_000 })
  const selector = 'fieldSelector=involvedObject.kind%3DHorizontalPodAutoscaler'
  const [event] = (await ask(local, `/api/v1/namespaces/default/events?${selector}`)).items<{
    readonly reason: string
    readonly message: string
  }>()
  assert.equal([event?.reason, event?.message], ['SuccessfulRescale', 'New size: 7; reason: load'])
  for (const replicas of [{}, { replicas: 3 }]) {
    await send(
      local,
      'PATCH',
      `${APPS}/deployments/web`,
      controller('Deployment', replicas),
      'merge-patch+json',
    )
    assert.is((await specIn(local)).count, 7)
  }
  const scale = {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name: 'web' },
    spec: { replicas: 5 },
  }
  await send(local, 'PUT', `${APPS}/deployments/web/scale`, scale)
  assert.is((await specIn(local)).count, 5, 'kubectl scale chooses where it goes on')
  await send(local, 'PUT', `${APPS}/deployments/web/scale`, { ...scale, spec: { replicas: 0 } })
  assert.is((await reasonsIn(local))[1], 'ScalingActive False ScalingDisabled')
  await send(local, 'PATCH', `${V2}/web`, { spec: { maxReplicas: 9 } }, 'merge-patch+json')
  assert.is((await specIn(local)).count, 0, 'a workload without pods stays so')
})

scaling('tables and documents tell what pods use now', async () => {
  const { local, world, consensus } = await startApiCluster()
  await send(
    local,
    'POST',
    `${APPS}/deployments`,
    controller('Deployment', {}, { requests: { cpu: '200m' } }),
  )
  await send(local, 'POST', V2, autoscaler())
  world.settle()
  const running = { name: 'main', image: 'nginx', runtimeId: 'c1', state: 'running', exitCode: null } as const
  for (const { id } of consensus.state().pods.values()) world.report({ id, containers: [running] })
  assert.is((await reasonsIn(local))[1], 'ScalingActive True ValidMetricFound')
  const current = { averageUtilization: 50, averageValue: '100m' }
  assert.equal((await shownIn(local)).status.currentMetrics, [
    { type: 'Resource', resource: { name: 'cpu', current } },
  ])
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  for (const path of [V1, V2]) {
    const table = await ask(local, path, { headers: { accept } })
    const [row] = table.json<{ rows: readonly { cells: readonly string[] }[] }>().rows
    assert.equal(row?.cells.slice(0, 6), ['web', 'Deployment/web', 'cpu: 50%/70%', '2', '10', '2'])
  }
})

scaling('of two for one workload, the last one written holds, and then the other', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', `${APPS}/deployments`, controller('Deployment'))
  await send(local, 'POST', V2, autoscaler())
  const second = await send(local, 'POST', V2, autoscaler({ maxReplicas: 5 }, 'Deployment', 'second'))
  assert.match(String(second.headers.warning), /web scales the same pods/)
  assert.is((await scalingOf(local))?.max, 5)
  await send(local, 'DELETE', `${V2}/second`)
  assert.is((await scalingOf(local))?.max, 10)
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'other' }
  await send(local, 'PATCH', `${V2}/web`, { spec: { scaleTargetRef } }, 'merge-patch+json')
  assert.is(await scalingOf(local), undefined, 'it means another workload')
})

scaling('one that changes its target leaves the former one to the other object', async () => {
  const { local } = await startApiCluster()
  const other = { ...controller('Deployment'), metadata: { name: 'other' } }
  for (const document of [controller('Deployment'), other])
    await send(local, 'POST', `${APPS}/deployments`, document)
  await send(local, 'POST', V2, autoscaler())
  await send(local, 'POST', V2, autoscaler({ maxReplicas: 5 }, 'Deployment', 'second'))
  const scaleTargetRef = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'other' }
  await send(local, 'PATCH', `${V2}/second`, { spec: { scaleTargetRef } }, 'merge-patch+json')
  assert.is((await scalingOf(local))?.max, 10)
})

scaling('a change by v1 adds no target to one that v1 cannot say', async () => {
  const { local } = await startApiCluster()
  await send(
    local,
    'POST',
    `${APPS}/deployments`,
    controller('Deployment', {}, { limits: { memory: '1Gi' } }),
  )
  const memory = resource('memory', { type: 'Utilization', averageUtilization: 60 })
  await send(local, 'POST', V2, autoscaler({ metrics: [memory] }))
  await send(local, 'PATCH', `${V1}/web`, { spec: { maxReplicas: 4 } }, 'merge-patch+json')
  assert.equal(await scalingOf(local), { min: 2, max: 4, memoryPercent: 60 })
})

scaling('impossible limits are refused', async () => {
  const { local } = await startApiCluster()
  const answer = await ask(local, V2, { method: 'POST', body: autoscaler({ minReplicas: 11 }) })
  assert.is(answer.status, 422)
  assert.match(
    answer.text,
    'spec.maxReplicas: Invalid value: 10: must be greater than or equal to `minReplicas`',
  )
})

scaling('a metric without a target is refused', async () => {
  const { local } = await startApiCluster()
  for (const [metric, why] of [
    [{ type: 'Resource' }, /metrics\[0\].resource: Required value/],
    [{ type: 'Resource', resource: { name: 'cpu' } }, /must set either a target raw value or a target/],
    [{ type: 'Pods', resource: { name: 'cpu' } }, /must populate the given metric source only/],
  ] as const) {
    const answer = await ask(local, V2, { method: 'POST', body: autoscaler({ metrics: [metric] }) })
    assert.is(answer.status, 422, answer.text)
    assert.match(answer.text, why)
  }
})

scaling.run()
