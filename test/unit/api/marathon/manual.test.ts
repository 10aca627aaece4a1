/** Each kind of document that the manuals of Marathon and Chronos show: what it asks for, or which field is refused and what to do instead. */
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

/** As the API takes it: with its defaults, and without its old fields. */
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

/** The refusal names the field, and says what to do instead. */
const refuses = (call: () => unknown, field: string, wayOut: string): void => {
  try {
    call()
  } catch (thrown) {
    if (!(thrown instanceof Failure)) throw thrown
    const text = [thrown.message, thrown.why, thrown.hint].join(' ')
    assert.match(text, field)
    assert.match(text, wayOut)
    return
  }
  assert.unreachable(`${field} is accepted`)
}

/** Reads of the same workload by a client that knows only the spec ask for the same. */
const isStable = (translation: Translation, { change: { spec } }: Accepted): void =>
  assert.equal(translation.read(translation.write(spec), null), spec)

test('an app with the old field ipAddress is in that network', () => {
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
  refuses(
    () => appOf({ cmd: 'a', ipAddress: { groups: ['live'] } }),
    'ipAddress.groups',
    'a network of its own',
  )
})

test('a path of the host without a slash is the persistent volume of that name', () => {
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
  isStable(APPS, accepted)
  const alone: Json = [{ containerPath: '/etc/web', hostPath: 'conf' }]
  refuses(() => appOf({ container: { ...IMAGE, volumes: alone } }), 'hostPath', '$MESOS_SANDBOX')
})

test('a host is named as the tasks of Marathon show it, or by its name', () => {
  const on = (value: string) => {
    const accepted = appOf({ cmd: 'a', constraints: [['hostname', 'CLUSTER', value]] })
    isStable(APPS, accepted)
    return specOf(accepted).place.constraints.map(({ attribute, values }) => [attribute, ...values])
  }
  assert.equal(on('10.0.0.7'), [['node.address', '10.0.0.7']])
  assert.equal(on('ash'), [['node.name', 'ash']])
})

test('an app with volumes of its own stops before its successor starts', () => {
  const volumes: Json = [{ containerPath: 'stock', persistent: { size: 10 } }]
  const { order, parallelismPercent } = specOf(appOf({ container: { ...IMAGE, volumes } })).update
  assert.equal([order, parallelismPercent], ['stop-first', 50])
  assert.equal(specOf(appOf({ container: { ...IMAGE, volumes } })).unreachable, { replaceAfterMs: null })
})

test('an app that may have one instance only has one, and never two during an update', () => {
  const labels = { MARATHON_SINGLE_INSTANCE_APP: 'true' }
  assert.is(specOf(appOf({ cmd: 'a', labels })).update.order, 'stop-first')
  refuses(() => appOf({ cmd: 'a', labels, instances: 2 }), 'instances', 'MARATHON_SINGLE_INSTANCE_APP')
})

