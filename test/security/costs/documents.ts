/** A valid document of each main kind in each API. None starts a pod, and none makes a node contact a registry. */
import type { Json } from '../../../node/api/manifests/json.ts'

export type Sample = {
  readonly method: 'POST' | 'PUT'
  readonly path: string
  readonly document: Json
  /** The path that deletes what the document creates. */
  readonly created: string
  /**
   * The query for a dry run. Nodes retain the latest 64 MiB of accepted writes for watches, which must not count as the
   * cost of a request.
   */
  readonly dryRun?: string
}

export const IMAGE = `app@sha256:${'0'.repeat(64)}`

const post = (path: string, name: string, document: Json): Sample => ({
  method: 'POST',
  path,
  document,
  created: `${path}/${name}`,
})

const kubernetes = (group: string, plural: string, fields: object): Sample => ({
  ...post(`${group}/namespaces/default/${plural}`, 'big', { metadata: { name: 'big' }, ...fields }),
  dryRun: '?dryRun=All',
})

const CONTAINER = {
  name: 'main',
  image: IMAGE,
  args: ['serve'],
  env: [{ name: 'MODE', value: 'fast' }],
  ports: [{ containerPort: 80 }],
  resources: { limits: { memory: '64' } },
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
}

export const DEPLOYMENT: Sample = kubernetes('/apis/apps/v1', 'deployments', {
  spec: {
    replicas: 0,
    selector: { matchLabels: { app: 'big' } },
    template: {
      metadata: { labels: { app: 'big' } },
      spec: { containers: [CONTAINER], volumes: [{ name: 'data', emptyDir: {} }] },
    },
  },
})

export const SAMPLES: readonly Sample[] = [
  post('/tutti/v1/workloads', 'big', {
    spec: {
      name: 'big',
      count: 0,
      pod: { containers: [{ image: IMAGE, command: ['serve'], env: { MODE: 'fast' }, ports: ['80'] }] },
      sites: [{ host: 'big.test', path: '/a' }],
    },
  }),
  post('/tutti/v1/configs', 'big', { name: 'big', create: true, data: { mode: 'ZmFz' } }),
  DEPLOYMENT,
  kubernetes('/apis/batch/v1', 'cronjobs', {
    spec: {
      suspend: true,
      schedule: '@every 1h',
      jobTemplate: {
        spec: {
          template: { spec: { restartPolicy: 'Never', containers: [{ name: 'main', image: IMAGE }] } },
        },
      },
    },
  }),
  kubernetes('/api/v1', 'secrets', { data: { password: 'ZmFz' } }),
  kubernetes('/api/v1', 'services', {
    spec: { selector: { app: 'big' }, ports: [{ name: 'http', port: 80 }] },
  }),
  kubernetes('/apis/networking.k8s.io/v1', 'ingresses', {
    spec: {
      rules: [
        {
          host: 'big.test',
          http: {
            paths: [
              { path: '/a', pathType: 'Prefix', backend: { service: { name: 'big', port: { number: 80 } } } },
            ],
          },
        },
      ],
    },
  }),
  kubernetes('/apis/networking.k8s.io/v1', 'networkpolicies', {
    spec: {
      podSelector: {},
      ingress: [{ from: [{ ipBlock: { cidr: '192.0.2.0/24' } }], ports: [{ port: 80 }] }],
    },
  }),
  {
    method: 'POST',
    path: '/v1.41/services/create',
    created: '/v1.41/services/big',
    document: {
      Name: 'big',
      Labels: {
        'traefik.http.routers.big.rule': 'Host(`big.test`)',
        'traefik.http.services.big.loadbalancer.server.port': '80',
      },
      Mode: { Replicated: { Replicas: 0 } },
      TaskTemplate: {
        ContainerSpec: {
          Image: IMAGE,
          Env: ['SLOT={{.Task.Slot}}'],
          Mounts: [{ Type: 'tmpfs', Target: '/data' }],
        },
        Placement: { Constraints: ['node.labels.zone==a'] },
      },
      EndpointSpec: { Ports: [{ TargetPort: 80 }] },
    },
  },
  {
    method: 'POST',
    path: '/v1.41/configs/create',
    created: '/v1.41/configs/big',
    document: { Name: 'big', Data: 'ZmFz' },
  },
  {
    method: 'POST',
    path: '/v1.41/containers/create?name=big',
    created: '/v1.41/containers/big?force=1',
    document: {
      Image: IMAGE,
      Env: ['MODE=fast'],
      ExposedPorts: { '80': {} },
      HostConfig: { Binds: ['data:/data'], ExtraHosts: ['db:192.0.2.1'] },
    },
  },
  {
    method: 'POST',
    path: '/v2/apps?force=true',
    created: '/v2/apps/app?force=true',
    document: {
      id: '/app',
      cmd: 'true',
      instances: 0,
      env: { MODE: 'fast' },
      constraints: [['zone', 'LIKE', 'a']],
      portDefinitions: [{ name: 'http', port: 0 }],
      container: { type: 'MESOS', volumes: [{ containerPath: 'data', hostPath: '/data', mode: 'RO' }] },
    },
  },
  {
    method: 'POST',
    path: '/v2/groups?force=true',
    created: '/v2/groups/group?force=true',
    document: { id: '/group', apps: [{ id: 'app', cmd: 'true', instances: 0 }], groups: [{ id: 'inner' }] },
  },
  {
    method: 'POST',
    path: '/scheduler/iso8601',
    created: '/scheduler/job/job',
    document: {
      name: 'job',
      command: 'true',
      disabled: true,
      schedule: 'R/2100-01-01T00:00:00Z/P1D',
      epsilon: 'PT60S',
    },
  },
  {
    method: 'PUT',
    path: '/fleet/v1/units/unit.service',
    created: '/fleet/v1/units/unit.service',
    document: {
      desiredState: 'inactive',
      options: [
        { section: 'Service', name: 'Environment', value: 'MODE=fast' },
        { section: 'Service', name: 'ExecStart', value: '/bin/true $MODE' },
      ],
    },
  },
]
