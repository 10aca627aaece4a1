/** Docker and Kubernetes clients can scale, label and remove workloads that their own documents cannot express. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json, JsonMap } from '../../../node/api/manifests/json.ts'
import { issueText, parseWorkload } from '../../../node/dialects/native/workload-file.ts'
import type { WorkloadSpec } from '../../../scheduler/index.ts'
import { closeAll, startApiCluster } from '../../harness/api/api-cluster.ts'
import { ask } from '../../harness/api/client.ts'
import { until } from '../../harness/run-command.ts'

/** Workload files, keyed by the feature that Docker, Kubernetes or both cannot express. */
const FILES: Readonly<Record<string, object>> = {
  'a host command': { pod: { containers: [{ command: 'httpd -f' }] } },
  'a host command with a port and a health check': {
    pod: { containers: [{ command: 'httpd -f', ports: [80], health: { http: '/' } }] },
  },
  'several containers, one of them a host command': {
    pod: {
      containers: [
        { role: 'init', image: 'migrate' },
        { image: 'nginx', stopSignal: 'SIGQUIT', ports: [80] },
        { name: 'log', command: 'tail -f log' },
      ],
    },
  },
  'networks, configs and secrets that do not exist': {
    networks: ['front'],
    pod: {
      containers: [
        {
          image: 'nginx',
          mounts: [
            { path: '/run/secrets/key', config: 'gone', subPath: 'content', kind: 'secret' },
            { path: '/etc/web.conf', config: 'gone', subPath: 'content', optional: true },
          ],
        },
      ],
    },
  },
  'Tutti-specific settings': {
    labels: { team: 'a' },
    ordered: true,
    priority: 7,
    unreachable: { replaceAfter: '1m' },
    update: { parallelism: '25%', deadline: 'never', maxFailures: '20%' },
    place: {
      strategy: 'binpack',
      constraints: ['disk > 100', 'zone =~ ^eu-', 'zone==eu ~80'],
      anyOf: [['a==b'], ['c==d']],
      podAffinity: [{ selector: 'self', topologyKey: 'node.name', atMost: 0 }],
    },
    service: { ports: ['8080:80'], balance: 'least-connections', localOnly: true },
    pod: {
      name: 'x-$(ID)',
      hostname: 'w-$(SLOT)',
      containers: [
        {
          image: 'nginx',
          ports: [80],
          envFrom: [{ name: 'POD', podInfo: 'pod.name' }],
          health: { exec: ['true'], onFailure: 'report' },
          security: { devices: ['/dev/fuse'] },
          dockerOptions: { ShmSize: 1_000_000 },
        },
      ],
    },
  },
}

const cluster = await startApiCluster(['ash', 'birch'])
test.after(closeAll)

const started = (name: string, file: object): WorkloadSpec => {
  const parsed = parseWorkload({ name, ...file })
  if (!parsed.ok) throw new Error(parsed.issues.map(issueText).join('\n'))
  cluster.world.apply(parsed.spec)
  cluster.world.settle()
  return parsed.spec
}
const specOf = (name: string): WorkloadSpec | undefined => cluster.world.log.state.workloads.get(name)?.spec

const send = async (method: string, path: string, body?: Json): Promise<JsonMap> => {
  const isPatch = method === 'PATCH'
  const headers = isPatch ? { 'content-type': 'application/merge-patch+json' } : {}
  const reply = await ask(cluster.local, path, { method, headers, ...(body === undefined ? {} : { body }) })
  assert.is(reply.status, 200, `${method} ${path} returned ${reply.text}`)
  return reply.text === '' ? {} : reply.json<JsonMap>()
}

/** Adds the tag `latest` to an untagged image, as the Docker CLI does. */
const withTag = (spec: JsonMap): JsonMap => {
  const task = spec.TaskTemplate as JsonMap
  const container = task.ContainerSpec as JsonMap
  if (container.Image === undefined) return spec
  const named = { ...container, Image: `${container.Image}`.replace(/^[^:]*$/, '$&:latest') }
  return { ...spec, TaskTemplate: { ...task, ContainerSpec: named } }
}

