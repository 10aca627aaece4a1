/**
 * Each kind of document in the manuals of Marathon and Chronos: its translation, or the rejected field and the
 * suggested alternative.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json, JsonMap } from '../../../../node/api/manifests/json.ts'
import {
  type Accepted,
  acceptDocument,
  type Translation,
} from '../../../../node/api/manifests/shared-workload.ts'
import { Failure } from '../../../../node/diagnostics/errors.ts'
import { withDefaults } from '../../../../node/dialects/marathon/apps/defaults.ts'
import { normalizeApp } from '../../../../node/dialects/marathon/apps/normalize.ts'
import { APPS } from '../../../../node/dialects/marathon/apps/translation.ts'
import { JOBS } from '../../../../node/dialects/marathon/chronos/translation.ts'
import { PODS } from '../../../../node/dialects/marathon/pods/translation.ts'
import type { ContainerSpec, WorkloadSpec } from '../../../../scheduler/index.ts'

/** Accepts an app as the API does: with defaults added and legacy fields normalized. */
const appOf = (fields: JsonMap): Accepted =>
  acceptDocument(
    APPS,
    null,
    withDefaults(normalizeApp({ id: '/shop/web', ...fields }), { used: new Set(), before: null }),
  )
const podOf = (container: JsonMap, fields: JsonMap = {}): Accepted =>
  acceptDocument(PODS, null, {
    id: '/shop/pair',
    containers: [{ name: 'one', image: { id: 'one:1' }, ...container }],
    ...fields,
  })
const jobOf = (fields: JsonMap): Accepted =>
  acceptDocument(JOBS, null, {
    name: 'count stock',
    command: 'count',
    schedule: 'R/2026-12-24T18:00:00Z/P1D',
    ...fields,
  })
const IMAGE: JsonMap = { docker: { image: 'web:1' } }

const specOf = ({ change }: Accepted): WorkloadSpec => change.spec
const containerOf = (accepted: Accepted): ContainerSpec => specOf(accepted).pod.containers[0]!

/** Asserts that the error names the field and suggests an alternative. */
const assertRejected = (call: () => unknown, field: string, alternative: string): void => {
  try {
    call()
  } catch (thrown) {
    if (!(thrown instanceof Failure)) throw thrown
    const text = [thrown.message, thrown.why, thrown.hint].join(' ')
    assert.match(text, field)
    assert.match(text, alternative)
    return
  }
  assert.unreachable(`${field} is accepted`)
}

/** Asserts that the spec round-trips through a document that is written from the spec alone. */
const assertRoundTrip = (translation: Translation, { change: { spec } }: Accepted): void =>
  assert.equal(translation.read(translation.write(spec), null), spec)

test('an app with the legacy field ipAddress joins that network', () => {
  const ports: Json = [{ number: 80, name: 'http', protocol: 'tcp' }]
  const old = { container: IMAGE, ipAddress: { networkName: 'back', discovery: { ports } } }
  const accepted = appOf(old)
  assert.equal(specOf(accepted).networks, [{ name: 'back', aliases: [] }])
  assert.equal(containerOf(accepted).ports, [
    { name: 'http', container: 80, host: null, protocol: 'tcp', internal: true },
  ])
  const user = appOf({
    container: { docker: { image: 'web:1', network: 'USER', portMappings: [{ containerPort: 81 }] } },
    ipAddress: { networkName: 'back' },
  })
  assert.equal(specOf(user).networks, [{ name: 'back', aliases: [] }])
  assert.equal(containerOf(user).ports[0]!.container, 81)
  assertRejected(
    () => appOf({ cmd: 'a', ipAddress: { groups: ['live'] } }),
    'ipAddress.groups',
    'a network of its own',
  )
})

