/** Which pods get the credentials and address for their node's Kubernetes API. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { RunSource } from '../../../../node/agent/assignments/assignments.ts'
import { serviceAccountHooks } from '../../../../node/dialects/kubernetes/kinds/pod-spec/service-account.ts'
import { variablesOfService } from '../../../../node/dialects/kubernetes/kinds/pod-spec/service-variables.ts'
import type { ContainerSpec, PodTemplate, State } from '../../../../scheduler/index.ts'

const DIRECTORY = '/var/run/secrets/kubernetes.io/serviceaccount'
const NETWORK = { pods: '10.80.0.0/14', services: '10.84.0.0/16' }

type Case = {
  readonly template?: Partial<PodTemplate>
  readonly pods?: 'addresses' | 'host-ports'
  readonly image?: null
  /** The manifest of the ServiceAccount. */
  readonly manifest?: object
  readonly mounts?: readonly string[]
}

/** Returns the environment variables and files that are injected into the pod. */
const injected = ({ template, pods = 'addresses', image, manifest, mounts = [] }: Case) => {
  const row = { manifests: { kubernetes: JSON.stringify(manifest) } }
  const state = {
    cluster: { network: NETWORK },
    objects: new Map(manifest === undefined ? [] : [['serviceaccounts/shop/web', row]]),
  } as unknown as State
  const source = {
    pod: { id: 'p1', workload: 'shop/api', slot: 2 },
    node: { network: { pods } },
    template: { serviceAccount: 'web', containers: [{ image }], ...template },
  } as unknown as RunSource
  const hooks = serviceAccountHooks(claims => ({ token: JSON.stringify(claims), authority: 'PEM' }))
  const spec = {
    mounts: mounts.map(path => ({ path, source: { emptyDir: 'own' } })),
  } as unknown as ContainerSpec
  return {
    env: hooks.variables(source, spec, state),
    files: hooks
      .mounts(source, spec, state)
      .flatMap(({ path, source: files }) =>
        files.type === 'files'
          ? files.files.map(({ name, bytes }) => [`${path}/${name}`, String(bytes)])
          : [],
      ),
  }
}

const ENV = {
  KUBERNETES_SERVICE_HOST: '10.84.0.1',
  KUBERNETES_SERVICE_PORT: '443',
  KUBERNETES_SERVICE_PORT_HTTPS: '443',
}

test('a service has Kubernetes-style and Docker-link-style environment variables', () => {
  const ports = [
    { name: 'http', port: 80, protocol: 'tcp' },
    { name: 'dns-udp', port: 53, protocol: 'udp' },
  ] as const
  assert.equal(variablesOfService('my-db', '10.84.0.7', ports), {
    MY_DB_SERVICE_HOST: '10.84.0.7',
    MY_DB_SERVICE_PORT: '80',
    MY_DB_SERVICE_PORT_HTTP: '80',
    MY_DB_SERVICE_PORT_DNS_UDP: '53',
    MY_DB_PORT: 'tcp://10.84.0.7:80',
    MY_DB_PORT_80_TCP: 'tcp://10.84.0.7:80',
    MY_DB_PORT_80_TCP_PROTO: 'tcp',
    MY_DB_PORT_80_TCP_PORT: '80',
    MY_DB_PORT_80_TCP_ADDR: '10.84.0.7',
    MY_DB_PORT_53_UDP: 'udp://10.84.0.7:53',
    MY_DB_PORT_53_UDP_PROTO: 'udp',
    MY_DB_PORT_53_UDP_PORT: '53',
    MY_DB_PORT_53_UDP_ADDR: '10.84.0.7',
  })
})

test('a pod with a service account gets a token, the CA certificate and the API address', () => {
  const claims = { namespace: 'shop', account: 'web', pod: { name: 'api.2', uid: 'p1' } }
  assert.equal(injected({}), {
    env: ENV,
    files: [
      [`${DIRECTORY}/token`, JSON.stringify(claims)],
      [`${DIRECTORY}/ca.crt`, 'PEM'],
      [`${DIRECTORY}/namespace`, 'shop'],
    ],
  })
})

test('pods from other APIs, pods without an IP address and host commands get no credentials', () => {
  const others: readonly Case[] = [
    { template: { serviceAccount: undefined } as object },
    { pods: 'host-ports' },
    { image: null },
  ]
  for (const one of others) assert.equal(injected(one), { env: {}, files: [] }, JSON.stringify(one))
})

test('automountServiceAccountToken: false on the account applies unless the pod overrides it', () => {
  const manifest = { automountServiceAccountToken: false }
  assert.equal(injected({ manifest }), { env: ENV, files: [] })
  assert.is(injected({ manifest, template: { serviceAccountToken: true } }).files.length, 3)
})

test("a pod's own mount at the token path takes precedence", () => {
  assert.equal(injected({ mounts: [`${DIRECTORY}/`] }).files, [])
})

test.run()
