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
  const one = await startApiCluster()
  one.world.apply(spec('shop/web'))
  for (let number = 0; number < count; number++) addWidget(one, `widget-${number}`)
  return one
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

/** Run in this order, they can be repeated. `round` differs each time. */
export const REQUESTS: Readonly<Record<string, (one: ApiCluster, round: number) => unknown>> = {
  'Kubernetes: create a ConfigMap': one =>
    send(one, 'POST', `${CORE}/configmaps`, document('ConfigMap', { data: { a: 'b' } })),
  'Kubernetes: get a ConfigMap': one => send(one, 'GET', `${CORE}/configmaps/one`),
  'Kubernetes: list ConfigMaps': one => send(one, 'GET', `${CORE}/configmaps`),
  'Kubernetes: delete a ConfigMap': one => send(one, 'DELETE', `${CORE}/configmaps/one`),
  'Kubernetes: create a Service': one =>
    send(one, 'POST', `${CORE}/services`, document('Service', { spec: { ports: [{ port: 80 }] } })),
  'Kubernetes: delete a Service': one => send(one, 'DELETE', `${CORE}/services/one`),
  'Kubernetes: list namespaces': one => send(one, 'GET', '/api/v1/namespaces'),
  'Marathon: deploy an app': (one, round) =>
    send(one, 'PUT', '/v2/apps/app?force=true', {
      container: { docker: { image: 'nginx' } },
      cpus: 0.1,
      instances: 1 + (round % 2),
    }),
  'Marathon: get an app': one => send(one, 'GET', '/v2/apps/app'),
  'Marathon: list deployments': one => send(one, 'GET', '/v2/deployments'),
  'scheduler: scale and plan': ({ world }, round) => {
    world.apply(spec('shop/web', { count: 1 + (round % 2) }))
    world.settle()
  },
}
