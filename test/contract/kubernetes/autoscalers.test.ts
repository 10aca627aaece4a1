/** HorizontalPodAutoscalers (HPAs) mirror the autoscale settings of their workload, whichever client changes them. */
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

type Hpa = {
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
  endpoint: Endpoint,
  method: string,
  path: string,
  body?: unknown,
  type = 'json',
): Promise<ApiResponse> => {
  const headers = { 'content-type': `application/${type}` }
  const response = await ask(endpoint, path, { method, headers, ...(body === undefined ? {} : { body }) })
  assert.ok(response.status < 300, `${method} ${path} returned ${response.text}`)
  return response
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

const fetchSpec = async (endpoint: Endpoint): Promise<WorkloadSpec> => {
  const [workload] = (await send(endpoint, 'GET', '/tutti/v1/workloads/web')).items<{ spec: WorkloadSpec }>()
  return workload!.spec
}

const scalingOf = async (endpoint: Endpoint): Promise<Autoscale | undefined> =>
  (await fetchSpec(endpoint)).autoscale

const fetchHpa = async (endpoint: Endpoint, path = `${V2}/web`): Promise<Hpa> =>
  (await send(endpoint, 'GET', path)).json<Hpa>()

const fetchReasons = async (endpoint: Endpoint): Promise<readonly string[]> =>
  (await fetchHpa(endpoint)).status.conditions.map(
    ({ type, status, reason }) => `${type} ${status} ${reason}`,
  )

for (const [kind, plural] of [
  ['Deployment', 'deployments'],
  ['StatefulSet', 'statefulsets'],
  ['ReplicaSet', 'replicasets'],
] as const)
  scaling(`an HPA configures autoscaling of a ${kind} until the HPA is deleted`, async () => {
    const { local } = await startApiCluster()
    await send(local, 'POST', `${APPS}/${plural}`, controller(kind))
    const behavior = { scaleDown: { stabilizationWindowSeconds: 60 } }
    const created = await send(local, 'POST', V2, autoscaler({ behavior }, kind))
    assert.is(created.headers.warning, undefined, 'every field is supported')
    assert.equal(await scalingOf(local), { min: 2, max: 10, cpuPercent: 70, downAfterMs: 60_000 })
    const { status } = await fetchHpa(local)
    assert.equal([status.currentReplicas, status.desiredReplicas], [2, 2])
    assert.equal(await fetchReasons(local), [
      'AbleToScale True SucceededGetScale',
      'ScalingActive False FailedGetResourceMetric',
    ])
    await send(local, 'PATCH', `${V2}/web`, { spec: { maxReplicas: 4 } }, 'merge-patch+json')
    assert.is((await scalingOf(local))?.max, 4)
    await send(local, 'DELETE', `${V2}/web`)
    const after = await fetchSpec(local)
    assert.equal([after.autoscale, after.count], [undefined, 2], 'the replica count is unchanged')
  })

scaling('an HPA created before its target applies once the target is created or recreated', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', V2, autoscaler())
  const [condition] = (await fetchHpa(local)).status.conditions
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
    assert.is((await scalingOf(local))?.cpuPercent, 70, `the HPA applies to the ${round} target`)
    assert.is((await fetchSpec(local)).count, 2)
    await send(local, 'DELETE', `${APPS}/deployments/web`)
  }
})

scaling('autoscaling/v1 sets the CPU target, and preserves metrics that it cannot express', async () => {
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
  assert.is((await fetchHpa(local, `${V1}/web`)).spec.targetCPUUtilizationPercentage, 90)
})

scaling('an AverageValue target is converted using pod requests, also when they change', async () => {
  const { local } = await startApiCluster()
  const requests = (amount: string) => ({ requests: { cpu: amount } })
  await send(local, 'POST', `${APPS}/deployments`, controller('Deployment', {}, requests('500m')))
  const metrics = [resource('cpu', { type: 'AverageValue', averageValue: '250m' })]
  await send(local, 'POST', V2, autoscaler({ metrics }))
  assert.is((await scalingOf(local))?.cpuPercent, 50)
  await send(local, 'PUT', `${APPS}/deployments/web`, controller('Deployment', {}, requests('1')))
  assert.is((await scalingOf(local))?.cpuPercent, 25)
  assert.equal((await fetchHpa(local)).spec.metrics, metrics)
})