/** Omits empty values, as Go clients do. */
const omitEmpty = (value: Json): Json => {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(omitEmpty)
  const entries = Object.entries(value as JsonMap)
  const isEmpty = (inner: Json): boolean =>
    inner === '' || inner === null || (Array.isArray(inner) && inner.length === 0)
  return Object.fromEntries(
    entries.flatMap(([name, inner]) => (isEmpty(inner) ? [] : [[name, omitEmpty(inner)]])),
  )
}

for (const [what, file] of Object.entries(FILES)) {
  test(`docker changes only the requested fields of a workload with ${what}`, async () => {
    const before = started('web', file)
    const update = async (change: (spec: JsonMap) => JsonMap): Promise<void> => {
      const { Spec, Version } = await send('GET', '/v1.41/services/web')
      const path = `/v1.41/services/web/update?version=${(Version as JsonMap).Index}`
      await send('POST', path, change(withTag(omitEmpty(Spec!) as JsonMap)))
    }
    await update(spec => ({ ...spec, Mode: { Replicated: { Replicas: 4 } } }))
    assert.equal(specOf('web'), { ...before, count: 4 }, 'docker service scale')
    await update(spec => ({ ...spec, Labels: { ...(spec.Labels as JsonMap), size: 's' } }))
    const labels = { ...before.labels, size: 's' }
    assert.equal(specOf('web'), { ...before, count: 4, labels }, 'docker service update --label-add')
    await send('DELETE', '/v1.41/services/web')
    assert.is(specOf('web'), undefined)
  })

  test(`kubectl changes only the requested fields of a workload with ${what}`, async () => {
    const before = started('web', file)
    const path = '/apis/apps/v1/namespaces/default/deployments/web'
    await send('PATCH', `${path}/scale`, { spec: { replicas: 4 } })
    assert.equal(specOf('web'), { ...before, count: 4 }, 'kubectl scale')
    await send('PATCH', path, { metadata: { labels: { size: 's' }, annotations: { owner: 'shop' } } })
    const labels = { ...before.labels, size: 's' }
    assert.equal(specOf('web'), { ...before, count: 4, labels }, 'kubectl label and annotate')
    const shown = await send('GET', path)
    await send('PUT', path, { ...shown, spec: { ...(shown.spec as JsonMap), replicas: 3 } })
    assert.equal(specOf('web'), { ...before, count: 3, labels }, 'kubectl edit')
    await send('DELETE', path)
    assert.is(specOf('web'), undefined)
  })
}

test('a new service or Deployment without an image is rejected', async () => {
  const refusal = async (path: string, body: Json): Promise<string> => {
    const reply = await ask(cluster.local, path, { method: 'POST', body })
    assert.ok(reply.status === 400 || reply.status === 422, `${reply.status}: ${reply.text}`)
    return reply.text
  }
  const service = { Name: 'new', TaskTemplate: { ContainerSpec: { Args: ['true'] } } }
  assert.match(await refusal('/v1.41/services/create', service), /Image/)
  const template = { metadata: { labels: { app: 'new' } }, spec: { containers: [{ name: 'a' }] } }
  const deployment = {
    metadata: { name: 'new' },
    spec: { selector: { matchLabels: { app: 'new' } }, template },
  }
  assert.match(await refusal('/apis/apps/v1/namespaces/default/deployments', deployment), /Required value/)
})

test('force-removing a pod of a global workload returns when that pod has stopped', async () => {
  started('agent', { kind: 'global', pod: { containers: [{ image: 'agent' }] } })
  const removal = ask(cluster.local, '/v1.41/containers/agent.1?force=1', { method: 'DELETE' })
  const stopping = await until(
    'the stop request for the pod',
    5_000,
    async () =>
      [...cluster.world.log.state.pods.values()].find(({ desired }) => desired === 'stopped') ?? null,
  )
  cluster.world.report({ id: stopping.id, state: 'stopped' })
  assert.is((await removal).status, 204)
})

test.run()
