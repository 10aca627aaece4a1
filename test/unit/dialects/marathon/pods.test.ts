/** Checks the properties that all translations share on Marathon pods. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json } from '../../../../node/api/manifests/json.ts'
import { acceptDocument, renderDocument } from '../../../../node/api/manifests/shared-workload.ts'
import { PODS } from '../../../../node/dialects/marathon/pods/translation.ts'
import { PROPERTIES } from '../../../contract/dialects/suite.ts'

const EXAMPLES: readonly Json[] = [
  {
    id: '/shop/pair',
    labels: { tier: 'back' },
    secrets: { db: { source: 'db/password' }, registry: { source: 'registry' } },
    containers: [
      {
        name: 'web',
        exec: { command: { shell: 'serve' } },
        resources: { cpus: 0.5, mem: 64 },
        resourceLimits: { mem: 'unlimited' },
        image: { kind: 'DOCKER', id: 'web:1', forcePull: true, pullConfig: { secret: 'registry' } },
        environment: { A: '1', PASSWORD: { secret: 'db' } },
        endpoints: [{ name: 'http', containerPort: 80, hostPort: 31000, protocol: ['tcp'] }],
        healthCheck: { http: { endpoint: 'http', path: '/health' }, intervalSeconds: 5 },
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
        lifecycle: { killGracePeriodSeconds: 20 },
        tty: true,
        artifacts: [{ uri: 'http://files.example.com/web.tgz', destPath: 'web/files.tgz', extract: false }],
      },
      {
        name: 'log',
        exec: { command: { argv: ['/bin/log', '-v'] }, overrideEntrypoint: true },
        image: { id: 'log:1' },
        user: 'log',
        volumeMounts: [{ name: 'data', mountPath: '/data', readOnly: true }],
      },
    ],
    volumes: [{ name: 'data' }],
    networks: [{ mode: 'container', name: 'back' }],
    scaling: { kind: 'fixed', instances: 3 },
    scheduling: {
      placement: { constraints: [{ fieldName: 'hostname', operator: 'UNIQUE' }] },
      backoff: { backoff: 2, maxLaunchDelay: 60 },
      upgrade: { minimumHealthCapacity: 0.5, maximumOverCapacity: 0 },
      unreachableStrategy: { inactiveAfterSeconds: 60 },
    },
  },
]

/** A pod whose environment and user apply to all its containers. */
const SHARED: Json = {
  id: '/shop/shared',
  user: 'www',
  environment: { A: '1' },
  containers: [
    { name: 'one', image: { id: 'one:1' } },
    { name: 'two', image: { id: 'two:1' } },
  ],
}

const ON_NODE: Json = {
  id: '/shop/edge',
  hostNetwork: true,
  secrets: { tls: { source: 'tls/key' } },
  volumes: [
    { name: 'logs', host: '/var/log' },
    { name: 'key', secret: 'tls' },
  ],
  containers: [
    {
      name: 'one',
      image: { id: 'one:1' },
      volumeMounts: ['logs', 'key'].map(name => ({ name, mountPath: `/${name}` })),
    },
  ],
}

for (const { name, check } of PROPERTIES) {
  const isAboutFields = name.includes('the table') || name.includes('read understands')
  test(name, () =>
    check({ translation: PODS, examples: isAboutFields ? [...EXAMPLES, SHARED, ON_NODE] : EXAMPLES }),
  )
}

test('a pod-level variable becomes per-container after another client changes it for one container', () => {
  const { change } = acceptDocument(PODS, null, SHARED)
  const [one, two] = change.spec.pod.containers
  const containers = [{ ...one!, env: { A: '2' } }, two!]
  const spec = { ...change.spec, pod: { ...change.spec.pod, containers } }
  const shown = renderDocument(PODS, { spec, manifests: { [PODS.name]: change.manifest.text } })
  assert.equal(PODS.read(shown, spec), spec)
})

test.run()