test('a hostPath without a slash refers to the persistent volume of that name', () => {
  const volumes: Json = [
    { containerPath: 'stock', persistent: { size: 10 } },
    { containerPath: '/var/lib/stock', hostPath: 'stock', mode: 'RO' },
  ]
  const accepted = appOf({ container: { ...IMAGE, volumes } })
  const source = { volume: 'stock', perSlot: true }
  assert.equal(containerOf(accepted).mounts, [
    { path: '/mnt/mesos/sandbox/stock', source },
    { path: '/var/lib/stock', source, readOnly: true },
  ])
  assertRoundTrip(APPS, accepted)
  const alone: Json = [{ containerPath: '/etc/web', hostPath: 'conf' }]
  assertRejected(() => appOf({ container: { ...IMAGE, volumes: alone } }), 'hostPath', '$MESOS_SANDBOX')
})

test("a hostname constraint accepts a node's address or its name", () => {
  const on = (value: string) => {
    const accepted = appOf({ cmd: 'a', constraints: [['hostname', 'CLUSTER', value]] })
    assertRoundTrip(APPS, accepted)
    return specOf(accepted).place.constraints.map(({ attribute, values }) => [attribute, ...values])
  }
  assert.equal(on('10.0.0.7'), [['node.address', '10.0.0.7']])
  assert.equal(on('ash'), [['node.name', 'ash']])
})

test('an app with persistent volumes is updated stop-first, and is not replaced when unreachable', () => {
  const volumes: Json = [{ containerPath: 'stock', persistent: { size: 10 } }]
  const { order, parallelismPercent } = specOf(appOf({ container: { ...IMAGE, volumes } })).update
  assert.equal([order, parallelismPercent], ['stop-first', 50])
  assert.equal(specOf(appOf({ container: { ...IMAGE, volumes } })).unreachable, { replaceAfterMs: null })
})

test('a single-instance app never has two instances, even during an update', () => {
  const labels = { MARATHON_SINGLE_INSTANCE_APP: 'true' }
  assert.is(specOf(appOf({ cmd: 'a', labels })).update.order, 'stop-first')
  assertRejected(() => appOf({ cmd: 'a', labels, instances: 2 }), 'instances', 'MARATHON_SINGLE_INSTANCE_APP')
})

test('a relative hostPath refers to a fetched file in the sandbox', () => {
  const volumes = [{ containerPath: '/etc/web.conf', hostPath: './conf/web.conf', mode: 'RO' }]
  const accepted = appOf({ container: { ...IMAGE, volumes }, uris: ['https://files.example.com/conf.tgz'] })
  assert.equal(containerOf(accepted).mounts, [
    {
      path: '/etc/web.conf',
      source: { emptyDir: 'mesos.sandbox' },
      subPath: 'conf/web.conf',
      readOnly: true,
    },
  ])
  assertRoundTrip(APPS, accepted)
})

test('a health check may name any port by its number, and an app may have several checks', () => {
  const checked = (fields: JsonMap, ...healthChecks: readonly JsonMap[]) => {
    const accepted = appOf({ ...fields, healthChecks })
    const { health, extraHealth = {}, ports } = containerOf(accepted)
    return [health, ...Object.values(extraHealth)].map(check => {
      const port = ports.find(({ name }) => check !== null && 'port' in check && name === check.port)
      return `${port?.container} ${port?.internal ? 'internal' : port?.host} ${port?.protocol}`
    })
  }
  const own = { container: IMAGE, networks: [{ mode: 'container', name: 'inner' }] }
  assert.equal(checked(own, { port: 80 }, { protocol: 'TCP', port: 80 }), [
    '80 internal tcp',
    '80 internal tcp',
  ])
  assertRoundTrip(APPS, appOf({ ...own, healthChecks: [{ port: 80 }, { protocol: 'TCP', port: 81 }] }))
  assert.equal(checked({ cmd: 'a' }, { port: 8099 }), ['8099 8099 tcp'])
  const portMappings = [
    { containerPort: 53, protocol: 'udp,tcp' },
    { containerPort: 80, hostPort: 8080 },
  ]
  assert.equal(checked({ container: { ...IMAGE, portMappings } }, {}, { portIndex: 1 }, { port: 8080 }), [
    '53 null tcp',
    '80 8080 tcp',
    '80 8080 tcp',
  ])
})

