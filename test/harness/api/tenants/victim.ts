/**
 * A namespace with one object of each kind, created through every API. All its names begin with `crimson`, and all its
 * contents include the canary.
 */

import { DIALECTS } from '../../../../node/dialects/dialects.ts'
import { scriptedSession } from '../../../../node/runtime/sessions/scripted-session.ts'
import {
  type ClusterObject,
  HOST_CLAIM,
  inNamespace,
  NETWORK_DEFAULT,
  namespaceOf,
  type State,
  servicesOf,
  sitesOf,
} from '../../../../scheduler/index.ts'
import { allObjects } from '../../../../scheduler/state/object-table.ts'
import { type ApiCluster, startApiCluster } from '../api-cluster.ts'
import { type TrackedRoute, trackRoutes } from '../disconnects/routes.ts'
import { AT_MS, nodeFacts } from '../world.ts'
import { type Client, clientOf, configOf, tenantOf, WORKLOADS, workloadOf } from './tenant.ts'

/**
 * Its length is a multiple of three and it comes first in each value, so it has only one base64 encoding. It is no
 * English word, because the OpenAPI document is scanned too.
 */
export const CANARY = 'canary7marks'
export const NODE_PORT = 31_000
export const HOST_PORT = 8_123
export const IMAGE = 'crimson-image:1'
export const HOST = 'crimson.test'

export type Victim = {
  readonly namespace: string
  readonly cluster: ApiCluster
  readonly routes: readonly TrackedRoute[]
  readonly admin: Client
  /** An operator of the namespace. */
  readonly owner: Client
  /** The requests that reached pods and engines, such as `session p1;` or `GET /containers/c0ffeep1/json`. */
  readonly reached: string[]
  /** The namespace's rows in the state, and the backends of its services and sites, each as JSON. */
  snapshot(): ReadonlySet<string>
}

const env = { KEY: CANARY }
const labels = { note: CANARY }
export const TRUSTED_LABELS = { app: 'crimson-deploy' }

const populate = async (owner: Client, namespace: string): Promise<void> => {
  const post = (path: string, body: unknown) => owner.must('POST', path, body)
  const core = `/api/v1/namespaces/${namespace}`
  const grouped = (group: string): string => `/apis/${group}/namespaces/${namespace}`
  const metadata = (name: string) => ({ name: `crimson-${name}`, labels })
  await post('/tutti/v1/configs', configOf('crimson-config', CANARY, { create: true }))
  await post('/tutti/v1/secrets', configOf('crimson-secret', CANARY, { create: true }))
  await post('/volumes/create', { Name: 'crimson-volume', Labels: labels })
  await post('/networks/create', { Name: 'crimson-network', Labels: labels })
  const mounts = [{ path: '/data', volume: 'crimson-volume' }]
  const web = { image: IMAGE, env, mounts, envFrom: ['crimson-config', 'crimson-secret'], ports: [80] }
  const serving = {
    count: 2,
    sites: [HOST],
    allowFrom: ['crimson-deploy'],
    service: { ports: [`${NODE_PORT}:80`] },
  }
  await post(WORKLOADS, workloadOf('crimson-web', web, serving))
  await post(WORKLOADS, workloadOf('crimson-run', { env }, { kind: 'batch', parameters: { DAY: CANARY } }))
  const container = { name: 'main', image: 'nginx', env: [{ name: 'KEY', value: CANARY }] }
  const template = { metadata: { labels: TRUSTED_LABELS }, spec: { containers: [container] } }
  const once = { spec: { containers: [container], restartPolicy: 'Never' } }
  const selector = { matchLabels: TRUSTED_LABELS }
  const objects: readonly (readonly [base: string, plural: string, name: string, fields: object])[] = [
    [grouped('apps/v1'), 'deployments', 'deploy', { spec: { selector, template } }],
    [grouped('batch/v1'), 'jobs', 'job', { spec: { template: once } }],
    [
      grouped('batch/v1'),
      'cronjobs',
      'cron',
      { spec: { schedule: '0 0 1 1 *', jobTemplate: { spec: { template: once } } } },
    ],
    [core, 'pods', 'pod', once],
    [core, 'services', 'service', { spec: { selector: TRUSTED_LABELS, ports: [{ port: 80 }] } }],
    [core, 'serviceaccounts', 'object', {}],
    [grouped('coordination.k8s.io/v1'), 'leases', 'object', { spec: { holderIdentity: CANARY } }],
    [grouped('rbac.authorization.k8s.io/v1'), 'roles', 'object', {}],
    [grouped('policy/v1'), 'poddisruptionbudgets', 'object', { spec: { selector, maxUnavailable: 1 } }],
    [
      grouped('networking.k8s.io/v1'),
      'networkpolicies',
      'object',
      { spec: { podSelector: selector, ingress: [{ from: [{ podSelector: selector }] }] } },
    ],
  ]
  for (const [base, plural, name, fields] of objects)
    await post(`${base}/${plural}`, { metadata: metadata(name), ...fields })
  const bindings = { '80/tcp': [{ HostPort: String(HOST_PORT) }] }
  const plain = { Image: 'nginx', Env: [`KEY=${CANARY}`], HostConfig: { PortBindings: bindings } }
  await post('/containers/create?name=crimson-box', plain)
  await owner.must('POST', `${WORKLOADS}/crimson-box/restart`, {})
  await post('/services/create', {
    Name: 'crimson-swarm',
    Labels: labels,
    TaskTemplate: { ContainerSpec: { Image: 'nginx' } },
  })
  const docker = { type: 'DOCKER', docker: { image: 'nginx' } }
  const id = (name: string): string => `/${inNamespace(namespace, name)}`
  await post('/v2/apps', { id: id('crimson-app'), container: docker, env, cpus: 0.1, mem: 16 })
  const resources = { cpus: 0.1, mem: 16 }
  const image = { kind: 'DOCKER', id: 'nginx' }
  await post('/v2/pods', {
    id: id('crimson-group'),
    environment: env,
    containers: [{ name: 'main', resources, image }],
  })
  await post('/v1/scheduler/iso8601', {
    name: 'crimson-chronos',
    command: CANARY,
    schedule: 'R/2030-01-01T00:00:00Z/P1D',
  })
  await owner.must('PUT', '/fleet/v1/units/crimson-unit.service', {
    desiredState: 'launched',
    options: [{ section: 'Service', name: 'ExecStart', value: `/usr/bin/docker run nginx ${CANARY}` }],
  })
}