test('a relative path of the host is a fetched file', () => {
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
  isStable(APPS, accepted)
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
  isStable(APPS, appOf({ ...own, healthChecks: [{ port: 80 }, { protocol: 'TCP', port: 81 }] }))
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

test('the common parameters of Docker have their effect, in apps and in jobs', () => {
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
    isStable(translation, accepted)
  }
  const one = (key: string, value: string) =>
    appOf({ container: { docker: { image: 'web:1', parameters: [{ key, value }] } } })
  assert.equal(containerOf(one('tmpfs', '/run:noexec,size=1m')).mounts, [
    { path: '/run', source: { emptyDir: 'run', memoryBytes: 2 ** 20, options: ['noexec'] } },
  ])
  assert.match(one('log-driver', 'syslog').warnings.join(), 'log-driver has no effect')
  refuses(() => one('shm-size', 'much'), 'shm-size', '64m')
})

test('files come by HTTP or from the node', () => {
  refuses(() => appOf({ cmd: 'a', fetch: [{ uri: 'file://srv/a.tgz' }] }), 'file://srv/a.tgz', 'file:///')
  refuses(() => appOf({ cmd: 'a', uris: ['s3://files/a.tgz'] }), 's3://files/a.tgz', 'https://')
})

test('fields of an app without an equal are refused with another way', () => {
  const docker = (fields: JsonMap) => () => appOf({ container: { docker: { image: 'web:1', ...fields } } })
  refuses(docker({ credential: { principal: 'ann' } }), 'container.docker.credential', 'pullConfig')
  refuses(docker({ parameters: [{ key: 'volumes-from', value: 'a' }] }), 'parameters', 'workload file')
  const linuxInfo = { seccomp: { unconfined: true } }
  refuses(() => appOf({ container: { ...IMAGE, linuxInfo } }), 'container.linuxInfo', 'security-opt')
  refuses(() => appOf({ cmd: 'a', gpus: 1 }), 'gpus', 'label')
  refuses(() => appOf({ cmd: 'a', storeUrls: ['http://a/b'] }), 'storeUrls', 'fetch')
  refuses(() => appOf({ cmd: 'a', args: ['b'] }), 'args', 'not both')
})

test('what has no effect on an app is told', () => {
  const told = (fields: JsonMap, ...texts: readonly string[]): void => {
    const { warnings } = appOf({ cmd: 'a', ...fields })
    for (const text of texts) assert.match(warnings.join('\n'), text)
  }
  told({ acceptedResourceRoles: ['public'], check: { tcp: {} } }, 'acceptedResourceRoles', 'check has')
  told({ portDefinitions: [{ port: 0, labels: { VIP_0: '/web:80' } }] }, 'VIP_0', 'name')
  told(
    { killSelection: 'OLDEST_FIRST', residency: { taskLostBehavior: 'WAIT_FOREVER' } },
    'killSelection',
    'residency',
  )
  told({ container: { volumes: [{ containerPath: 'a', persistent: { size: 10 } }] } }, 'persistent.size')
  const portDefinitions = [{ port: 0, name: 'http-api' }]
  const check = { path: '/', httpStatusCodesForReady: [204] }
  told({ portDefinitions, readinessChecks: [check] }, 'httpStatusCodesForReady')
  const usual = { portDefinitions, readinessChecks: [{ ...check, httpStatusCodesForReady: [200] }] }
  assert.equal(appOf({ cmd: 'a', ...usual }).warnings, [])
})

test('the endpoint of a pod may name the protocol above TCP', () => {
  const endpoints = (protocol: Json): Json => [{ name: 'web', containerPort: 80, protocol }]
  for (const protocol of [['http'], ['https'], 'tcp', ['tcp']])
    assert.equal(
      containerOf(podOf({ endpoints: endpoints(protocol) })).ports.map(port => port.protocol),
      ['tcp'],
    )
  assert.is(containerOf(podOf({ endpoints: endpoints('udp,tcp') })).ports.length, 2)
  refuses(() => podOf({ endpoints: endpoints(['sctp']) }), 'protocol', 'tcp or udp')
})

test('the command of a pod may be one text, and an empty health check is none', () => {
  const container = containerOf(podOf({ exec: { command: 'sleep 9' }, healthCheck: {} }))
  assert.equal(container.entrypoint, ['/bin/sh', '-c'])
  assert.equal(container.command, ['sleep 9'])
  assert.is(container.health, null)
})

test('paths of a pod without a slash begin where its files are', () => {
  const accepted = podOf(
    { volumeMounts: [{ name: 'own', mountPath: 'data' }] },
    { volumes: [{ name: 'own' }] },
  )
  assert.is(containerOf(accepted).mounts![0]!.path, '/mnt/mesos/sandbox/data')
  isStable(PODS, accepted)
  refuses(() => podOf({ volumeMounts: [{ name: 'own', mountPath: 'data' }] }), 'own', 'volumes')
})

test('a job takes numbers as texts, and what a client got with the job before', () => {
  const output = { successCount: 3, errorCount: 1, lastSuccess: '', lastError: '2026-01-01T00:00:00Z' }
  const rest = { executor: '', executorFlags: '', async: false, dataJob: true, softError: false }
  const accepted = jobOf({ cpus: '0.5', mem: '64', retries: '3', ...output, ...rest })
  assert.equal(accepted.warnings, [])
  assert.equal(containerOf(accepted).resources, { cpuMillis: 500, memoryBytes: 64 * 2 ** 20 })
  assert.is(specOf(accepted).restart.attemptsMax, 3)
  assert.not.match(accepted.change.manifest.text, 'successCount')
})

test('a job that has had its last run only runs when a client starts it', () => {
  const { schedule } = specOf(jobOf({ schedule: 'R0/2026-12-24T18:00:00Z/P1D' }))
  assert.equal(schedule, { interval: 'R1/2026-12-24T18:00:00Z/P1D', suspended: true })
})

test('fields of a job without an equal are told, or refused with another way', () => {
  const { warnings } = jobOf({ async: true, softError: true })
  assert.match(warnings.join('\n'), 'async has no effect: a run ends with its command')
  assert.match(warnings.join('\n'), 'softError')
  refuses(() => jobOf({ executor: 'my-executor' }), 'executor', 'fetch')
  refuses(() => jobOf({ executorFlags: '-v' }), 'executorFlags', 'arguments')
  refuses(() => jobOf({ taskInfoData: 'a' }), 'taskInfoData', 'environmentVariables')
  refuses(() => jobOf({ epsilon: 'P1M' }), 'epsilon', 'P1D')
  refuses(() => jobOf({ schedule: '0 3 * * *' }), 'schedule', 'R/2026')
  refuses(() => jobOf({ name: 'a/b/c' }), 'name', 'letters')
  const container = { image: 'a', parameters: [{ key: 'volumes-from', value: 'data' }] }
  refuses(() => jobOf({ container }), 'container.parameters', 'workload file')
})

test.run()