test('common Docker parameters are applied, in apps and in jobs', () => {
  const parameters = Object.entries({
    dns: '192.0.2.53',
    'dns-opt': 'ndots:2',
    'shm-size': '64m',
    init: 'true',
    'memory-swap': '-1',
    'read-only': 'true',
    'stop-signal': 'quit',
    sysctl: 'net.core.somaxconn=1024',
    pid: 'host',
  }).map(([key, value]) => ({ key, value }))
  for (const [translation, accepted] of [
    [APPS, appOf({ container: { docker: { image: 'web:1', parameters } } })],
    [JOBS, jobOf({ container: { image: 'web:1', parameters } })],
  ] as const) {
    const { dns, sysctls, hostNamespaces } = specOf(accepted).pod
    assert.equal(dns, { servers: ['192.0.2.53'], options: ['ndots:2'] })
    assert.equal([sysctls, hostNamespaces], [{ 'net.core.somaxconn': '1024' }, ['pid']])
    const { dockerOptions, security, stopSignal } = containerOf(accepted)
    assert.equal(dockerOptions, { ShmSize: 64 * 2 ** 20, Init: true, MemorySwap: -1 })
    assert.equal([security, stopSignal], [{ readOnlyRootFilesystem: true }, 'SIGQUIT'])
    assertRoundTrip(translation, accepted)
  }
  const one = (key: string, value: string) =>
    appOf({ container: { docker: { image: 'web:1', parameters: [{ key, value }] } } })
  assert.equal(containerOf(one('tmpfs', '/run:noexec,size=1m')).mounts, [
    { path: '/run', source: { emptyDir: 'run', memoryBytes: 2 ** 20, options: ['noexec'] } },
  ])
  assert.match(one('log-driver', 'syslog').warnings.join(), 'log-driver has no effect')
  assertRejected(() => one('shm-size', 'much'), 'shm-size', '64m')
})

test('fetch URIs must be HTTP or local files', () => {
  assertRejected(
    () => appOf({ cmd: 'a', fetch: [{ uri: 'file://srv/a.tgz' }] }),
    'file://srv/a.tgz',
    'file:///',
  )
  assertRejected(() => appOf({ cmd: 'a', uris: ['s3://files/a.tgz'] }), 's3://files/a.tgz', 'https://')
})

test('unsupported app fields are rejected with an alternative', () => {
  const docker = (fields: JsonMap) => () => appOf({ container: { docker: { image: 'web:1', ...fields } } })
  assertRejected(docker({ credential: { principal: 'ann' } }), 'container.docker.credential', 'pullConfig')
  assertRejected(docker({ parameters: [{ key: 'volumes-from', value: 'a' }] }), 'parameters', 'workload file')
  const linuxInfo = { seccomp: { unconfined: true } }
  assertRejected(() => appOf({ container: { ...IMAGE, linuxInfo } }), 'container.linuxInfo', 'security-opt')
  assertRejected(() => appOf({ cmd: 'a', gpus: 1 }), 'gpus', 'label')
  assertRejected(() => appOf({ cmd: 'a', storeUrls: ['http://a/b'] }), 'storeUrls', 'fetch')
  assertRejected(() => appOf({ cmd: 'a', args: ['b'] }), 'args', 'not both')
})

test('ignored app fields produce warnings', () => {
  const assertWarns = (fields: JsonMap, ...texts: readonly string[]): void => {
    const { warnings } = appOf({ cmd: 'a', ...fields })
    for (const text of texts) assert.match(warnings.join('\n'), text)
  }
  assertWarns({ acceptedResourceRoles: ['public'], check: { tcp: {} } }, 'acceptedResourceRoles', 'check has')
  assertWarns({ portDefinitions: [{ port: 0, labels: { VIP_0: '/web:80' } }] }, 'VIP_0', 'name')
  assertWarns(
    { killSelection: 'OLDEST_FIRST', residency: { taskLostBehavior: 'WAIT_FOREVER' } },
    'killSelection',
    'residency',
  )
  assertWarns(
    { container: { volumes: [{ containerPath: 'a', persistent: { size: 10 } }] } },
    'persistent.size',
  )
  const portDefinitions = [{ port: 0, name: 'http-api' }]
  const check = { path: '/', httpStatusCodesForReady: [204] }
  assertWarns({ portDefinitions, readinessChecks: [check] }, 'httpStatusCodesForReady')
  const defaults = { portDefinitions, readinessChecks: [{ ...check, httpStatusCodesForReady: [200] }] }
  assert.equal(appOf({ cmd: 'a', ...defaults }).warnings, [])
})

