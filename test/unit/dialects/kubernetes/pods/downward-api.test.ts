/** The downward API's environment variables and files, and the privileges of containers. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { JsonMap } from '../../../../../node/api/manifests/json.ts'
import { templateProblems } from '../../../../../node/dialects/kubernetes/kinds/pod-spec/problems.ts'
import { PODS } from '../../../../../node/dialects/kubernetes/kinds/pods/bare/translation.ts'
import type { ContainerSpec, WorkloadSpec } from '../../../../../scheduler/index.ts'

const pod = (
  container: object,
  spec: object = {},
  annotations: object = { note: 'costs $(X) $5' },
): JsonMap =>
  ({
    metadata: { name: 'web', labels: { app: 'web' }, annotations },
    spec: { containers: [{ name: 'main', image: 'web', ...container }], ...spec },
  }) as unknown as JsonMap

const first = ({ pod: { containers } }: WorkloadSpec): ContainerSpec => containers[0]!
const field = (fieldPath: string): object => ({ fieldRef: { fieldPath } })
const resource = (name: string, divisor?: string, containerName?: string): object => ({
  resourceFieldRef: { resource: name, ...(divisor && { divisor }), ...(containerName && { containerName }) },
})
const env = (sources: Readonly<Record<string, object>>): object => ({
  env: Object.entries(sources).map(([name, valueFrom]) => ({ name, valueFrom })),
})
const resources = { limits: { memory: '64Mi' }, requests: { cpu: '250m' } }

test('environment variables support all fieldRef and resourceFieldRef sources', () => {
  const sources = {
    IP: field('status.podIP'),
    IPS: field('status.podIPs'),
    ACCOUNT: field('spec.serviceAccountName'),
    NOTE: field("metadata.annotations['note']"),
    NONE: field("metadata.annotations['none']"),
    NODE: field('spec.nodeName'),
    UID: field('metadata.uid'),
    HOST: field('status.hostIP'),
    APP: field("metadata.labels['app']"),
    CPU: resource('requests.cpu', '1m'),
    CORES: resource('requests.cpu'),
    MEMORY: resource('limits.memory', '1Mi'),
    NODE_CPU: resource('limits.cpu', '1m'),
  }
  const spec = PODS.read(pod({ ...env(sources), resources }, { serviceAccountName: 'reader' }), null)
  assert.is(first(spec).expandVariables, true)
  assert.equal(first(spec).env, {
    IP: '$(TUTTI_POD_ADDRESS)',
    IPS: '$(TUTTI_POD_ADDRESS)',
    ACCOUNT: 'reader',
    NOTE: 'costs $$(X) $$5',
    NONE: '',
    CPU: '250',
    CORES: '1',
    MEMORY: '64',
    NODE_CPU: '$(TUTTI_NODE_CPU_1m)',
  })
  assert.equal(first(spec).envFrom, [
    { name: 'NODE', podInfo: 'node.name' },
    { name: 'UID', podInfo: 'pod.id' },
    { name: 'HOST', podInfo: 'node.address' },
    { name: 'APP', podInfo: 'pod.labels.app' },
  ])
})

test('downwardAPI volumes support annotations and the resources of a named container', () => {
  const items = [
    { path: 'name', ...field('metadata.name') },
    { path: 'notes', ...field('metadata.annotations') },
    { path: 'memory', ...resource('limits.memory', '1Mi', 'main') },
    { path: 'cores', ...resource('limits.cpu', undefined, 'main') },
  ]
  const volumes = [{ name: 'info', downwardAPI: { items } }]
  const volumeMounts = [{ name: 'info', mountPath: '/info' }]
  const spec = PODS.read(pod({ volumeMounts, resources }, { volumes }), null)
  assert.equal(first(spec).mounts?.[0]?.source, {
    podInfo: { name: 'pod.name' },
    texts: { notes: 'note="costs $$(X) $$5"', memory: '64', cores: '$(TUTTI_NODE_CPU_1)' },
  })
})

test('changing annotations does not change the downward API values of a pod', () => {
  const volumes = [
    { name: 'info', downwardAPI: { items: [{ path: 'all', ...field('metadata.annotations') }] } },
  ]
  const container = {
    ...env({ NOTE: field("metadata.annotations['note']") }),
    volumeMounts: [{ name: 'info', mountPath: '/info' }],
  }
  const before = PODS.read(pod(container, { volumes }), null)
  assert.equal(PODS.read(pod(container, { volumes }, { note: 'new' }), before), before)
})

test('unknown field paths, resources and divisors are rejected, naming the field', () => {
  const invalidFields = (source: object): string =>
    templateProblems(pod(env({ A: source })))
      .map(({ field: at }) => at.replace(/^.*valueFrom\./, ''))
      .join()
  assert.is(invalidFields(field('status.podIP')), '')
  for (const path of ['status.podIp', 'metadata.labels', "spec.nodeName['a']"])
    assert.is(invalidFields(field(path)), 'fieldRef.fieldPath', path)
  assert.is(invalidFields(resource('limits.gpu')), 'resourceFieldRef.resource')
  assert.is(invalidFields(resource('limits.cpu', '1Mi')), 'resourceFieldRef.divisor')
})

test('service links are enabled by default, and subdomain and setHostnameAsFQDN are applied', () => {
  const { pod: defaults } = PODS.read(pod({}), null)
  assert.equal([defaults.serviceVariables, defaults.subdomain], [true, undefined])
  const fields = { enableServiceLinks: false, subdomain: 'db', setHostnameAsFQDN: true }
  const { pod: other } = PODS.read(pod({}, fields), null)
  assert.equal([other.serviceVariables, other.subdomain, other.fullHostname], [undefined, 'db', true])
})

test('privilege escalation is allowed unless the container disables it', () => {
  const securityOf = (securityContext?: object) =>
    first(PODS.read(pod(securityContext ? { securityContext } : {}), null)).security
  assert.equal(securityOf(), { allowPrivilegeEscalation: true })
  assert.equal(securityOf({ allowPrivilegeEscalation: true }), { allowPrivilegeEscalation: true })
  assert.is(securityOf({ allowPrivilegeEscalation: false }), undefined)
  assert.equal(securityOf({ privileged: true }), { privileged: true })
})

test.run()
