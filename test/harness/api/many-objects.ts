/** A node with many objects of one kind, and requests for other kinds in the same namespace. */
import assert from 'node:assert'
import { type ApiCluster, startApiCluster } from './api-cluster.ts'
import { ask } from './client.ts'
import { AT_MS, spec } from './world.ts'

const CORE = '/api/v1/namespaces/shop'

export const addWidget = ({ world }: ApiCluster, name: string): void =>
  void world.log.commit({
    type: 'object/Put',
    atMs: AT_MS,
    spec: { type: 'stored', kind: 'widgets', name: `shop/${name}` },
    manifest: { dialect: 'kubernetes', text: JSON.stringify({ metadata: { name, namespace: 'shop' } }) },
    checkIndex: null,
  })

export const startWithWidgets = async (count: number): Promise<ApiCluster> => {
  const cluster = await startApiCluster()
  cluster.world.apply(spec('shop/web'))
  for (let number = 0; number < count; number++) addWidget(cluster, `widget-${number}`)
  return cluster
}

const send = async ({ local }: ApiCluster, method: string, path: string, body?: unknown): Promise<void> => {
  const { status, text } = await ask(local, path, { method, ...(body === undefined ? {} : { body }) })
  assert(status < 300, `${method} ${path}: ${text}`)
}

const document = (kind: string, fields: object) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'one' },
  ...fields,
})

/** In this order, the requests can be repeated. `round` must differ each time. */
export const REQUESTS: Readonly<Record<string, (cluster: ApiCluster, round: number) => unknown>> = {
  'Kubernetes: create a ConfigMap': cluster =>
    send(cluster, 'POST', `${CORE}/configmaps`, document('ConfigMap', { data: { a: 'b' } })),
  'Kubernetes: get a ConfigMap': cluster => send(cluster, 'GET', `${CORE}/configmaps/one`),
  'Kubernetes: list ConfigMaps': cluster => send(cluster, 'GET', `${CORE}/configmaps`),
  'Kubernetes: delete a ConfigMap': cluster => send(cluster, 'DELETE', `${CORE}/configmaps/one`),
  'Kubernetes: create a Service': cluster =>
    send(cluster, 'POST', `${CORE}/services`, document('Service', { spec: { ports: [{ port: 80 }] } })),
  'Kubernetes: delete a Service': cluster => send(cluster, 'DELETE', `${CORE}/services/one`),
  'Kubernetes: list namespaces': cluster => send(cluster, 'GET', '/api/v1/namespaces'),
  'Marathon: deploy an app': (cluster, round) =>
    send(cluster, 'PUT', '/v2/apps/app?force=true', {
      container: { docker: { image: 'nginx' } },
      cpus: 0.1,
      instances: 1 + (round % 2),
    }),
  'Marathon: get an app': cluster => send(cluster, 'GET', '/v2/apps/app'),
  'Marathon: list deployments': cluster => send(cluster, 'GET', '/v2/deployments'),
  'scheduler: scale and plan': ({ world }, round) => {
    world.apply(spec('shop/web', { count: 1 + (round % 2) }))
    world.settle()
  },
}
