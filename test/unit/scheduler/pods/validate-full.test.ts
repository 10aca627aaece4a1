/** Validation of all pod fields added since protocol 3: what is accepted, and the error path of what is rejected. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import {
  type ContainerSpec,
  DOCKER_OPTIONS,
  type HealthCheck,
  isPodInfo,
  POD_INFO,
  type PodTemplate,
  validateSpec,
  type WorkloadSpec,
} from '../../../../scheduler/index.ts'
import { container, spec } from '../fixtures.ts'

const problems = (facts: Partial<WorkloadSpec>, one?: Partial<ContainerSpec>): readonly string[] =>
  validateSpec(spec(facts, one)).map(({ path }) => path)

const podProblems = (facts: Partial<PodTemplate>) =>
  problems({ pod: { labels: {}, containers: [container()], ...facts } }).map(path => path.replace('pod.', ''))

const containerProblems = (facts: Partial<ContainerSpec>) =>
  problems({}, facts).map(path => path.replace('pod.containers[0].', ''))

const http = { name: 'http', container: 80, host: null, protocol: 'tcp' } as const
const dns = { name: 'dns', container: 53, host: null, protocol: 'udp' } as const
const times = { intervalMs: 1_000, timeoutMs: 500, startPeriodMs: 0, threshold: 3 } as const
const grpc = { ...times, type: 'grpc', port: 'http', service: '' } as const satisfies HealthCheck

const FULL: Partial<ContainerSpec> = {
  ports: [http, { name: 'metrics', container: 9_090, host: null, protocol: 'tcp', internal: true }],
  health: { ...times, type: 'http', path: '/', port: 'http', tls: true, headers: { Host: 'a.example' } },
  readiness: grpc,
  startup: { ...times, type: 'tcp', port: 'metrics', initialDelayMs: 100, successThreshold: 2 },
  entrypoint: ['/bin/sh', '-c'],
  command: [''],
  workingDir: '/srv',
  user: '1000:app',
  groups: ['video', '44'],
  envFrom: [
    { name: 'NODE', podInfo: 'node.name' },
    { name: 'APP', podInfo: 'pod.labels.app' },
    { config: 'settings', prefix: 'APP_' },
    { name: 'PASSWORD', config: 'db', key: 'password' },
  ],
  expandVariables: true,
  mounts: [
    { path: '/data', source: { volume: 'data', perSlot: true }, subPath: 'db/main' },
    { path: '/tmp', source: { emptyDir: 'scratch', memoryBytes: 2 ** 20 } },
    { path: '/host', source: { hostPath: '/var/log' }, readOnly: true, propagation: 'host-to-container' },
    { path: '/etc/app', source: { config: 'settings', keys: { a: 'conf.d/a' }, mode: 0o440, user: '0:0' } },
    { path: '/etc/pod', source: { podInfo: { labels: 'pod.labels' } } },
  ],
  limits: { memoryBytes: 2 ** 30, cpuMillis: 0 },
  hooks: { postStart: { command: ['true'] }, preStop: { port: 'http', path: '/stop' } },
  stopSignal: 'SIGRTMIN+3',
  imageDigest: `sha256:${'a'.repeat(64)}`,
  registryCredentials: ['registry'],
  ulimits: { nofile: [1_024, 4_096], core: [-1, -1] },
  security: {
    capAdd: ['NET_ADMIN', 'cap_sys_time'],
    capDrop: ['ALL'],
    devices: [{ hostPath: '/dev/fuse', path: '/dev/fuse', permissions: 'rw' }],
    profiles: ['seccomp=unconfined', 'label=type:app_t'],
  },
  dockerOptions: { ShmSize: 2 ** 26, Init: true, LogConfig: { Type: 'local' }, CpusetCpus: '0-1' },
}

const POD: Partial<PodTemplate> = {
  hostname: 'db-$(SLOT)',
  hostAliases: { 'db.example': '10.0.0.5', six: '2001:db8::1', host: 'host-gateway' },
  dns: { servers: ['1.1.1.1', '::1'], search: ['svc.example', '.'], options: ['ndots:2'] },
  hostNamespaces: ['ipc'],
  sharedPidNamespace: true,
  stopGraceMs: 0,
  activeDeadlineMs: 60_000,
  sysctls: { 'net.core.somaxconn': '1024' },
  templateMark: 'again',
  serviceAccount: 'web-reader',
  serviceAccountToken: true,
}

test('a pod with every field set is valid', () => {
  const pod: PodTemplate = {
    labels: {},
    containers: [
      container({ name: 'prepare', role: 'init' }),
      container({ name: 'proxy', role: 'sidecar' }),
      container(FULL),
    ],
    ...POD,
  }
  assert.equal(validateSpec(spec({ pod, dependsOn: ['db', 'comp_cache_1'] })), [])
})

test('each pod-level field is validated', () => {
  assert.equal(podProblems({ hostAliases: { cache: 'redis' } }), [], 'an alias may name a workload')
  const wrong: readonly (readonly [Partial<PodTemplate>, string])[] = [
    [{ hostname: 'a b' }, 'hostname'],
    [{ hostname: '$(NAME)' }, 'hostname'],
    [{ hostAliases: { db: 'shop/db2' } }, 'hostAliases'],
    [{ hostAliases: { db: 'db 2' } }, 'hostAliases'],
    [{ hostAliases: { db: '10.0.0.256' } }, 'hostAliases'],
    [{ hostAliases: { db: '1:2:3:4:5:6:7' } }, 'hostAliases'],
    [{ hostAliases: { 'a b': '::' } }, 'hostAliases'],
    [{ dns: { servers: ['one.one'] } }, 'dns.servers[0]'],
    [{ dns: { options: ['a b'] } }, 'dns.options[0]'],
    [{ hostNamespaces: ['pid', 'pid'] }, 'hostNamespaces'],
    [{ hostNamespaces: ['pid'], sharedPidNamespace: true }, 'sharedPidNamespace'],
    [{ sysctls: { 'vm.swappiness': '1' } }, 'sysctls'],
    [{ sysctls: { 'net.ipv4.ip_forward': '1' }, hostNamespaces: ['network'] }, 'sysctls'],
    [{ stopGraceMs: -1 }, 'stopGraceMs'],
    [{ activeDeadlineMs: 0 }, 'activeDeadlineMs'],
    [{ name: '$(POD)' }, 'name'],
    [{ serviceAccount: '../web' }, 'serviceAccount'],
    [{ serviceAccountToken: true }, 'serviceAccountToken'],
    [{ containers: [container({ role: 'init' })] }, 'containers'],
    [{ containers: [container({ role: 'sidecar' })] }, 'containers'],
    [
      { containers: [container({ ports: [http] })], hostNamespaces: ['network'] },
      'containers[0].ports[0].host',
    ],
  ]
  for (const [facts, path] of wrong) assert.equal(podProblems(facts), [path], JSON.stringify(facts))
})

test('each container field is validated', () => {
  const mount = (source: object, more: object = {}) =>
    ({ mounts: [{ path: '/a', source, ...more }] }) as object
  const wrong: readonly (readonly [Partial<ContainerSpec>, string])[] = [
    [{ workingDir: 'srv' }, 'workingDir'],
    [{ user: 'a:b:c' }, 'user'],
    [{ groups: [''] }, 'groups[0]'],
    [{ stopSignal: 'TERM' }, 'stopSignal'],
    [{ stopSignal: 'SIGRTMIN+16' }, 'stopSignal'],
    [{ imageDigest: 'sha256:ab' }, 'imageDigest'],
    [{ ulimits: { files: [1, 1] } }, 'ulimits'],
    [{ ulimits: { nofile: [2, 1] } }, 'ulimits.nofile'],
    [{ limits: { memoryBytes: 1 }, resources: { cpuMillis: 0, memoryBytes: 2 } }, 'limits.memoryBytes'],
    [{ readiness: grpc }, 'readiness.port'],
    [{ ports: [http], startup: { ...grpc, successThreshold: 0 } }, 'startup.successThreshold'],
    [{ hooks: { preStop: { port: 'http', path: '/' } } }, 'hooks.preStop.port'],
    [{ ports: [dns], hooks: { preStop: { port: 'dns', path: '/' } } }, 'hooks.preStop.port'],
    [{ hooks: { postStart: { command: [] } } }, 'hooks.postStart.command'],
    [{ hooks: { preStop: { sleepMs: -1 } } }, 'hooks.preStop.sleepMs'],
    [{ ports: [{ ...http, host: 80, internal: true }] }, 'ports[0].internal'],
    [{ ports: [{ ...http, container: 0, internal: true }] }, 'ports[0].container'],
    [{ ports: [{ ...http, hostAddress: 'eth0' }] }, 'ports[0].hostAddress'],
    [{ socketActivation: true, ports: [http] }, 'socketActivation'],
    [{ socketActivation: true, image: null, command: ['serve'] }, 'socketActivation'],
    [{ envFrom: [{ name: 'A B', podInfo: 'pod.id' }] }, 'envFrom[0].name'],
    [{ envFrom: [{ name: 'A', podInfo: 'pod.colour' }] }, 'envFrom[0].podInfo'],
    [{ envFrom: [{ config: 'other/db' }] }, 'envFrom[0].config'],
    [{ envFrom: [{ config: 'db', key: 'a' }] }, 'envFrom[0].key'],
    [mount({ volume: 'data' }, { path: 'a' }), 'mounts[0].path'],
    [mount({ volume: 'data' }, { path: '/' }), 'mounts[0].path'],
    [mount({ volume: 'data' }, { subPath: '../b' }), 'mounts[0].subPath'],
    [mount({ volume: 'data' }, { propagation: 'bidirectional' }), 'mounts[0].propagation'],
    [mount({ volume: 'a/b' }), 'mounts[0].source.volume'],
    [mount({ hostPath: '/a/../b' }), 'mounts[0].source.hostPath'],
    [mount({ config: 'db', mode: 0o1777 }), 'mounts[0].source.mode'],
    [mount({ config: 'db', keys: { a: '/a' } }), 'mounts[0].source.keys'],
    [mount({ podInfo: { a: 'pod' } }), 'mounts[0].source.podInfo'],
    [
      {
        mounts: [
          { path: '/a/', source: { emptyDir: 'a' } },
          { path: '//a', source: { emptyDir: 'b' } },
        ],
      },
      'mounts[1].path',
    ],
    [
      {
        mounts: [
          { path: '/a', source: { emptyDir: 'a' } },
          { path: '/b', source: { emptyDir: 'a', memoryBytes: 1 } },
        ],
      },
      'mounts[1].source.memoryBytes',
    ],
    [{ registryCredentials: ['a b'] }, 'registryCredentials[0]'],
    [{ security: { capAdd: ['ROOT'] } }, 'security.capAdd[0]'],
    [{ security: { profiles: ['selinux=off'] } }, 'security.profiles[0]'],
    [
      { security: { devices: [{ hostPath: '/dev/a', path: '/dev/a', permissions: 'rr' }] } },
      'security.devices[0].permissions',
    ],
    [{ dockerOptions: { Binds: ['/:/host'] } }, 'dockerOptions'],
    [{ dockerOptions: { ShmSize: '64m' } }, 'dockerOptions.ShmSize'],
  ]
  for (const [facts, path] of wrong) assert.equal(containerProblems(facts), [path], JSON.stringify(facts))
})

test('every pod info field and Docker option is accepted', () => {
  const envFrom = POD_INFO.map((podInfo, number) => ({ name: `A${number}`, podInfo }))
  assert.equal(containerProblems({ envFrom }), [])
  assert.ok(isPodInfo('node.labels.zone'), 'a single label is pod info')
  assert.not(isPodInfo('node.labels.'), 'a label without a name is not pod info')
  const examples = { number: 1, string: 'a', boolean: true, list: [], record: {} }
  const dockerOptions = Object.fromEntries(
    Object.entries(DOCKER_OPTIONS).map(([name, kind]) => [name, examples[kind]]),
  )
  assert.equal(containerProblems({ dockerOptions }), [])
})

test('hooks are rejected on an init container', () => {
  const prepare = container({ name: 'prepare', role: 'init', hooks: { preStop: { sleepMs: 1 } } })
  assert.equal(podProblems({ containers: [prepare, container()] }), ['containers[0].hooks'])
})

test('the length limit of a per-slot volume name includes the workload name', () => {
  const mounts = [{ path: '/data', source: { volume: 'v'.repeat(200), perSlot: true } }] as const
  assert.equal(problems({ name: 'w'.repeat(40) }, { mounts }), [])
  assert.equal(problems({ name: 'w'.repeat(50) }, { mounts }), ['pod.containers[0].mounts[0].source.volume'])
})

test('dependencies must be other workloads of the same namespace, without duplicates', () => {
  assert.equal(problems({ name: 'prod/web', dependsOn: ['web'] }), ['dependsOn[0]'])
  assert.equal(problems({ dependsOn: ['db', 'db'] }), ['dependsOn[1]'])
  assert.equal(problems({ dependsOn: ['prod/db'] }), ['dependsOn[0]'])
})

test.run()
