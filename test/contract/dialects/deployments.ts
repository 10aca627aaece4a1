/** A sample dialect with nested, Kubernetes-style documents. It passes the dialect contract suite. */
import { DocumentReader } from '../../../node/api/manifests/document-reader.ts'
import { fieldTable } from '../../../node/api/manifests/fields.ts'
import type { Json } from '../../../node/api/manifests/json.ts'
import type { Translation } from '../../../node/api/manifests/shared-workload.ts'
import type { ContainerSpec, WorkloadSpec } from '../../../scheduler/index.ts'

type Container = {
  readonly name: string
  readonly image: string
  readonly args?: readonly string[]
  readonly env?: readonly { readonly name: string; readonly value: string }[]
  readonly probe?: { readonly exec: readonly string[]; readonly periodSeconds?: number }
  readonly terminationMessagePath?: string
}
type Deployment = {
  readonly metadata: { readonly name: string; readonly annotations?: Readonly<Record<string, string>> }
  readonly spec: {
    readonly replicas?: number
    readonly labels?: Readonly<Record<string, string>>
    readonly containers: readonly Container[]
  }
}

const PERIOD_SECONDS = 10

export const baseSpec: WorkloadSpec = {
  name: 'web',
  kind: 'service',
  count: 1,
  pod: { labels: {}, containers: [] },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 500, backoffMsMax: 30_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
}

const readContainer = (container: DocumentReader): ContainerSpec => {
  const probe = container.map('probe')
  return {
    name: container.text('name'),
    image: container.text('image'),
    command: container.texts('args'),
    env: Object.fromEntries(
      container.maps('env').map(variable => [variable.text('name'), variable.text('value')]),
    ),
    ports: [],
    resources: { cpuMillis: 0, memoryBytes: 0 },
    health: container.has('probe')
      ? {
          type: 'exec',
          command: probe.texts('exec'),
          intervalMs: probe.number('periodSeconds', PERIOD_SECONDS) * 1_000,
          timeoutMs: 1_000,
          startPeriodMs: 0,
          threshold: 3,
        }
      : null,
  }
}

const writeContainer = ({ name, image, command, env, health }: ContainerSpec): Container => ({
  name,
  image: image ?? '',
  ...(command.length > 0 ? { args: command } : {}),
  ...(Object.keys(env).length > 0
    ? { env: Object.entries(env).map(([variable, value]) => ({ name: variable, value })) }
    : {}),
  ...(health?.type === 'exec'
    ? {
        probe: {
          exec: health.command,
          ...(health.intervalMs === PERIOD_SECONDS * 1_000
            ? {}
            : { periodSeconds: health.intervalMs / 1_000 }),
        },
      }
    : {}),
})

export const deployments: Translation = {
  name: 'deployments',
  fields: fieldTable({
    'metadata.name': 'name',
    'metadata.annotations': 'stored',
    'metadata.uid': 'output',
    'spec.replicas': 'count',
    'spec.labels': 'pod.labels',
    'spec.containers': 'pod.containers',
    'spec.containers[].name': 'pod.containers[].name',
    'spec.containers[].image': 'pod.containers[].image',
    'spec.containers[].args': 'pod.containers[].command',
    'spec.containers[].env': 'pod.containers[].env',
    'spec.containers[].probe': 'pod.containers[].health',
    'spec.containers[].terminationMessagePath': 'stored',
    'spec.schedulerName': {
      refused: 'leave it out, because the cluster has one scheduler',
      unless: 'default-scheduler',
    },
    'spec.overhead': { warned: 'a pod needs what its containers need' },
    status: 'output',
  }),
  read(document) {
    const spec = new DocumentReader(document).map('spec')
    return {
      ...baseSpec,
      name: new DocumentReader(document).map('metadata').text('name'),
      count: spec.number('replicas', 1),
      pod: { labels: spec.textMap('labels'), containers: spec.maps('containers').map(readContainer) },
    }
  },
  write: ({ name, count, pod }) =>
    ({
      metadata: { name },
      spec: {
        ...(count === 1 ? {} : { replicas: count }),
        ...(Object.keys(pod.labels).length > 0 ? { labels: pod.labels } : {}),
        containers: pod.containers.map(writeContainer),
      },
    }) satisfies Deployment as Json,
}

export const deploymentExamples: readonly Deployment[] = [
  { metadata: { name: 'web' }, spec: { containers: [{ name: 'main', image: 'nginx:1' }] } },
  {
    metadata: { name: 'web', annotations: { team: 'shop' } },
    spec: {
      replicas: 3,
      labels: { tier: 'one', app: 'web' },
      containers: [
        {
          name: 'log',
          image: 'fluentd',
          terminationMessagePath: '/dev/termination-log',
          env: [
            { name: 'B', value: 'two' },
            { name: 'A', value: 'one' },
          ],
        },
        { name: 'main', image: 'nginx:1', args: ['serve'], probe: { exec: ['check'], periodSeconds: 10 } },
      ],
    },
  },
]