scaling('unsupported settings produce a warning and a status condition', async () => {
  const { local } = await startApiCluster()
  await send(local, 'POST', `${APPS}/deployments`, controller('Deployment'))
  const pods = {
    type: 'Pods',
    pods: { metric: { name: 'requests' }, target: { type: 'AverageValue', averageValue: '10' } },
  }
  const policies = [{ type: 'Pods', value: 1, periodSeconds: 60 }]
  const created = await send(
    local,
    'POST',
    V2,
    autoscaler({ metrics: [pods], behavior: { scaleUp: { policies } } }),
  )
  assert.match(
    String(created.headers.warning),
    /metrics of the type Pods are not supported.*policies of scaleUp are not supported/,
  )
  assert.is(await scalingOf(local), undefined)
  assert.equal((await fetchReasons(local)).slice(1), [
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

scaling(
  'an HPA reflects changes by tutti autoscale, and preserves settings that it cannot express',
  async () => {
    const { local } = await startApiCluster()
    await send(local, 'POST', `${APPS}/deployments`, controller('Deployment'))
    await send(local, 'POST', V2, autoscaler())
    const { resourceVersion } = (await fetchHpa(local)).metadata
    const apply = async (autoscale: object | undefined): Promise<void> => {
      const { autoscale: _, ...spec } = await fetchSpec(local)
      await send(local, 'POST', '/tutti/v1/workloads', { spec: { ...spec, ...(autoscale && { autoscale }) } })
    }
    await apply({ min: 3, max: 20, cpu: '40%', connections: 50 })
    const { spec, metadata } = await fetchHpa(local)
    assert.equal([spec.minReplicas, spec.maxReplicas, spec.metrics], [3, 20, [cpu(40)]])
    assert.ok(Number(metadata.resourceVersion) > Number(resourceVersion), 'the resourceVersion increases')
    await send(local, 'PATCH', `${V2}/web`, { spec: { maxReplicas: 9 } }, 'merge-patch+json')
    assert.equal(await scalingOf(local), { min: 3, max: 9, cpuPercent: 40, connections: 50 })
    await apply(undefined)
    assert.is((await fetchReasons(local))[1], 'ScalingActive False ScalingDisabled')
    await send(
      local,
      'PUT',
      `${APPS}/deployments/web`,
      controller('Deployment', {}, { limits: { cpu: '1' } }),
    )
    assert.is(await scalingOf(local), undefined, 'an update does not re-enable autoscaling')
  },
)

scaling('updating a Deployment keeps its autoscaled count, with or without spec.replicas', async () => {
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
    assert.is((await fetchSpec(local)).count, 7)
  }
  const scale = {
    apiVersion: 'autoscaling/v1',
    kind: 'Scale',
    metadata: { name: 'web' },
    spec: { replicas: 5 },
  }
  await send(local, 'PUT', `${APPS}/deployments/web/scale`, scale)
  assert.is((await fetchSpec(local)).count, 5, 'kubectl scale sets the current count')
  await send(local, 'PUT', `${APPS}/deployments/web/scale`, { ...scale, spec: { replicas: 0 } })
  assert.is((await fetchReasons(local))[1], 'ScalingActive False ScalingDisabled')
  await send(local, 'PATCH', `${V2}/web`, { spec: { maxReplicas: 9 } }, 'merge-patch+json')
  assert.is((await fetchSpec(local)).count, 0, 'a workload scaled to zero stays at zero')
})

scaling('tables and status report current pod usage', async () => {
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
  assert.is((await fetchReasons(local))[1], 'ScalingActive True ValidMetricFound')
  const current = { averageUtilization: 50, averageValue: '100m' }
  assert.equal((await fetchHpa(local)).status.currentMetrics, [
    { type: 'Resource', resource: { name: 'cpu', current } },
  ])
  const accept = 'application/json;as=Table;v=v1;g=meta.k8s.io'
  for (const path of [V1, V2]) {
    const table = await ask(local, path, { headers: { accept } })
    const [row] = table.json<{ rows: readonly { cells: readonly string[] }[] }>().rows
    assert.equal(row?.cells.slice(0, 6), ['web', 'Deployment/web', 'cpu: 50%/70%', '2', '10', '2'])
  }
})

scaling(
  'of two HPAs for one workload the last written wins, and deleting it restores the other',
  async () => {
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
    assert.is(await scalingOf(local), undefined, 'the HPA targets another workload')
  },
)

scaling('when an HPA changes its target, the other HPA of the previous target takes over', async () => {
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

scaling('an autoscaling/v1 update adds no CPU target to a memory-only HPA', async () => {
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

scaling('minReplicas above maxReplicas is rejected', async () => {
  const { local } = await startApiCluster()
  const response = await ask(local, V2, { method: 'POST', body: autoscaler({ minReplicas: 11 }) })
  assert.is(response.status, 422)
  assert.match(
    response.text,
    'spec.maxReplicas: Invalid value: 10: must be greater than or equal to `minReplicas`',
  )
})

scaling('a metric without a target is rejected', async () => {
  const { local } = await startApiCluster()
  for (const [metric, why] of [
    [{ type: 'Resource' }, /metrics\[0\].resource: Required value/],
    [{ type: 'Resource', resource: { name: 'cpu' } }, /must set either a target raw value or a target/],
    [{ type: 'Pods', resource: { name: 'cpu' } }, /must populate the given metric source only/],
  ] as const) {
    const response = await ask(local, V2, { method: 'POST', body: autoscaler({ metrics: [metric] }) })
    assert.is(response.status, 422, response.text)
    assert.match(response.text, why)
  }
})

scaling.run()