const snapshotOf = (state: State, namespace: string): ReadonlySet<string> => {
  const isOwn = (name: string): boolean => namespaceOf(name) === namespace
  // Images and hostname claims belong to no namespace.
  const isOwnObject = ({ spec }: ClusterObject): boolean =>
    spec.type === 'stored' && ['image', HOST_CLAIM].includes(spec.kind)
      ? spec.name.includes('crimson')
      : isOwn(spec.name)
  const rows = [
    ...state.workloads.values().filter(({ spec }) => isOwn(spec.name)),
    ...state.pods.values().filter(({ workload }) => isOwn(workload)),
    ...allObjects(state).values().filter(isOwnObject),
    ...servicesOf(state).filter(({ name }) => isOwn(name)),
    ...sitesOf(state).filter(({ service }) => isOwn(service)),
  ]
  return new Set(rows.map(row => JSON.stringify(row)))
}

export const buildVictim = async (namespace: string): Promise<Victim> => {
  const tracked = trackRoutes(DIALECTS)
  const reached: string[] = []
  const made = await startApiCluster(
    ['ash'],
    {
      async openSession({ pod }, { signal }) {
        reached.push(`session ${pod};`)
        return scriptedSession(async function* () {}, signal)
      },
      images: {
        find: async (image, id) =>
          image === IMAGE && id !== null ? { id, bytes: 1, platform: 'linux/amd64' } : null,
        copyHere: async () => false,
        async *save() {},
      },
      engine: {
        async ask({ method, path }) {
          reached.push(`${method} ${path}`)
          const image = {
            Id: `sha256:${'1'.repeat(64)}`,
            RepoTags: ['nginx:latest'],
            RepoDigests: [],
            Config: { Cmd: ['nginx'] },
          }
          const text = JSON.stringify(path.startsWith('/images/json') ? [image] : image)
          return { status: 200, headers: {}, body: ReadableStream.from([Buffer.from(text)]) }
        },
        openBuildSession: async () => null,
      },
    },
    tracked.factories,
  )
  const { world } = made
  const admin = clientOf(made.local)
  world.log.commit({ type: 'cluster/SetNetwork', network: NETWORK_DEFAULT, atMs: AT_MS })
  world.log.commit({ type: 'node/Update', node: { ...nodeFacts('ash'), runtime: 'docker' }, atMs: AT_MS })
  if (namespace !== 'default')
    await admin.must('POST', '/api/v1/namespaces', { metadata: { name: namespace } })
  const owner = await tenantOf(made, namespace, ['secrets'])
  await populate(owner, namespace)
  // An image that is in no registry, as after `docker build`.
  const built = {
    type: 'stored',
    kind: 'image',
    name: IMAGE,
    labels: { id: `sha256:${'2'.repeat(64)}` },
  } as const
  world.log.commit({ type: 'object/Put', spec: built, checkIndex: null, atMs: AT_MS })
  world.settle()
  for (const { id, workload } of world.log.state.pods.values()) {
    const { name, image } = world.log.state.workloads.get(workload)!.spec.pod.containers[0]!
    world.report({
      id,
      containers: [{ name, image, state: 'running', runtimeId: `c0ffee${id}`, exitCode: null }],
    })
    world.lines.set(id, [{ container: name, atMs: AT_MS, stream: 'stdout', line: CANARY }])
  }
  world.settle()
  const snapshot = () => snapshotOf(world.log.state, namespace)
  return { namespace, cluster: made, routes: await tracked.all(), admin, owner, reached, snapshot }
}