test('a pod endpoint may name an application protocol over TCP', () => {
  const endpoints = (protocol: Json): Json => [{ name: 'web', containerPort: 80, protocol }]
  for (const protocol of [['http'], ['https'], 'tcp', ['tcp']])
    assert.equal(
      containerOf(podOf({ endpoints: endpoints(protocol) })).ports.map(port => port.protocol),
      ['tcp'],
    )
  assert.is(containerOf(podOf({ endpoints: endpoints('udp,tcp') })).ports.length, 2)
  assertRejected(() => podOf({ endpoints: endpoints(['sctp']) }), 'protocol', 'tcp or udp')
})

test("a pod's command may be a string, and an empty health check is ignored", () => {
  const container = containerOf(podOf({ exec: { command: 'sleep 9' }, healthCheck: {} }))
  assert.equal(container.entrypoint, ['/bin/sh', '-c'])
  assert.equal(container.command, ['sleep 9'])
  assert.is(container.health, null)
})

test("a pod's relative mount paths start in the sandbox", () => {
  const accepted = podOf(
    { volumeMounts: [{ name: 'own', mountPath: 'data' }] },
    { volumes: [{ name: 'own' }] },
  )
  assert.is(containerOf(accepted).mounts![0]!.path, '/mnt/mesos/sandbox/data')
  assertRoundTrip(PODS, accepted)
  assertRejected(() => podOf({ volumeMounts: [{ name: 'own', mountPath: 'data' }] }), 'own', 'volumes')
})

test('a job accepts numbers as strings, and ignores output-only fields', () => {
  const output = { successCount: 3, errorCount: 1, lastSuccess: '', lastError: '2026-01-01T00:00:00Z' }
  const rest = { executor: '', executorFlags: '', async: false, dataJob: true, softError: false }
  const accepted = jobOf({ cpus: '0.5', mem: '64', retries: '3', ...output, ...rest })
  assert.equal(accepted.warnings, [])
  assert.equal(containerOf(accepted).resources, { cpuMillis: 500, memoryBytes: 64 * 2 ** 20 })
  assert.is(specOf(accepted).restart.attemptsMax, 3)
  assert.not.match(accepted.change.manifest.text, 'successCount')
})

test('a job with no repetitions left runs only when a client starts it', () => {
  const { schedule } = specOf(jobOf({ schedule: 'R0/2026-12-24T18:00:00Z/P1D' }))
  assert.equal(schedule, { interval: 'R1/2026-12-24T18:00:00Z/P1D', suspended: true })
})

test('unsupported job fields produce warnings, or are rejected with an alternative', () => {
  const { warnings } = jobOf({ async: true, softError: true })
  assert.match(warnings.join('\n'), 'async has no effect: a run ends with its command')
  assert.match(warnings.join('\n'), 'softError')
  assertRejected(() => jobOf({ executor: 'my-executor' }), 'executor', 'fetch')
  assertRejected(() => jobOf({ executorFlags: '-v' }), 'executorFlags', 'arguments')
  assertRejected(() => jobOf({ taskInfoData: 'a' }), 'taskInfoData', 'environmentVariables')
  assertRejected(() => jobOf({ epsilon: 'P1M' }), 'epsilon', 'P1D')
  assertRejected(() => jobOf({ schedule: '0 3 * * *' }), 'schedule', 'R/2026')
  assertRejected(() => jobOf({ name: 'a/b/c' }), 'name', 'letters')
  const container = { image: 'a', parameters: [{ key: 'volumes-from', value: 'data' }] }
  assertRejected(() => jobOf({ container }), 'container.parameters', 'workload file')
})

test.run()
