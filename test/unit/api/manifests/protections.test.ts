/** Security settings are enforced or rejected in every dialect, and harmless ignored settings produce warnings. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../node/api/manifests/json.ts'
import { acceptDocument, reviewManifest } from '../../../../node/api/manifests/shared-workload.ts'
import { DEPLOYMENTS } from '../../../../node/dialects/kubernetes/kinds/controllers/deployments/translation.ts'
import type { ExplainView } from '../../../../node/dialects/native/schema/api.ts'
import { classifyUnknown } from '../../../../scheduler/index.ts'
import { closeAll } from '../../../harness/api/api-cluster.ts'
import { ask } from '../../../harness/api/client.ts'
import { APPS, deployment, KubernetesCluster } from '../../dialects/kubernetes/controllers/cluster.ts'

const cluster = await KubernetesCluster.start(['ash'])
test.after(closeAll)

const CORE = '/api/v1/namespaces/default'
const post = (path: string, body: object) => ask(cluster.api.local, path, { method: 'POST', body })
const containerOf = (name: string) => cluster.state.workloads.get(name)!.spec.pod.containers[0]!

const withPod = (name: string, spec: JsonMap, container: JsonMap = {}, more: JsonMap = {}): JsonMap => {
  const containers = [{ name: 'main', image: 'nginx:1', ...container }]
  return deployment(
    { template: { metadata: { labels: { app: 'web' } }, spec: { containers, ...spec } }, ...more },
    name,
  )
}
const object = (kind: string, metadata: JsonMap, spec: JsonMap = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { name: 'x', ...metadata },
  spec,
})
const BALANCER = { type: 'LoadBalancer', ports: [{ port: 80 }] }

test('an unknown setting is rejected if its name suggests security, and otherwise gets a warning', () => {
  for (const name of ['auth-url', 'ProtectClock', 'security_context', 'ipAllowList', 'router.middlewares'])
    assert.ok('refused' in classifyUnknown(name), name)
  for (const name of ['author', 'Description', 'replicas']) assert.ok('warned' in classifyUnknown(name), name)
})

const REJECTED: readonly (readonly [setting: string, path: string, body: object])[] = [
  ['hostUsers', `${APPS}/deployments`, withPod('x', { hostUsers: false })],
  [
    'supplementalGroupsPolicy',
    `${APPS}/deployments`,
    withPod('x', { securityContext: { supplementalGroupsPolicy: 'Strict' } }),
  ],
  [
    'recursiveReadOnly',
    `${APPS}/deployments`,
    withPod(
      'x',
      { volumes: [{ name: 'v', emptyDir: {} }] },
      { volumeMounts: [{ name: 'v', mountPath: '/v', readOnly: true, recursiveReadOnly: 'Enabled' }] },
    ),
  ],
  [
    'apparmor',
    `${CORE}/pods`,
    object(
      'Pod',
      { annotations: { 'container.apparmor.security.beta.kubernetes.io/a': 'localhost/strict' } },
      { containers: [{ name: 'a', image: 'a' }] },
    ),
  ],
  [
    'loadBalancerSourceRanges',
    `${CORE}/services`,
    object('Service', {}, { ...BALANCER, loadBalancerSourceRanges: ['10.0.0.0/8'] }),
  ],
  [
    'load-balancer-internal',
    `${CORE}/services`,
    object(
      'Service',
      { annotations: { 'service.beta.kubernetes.io/azure-load-balancer-internal': 'true' } },
      BALANCER,
    ),
  ],
  [
    'pod-security.kubernetes.io/enforce',
    '/api/v1/namespaces',
    object('Namespace', { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } }),
  ],
  [
    'ReadWriteOncePod',
    `${CORE}/persistentvolumeclaims`,
    object(
      'PersistentVolumeClaim',
      {},
      { accessModes: ['ReadWriteOncePod'], resources: { requests: { storage: '1Gi' } } },
    ),
  ],
  [
    'isolate',
    '/networks/create',
    { Name: 'x', Options: { 'com.docker.network.bridge.enable_icc': 'false' } },
  ],
  ['encrypted', '/networks/create', { Name: 'x', Driver: 'overlay', Options: { encrypted: '' } }],
]

for (const [setting, path, body] of REJECTED)
  test(`${setting} is rejected, and nothing is written`, async () => {
    const rows = () => [cluster.state.workloads.size, cluster.state.objects.size]
    const before = rows()
    const { status, text } = await post(path, body)
    assert.ok(status === 400 || status === 422, `${status} ${text}`)
    assert.match(text, setting)
    assert.match(text, 'is not supported')
    assert.equal(rows(), before)
  })

test('security settings are accepted with values that restrict nothing', async () => {
  await cluster.create(`${APPS}/deployments`, withPod('open', { hostUsers: true }))
  await cluster.create(
    `${CORE}/services`,
    object('Service', { name: 'all' }, { ...BALANCER, loadBalancerSourceRanges: ['0.0.0.0/0'] }),
  )
  const warned = await post(
    '/api/v1/namespaces',
    object('Namespace', { labels: { 'pod-security.kubernetes.io/warn': 'restricted' } }),
  )
  assert.is(warned.status, 201)
  assert.match(String(warned.headers.warning), 'no Pod Security Admission')
})

test('runAsNonRoot applies unless runAsUser satisfies it, and runAsGroup alone does not select root', async () => {
  const securityContext = { runAsNonRoot: true }
  const cases = [
    ['image-user', {}, true, undefined],
    ['root-user', { runAsUser: 0 }, true, '0'],
    ['own-user', { runAsUser: 7 }, undefined, '7'],
    ['exempt', { runAsNonRoot: false }, undefined, undefined],
    ['group-only', { runAsGroup: 55 }, true, ':55'],
  ] as const
  for (const [name, own, runAsNonRoot, user] of cases) {
    await cluster.create(`${APPS}/deployments`, withPod(name, { securityContext }, { securityContext: own }))
    assert.equal(
      [name, containerOf(name).security?.runAsNonRoot, containerOf(name).user],
      [name, runAsNonRoot, user],
    )
  }
})

test('the mode of a volume item sets the file permissions', async () => {
  const volumes = (...modes: number[]) => [
    {
      name: 'v',
      secret: { secretName: 's', items: modes.map((mode, at) => ({ key: `k${at}`, path: `k${at}`, mode })) },
    },
  ]
  const volumeMounts = [{ name: 'v', mountPath: '/v' }]
  for (const [name, modes] of [
    ['one-mode', [0o400]],
    ['two-modes', [0o400, 0o644]],
  ] as const) {
    const { headers } = await post(
      `${APPS}/deployments`,
      withPod(name, { volumes: volumes(...modes) }, { volumeMounts }),
    )
    assert.is((containerOf(name).mounts![0]!.source as { mode?: number }).mode, 0o400)
    assert.is(String(headers.warning).includes('a mode for each item'), modes.length > 1)
  }
})

test('explain repeats the warnings that the client got, for the workload and its pods', async () => {
  await cluster.create(`${APPS}/deployments`, withPod('gated', { readinessGates: [{ conditionType: 'a' }] }))
  for (const [target, field] of [
    ['gated', 'readinessGates'],
    ['gated.1', 'readinessGates'],
  ]) {
    const { items } = (await ask(cluster.api.local, `/tutti/v1/explain/${target}`)).json<{
      items: ExplainView[]
    }>()
    assert.match(items[0]!.sentences.join('\n'), new RegExp(`^Warning: .*${field} has no effect`, 'm'))
  }
})

test('explain reports a proxy label that has no effect', async () => {
  const labels = {
    'traefik.http.routers.web.rule': 'Host(`web.test`)',
    'traefik.http.routers.web.middlewares': 'small',
    'traefik.http.middlewares.small.retry.attempts': '3',
  }
  await post('/tutti/v1/workloads', {
    spec: { name: 'labelled', pod: { labels, containers: [{ image: 'nginx:1', ports: [80] }] } },
  })
  const { text } = await ask(cluster.api.local, '/tutti/v1/explain/labelled')
  assert.match(text, /Warning: [^"]*retry/)
})

test('an unenforced security setting from an earlier version is reported, and blocks only template changes', () => {
  const stored = withPod('old', { hostUsers: false })
  const row = { spec: DEPLOYMENTS.read(stored, null), manifests: { kubernetes: JSON.stringify(stored) } }
  assert.match(reviewManifest(DEPLOYMENTS, row).join(), 'Not enforced: spec.template.spec.hostUsers')
  const scaled = acceptDocument(DEPLOYMENTS, row, withPod('old', { hostUsers: false }, {}, { replicas: 3 }))
  assert.is(scaled.change.spec.count, 3)
  assert.match(scaled.warnings.join(), 'hostUsers is not supported')
  assert.throws(
    () => acceptDocument(DEPLOYMENTS, row, withPod('old', { hostUsers: false }, { image: 'nginx:2' })),
    /hostUsers/,
  )
})

test('runAsNonRoot that an earlier version only stored is reported, and enforced by the next write', () => {
  const stored = withPod('old', { securityContext: { runAsNonRoot: true } })
  const row = {
    spec: DEPLOYMENTS.read(withPod('old', {}), null),
    manifests: { kubernetes: JSON.stringify(stored) },
  }
  assert.match(reviewManifest(DEPLOYMENTS, row).join(), 'Not enforced: runAsNonRoot')
  assert.is(
    acceptDocument(DEPLOYMENTS, row, stored).change.spec.pod.containers[0]?.security?.runAsNonRoot,
    true,
  )
})

test.run()
