/** Client requests whose handlers submit several writes, with one case for each such handler. */
import type { Json } from '../../../node/api/manifests/json.ts'

export type Sent = readonly [
  method: string,
  path: string,
  body?: Json,
  headers?: Readonly<Record<string, string>>,
]
export type Case = { readonly before: readonly Sent[]; readonly request: Sent }

const APPS = '/apis/apps/v1/namespaces/default'
const CORE = '/api/v1/namespaces/default'
const SCALING = '/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers'

const labels = { app: 'web' }
const containers = (image: string) => [
  { name: 'main', image, resources: { requests: { cpu: '100m', memory: '1Mi' } } },
]
const template = (image = 'nginx') => ({ metadata: { labels }, spec: { containers: containers(image) } })
const deployment = (spec: object = {}, image = 'nginx') => ({
  apiVersion: 'apps/v1',
  kind: 'Deployment',
  metadata: { name: 'web' },
  spec: { replicas: 2, selector: { matchLabels: labels }, template: template(image), ...spec },
})
const created = (spec?: object): Sent => ['POST', `${APPS}/deployments`, deployment(spec)]
const scaler: Sent = [
  'POST',
  SCALING,
  {
    apiVersion: 'autoscaling/v2',
    kind: 'HorizontalPodAutoscaler',
    metadata: { name: 'web' },
    spec: {
      scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' },
      minReplicas: 2,
      maxReplicas: 5,
      metrics: [
        {
          type: 'Resource',
          resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 50 } },
        },
      ],
    },
  },
]
const service: Sent = [
  'POST',
  `${CORE}/services`,
  { apiVersion: 'v1', kind: 'Service', metadata: { name: 'db' }, spec: { ports: [{ port: 5432 }] } },
]
const endpoints: Sent = [
  'POST',
  `${CORE}/endpoints`,
  {
    apiVersion: 'v1',
    kind: 'Endpoints',
    metadata: { name: 'db' },
    subsets: [{ addresses: [{ ip: '192.0.2.7' }], ports: [{ port: 5432 }] }],
  },
]
const withClaims = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: {
    replicas: 2,
    serviceName: 'db',
    selector: { matchLabels: labels },
    template: {
      metadata: { labels },
      spec: {
        containers: [{ ...containers('postgres')[0]!, volumeMounts: [{ name: 'data', mountPath: '/data' }] }],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      },
    ],
  },
}
const MERGE = { 'content-type': 'application/merge-patch+json' }
const container: Sent = [
  'POST',
  '/v1.41/containers/create?name=box',
  { Image: 'busybox', Cmd: ['sleep', '9'] },
]
const auth = Buffer.from(JSON.stringify({ username: 'a', password: 'b' })).toString('base64url')

const joinToken: Sent = ['POST', '/tutti/v1/tokens', { kind: 'join', name: 'docker-swarm', uses: null }]
const named = (name: string): Sent => ['POST', `/v1.41/images/busybox/tag?repo=${name}&tag=1`]

export const CASES: Readonly<Record<string, Case>> = {
  'kubectl apply of a Deployment that is changed and paused': {
    before: [created()],
    request: ['PUT', `${APPS}/deployments/web`, deployment({ paused: true }, 'nginx:2')],
  },
  'kubectl apply of a Deployment that is changed and resumed': {
    before: [created({ paused: true })],
    request: ['PUT', `${APPS}/deployments/web`, deployment({ paused: false }, 'nginx:2')],
  },
  'kubectl delete of the ReplicaSet of a Deployment': {
    before: [created()],
    request: ['DELETE', `${APPS}/replicasets?labelSelector=app%3Dweb`],
  },
  'kubectl scale of a workload that tutti has created and stopped': {
    before: [
      [
        'POST',
        '/tutti/v1/workloads',
        { spec: { name: 'web', count: 2, pod: { containers: [{ image: 'nginx' }] } } },
      ],
      ['POST', '/tutti/v1/workloads/web/stop', {}],
    ],
    request: [
      'PUT',
      `${APPS}/deployments/web/scale`,
      { apiVersion: 'autoscaling/v1', kind: 'Scale', metadata: { name: 'web' }, spec: { replicas: 3 } },
    ],
  },
  'kubectl create of a paused Deployment': { before: [], request: created({ paused: true }) },
  'kubectl create of a Deployment that has an autoscaler': { before: [scaler], request: created() },
  'kubectl autoscale': { before: [created()], request: scaler },
  'kubectl delete hpa': { before: [created(), scaler], request: ['DELETE', `${SCALING}/web`] },
  'kubectl delete of a StatefulSet with claims': {
    before: [['POST', `${APPS}/statefulsets`, withClaims]],
    request: ['DELETE', `${APPS}/statefulsets/db`],
  },
  'kubectl patch node, with a label, a cordon and an annotation': {
    before: [],
    request: [
      'PATCH',
      '/api/v1/nodes/ash',
      { metadata: { labels: { disk: 'fast' }, annotations: { why: 'test' } }, spec: { unschedulable: true } },
      MERGE,
    ],
  },
  'kubectl create of Endpoints': { before: [service], request: endpoints },
  'kubectl delete service, with its Endpoints': {
    before: [service, endpoints],
    request: ['DELETE', `${CORE}/services/db`],
  },
  'kubectl delete of the service account that the cluster recreates': {
    before: [['PATCH', `${CORE}/serviceaccounts/default`, { metadata: { labels } }, MERGE]],
    request: ['DELETE', `${CORE}/serviceaccounts/default`],
  },
  'kubectl delete of the root certificate that the cluster recreates': {
    before: [['PATCH', `${CORE}/configmaps/kube-root-ca.crt`, { metadata: { labels } }, MERGE]],
    request: ['DELETE', `${CORE}/configmaps/kube-root-ca.crt`],
  },
  'kubectl delete pod --force': {
    before: [
      [
        'POST',
        `${CORE}/pods`,
        {
          apiVersion: 'v1',
          kind: 'Pod',
          metadata: { name: 'one' },
          spec: { containers: containers('nginx') },
        },
      ],
    ],
    request: ['DELETE', `${CORE}/pods/one`, { gracePeriodSeconds: 0 }],
  },
  'docker node update, with a label and a drain': {
    before: [],
    request: [
      'POST',
      '/v1.41/nodes/ash/update?version=999999',
      { Availability: 'drain', Role: 'manager', Labels: { disk: 'fast' } },
    ],
  },
  'docker rm -f': {
    before: [container, ['POST', '/v1.41/containers/box/start']],
    request: ['DELETE', '/v1.41/containers/box?force=1'],
  },
  'docker service create --with-registry-auth': {
    before: [],
    request: [
      'POST',
      '/v1.41/services/create',
      { Name: 'shop', TaskTemplate: { ContainerSpec: { Image: 'registry.example.org/shop:1' } } },
      { 'x-registry-auth': auth },
    ],
  },
  'docker swarm join-token --rotate': {
    before: [joinToken, joinToken],
    request: ['POST', '/v1.41/swarm/update?version=1&rotateWorkerToken=true', {}],
  },
  'docker rmi of an image with several names': {
    before: [named('first'), named('second')],
    request: ['DELETE', `/v1.41/images/sha256:${'1'.repeat(64)}?force=1`],
  },
}
