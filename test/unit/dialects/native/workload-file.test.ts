import fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { issueText, withOtherFields } from '../../../../node/dialects/native/workload-file.ts'
import { validateSpec, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { parseWorkload } from '../../../harness/docs/workload-schema.ts'

const specOf = (value: unknown): WorkloadSpec => {
  const parsed = parseWorkload(value)
  if (!parsed.ok) throw new Error(parsed.issues.map(issueText).join('\n'))
  return parsed.spec
}
const errorsOf = (value: unknown): readonly string[] => {
  const parsed = parseWorkload(value)
  return parsed.ok ? [] : parsed.issues.map(issueText)
}

const web = (container: object = {}, more: object = {}): object => ({
  name: 'web',
  pod: { containers: [{ image: 'nginx', ...container }] },
  ...more,
})

test('applying a file preserves only the stored fields that files cannot express', () => {
  const health = { http: { path: '/', port: 'http' }, interval: '2s', startPeriod: '1s', threshold: 5 }
  const file = web(
    { ports: ['80:8080'], health, command: 'serve -v', env: { A: '1' }, resources: { cpu: 1, memory: '1G' } },
    {
      kind: 'service',
      place: { constraints: ['disk == ssd', { match: 'zone exists', soft: true, weight: 3 }], maxPerNode: 2 },
      restart: { policy: 'never', backoff: '1s', backoffMax: '2s', attempts: 3 },
      update: { minReady: '3s', order: 'start-first', parallelism: 2 },
    },
  )
  const spec = specOf(file)
  const next = specOf(web())
  assert.is(withOtherFields(spec, next), next)
  assert.is(withOtherFields(specOf(web({ health: { exec: ['check'] } })), next), next)
  const ofLaterVersion = { ...spec, place: { ...spec.place, orbit: 'low' } }
  assert.equal(withOtherFields(ofLaterVersion, next), { ...next, place: { ...next.place, orbit: 'low' } })
})

test('a minimal file gets every default', () => {
  assert.equal(specOf(web()), {
    name: 'web',
    kind: 'service',
    count: 1,
    pod: {
      labels: {},
      containers: [
        {
          name: 'main',
          image: 'nginx',
          command: [],
          env: {},
          ports: [],
          resources: { cpuMillis: 0, memoryBytes: 0 },
          health: null,
        },
      ],
    },
    place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
    restart: { policy: 'always', backoffMs: 500, backoffMsMax: 30_000, attemptsMax: null },
    update: { parallelism: 1, order: 'stop-first' },
  })
})

test('every field of a full file is parsed', () => {
  const spec = specOf(
    web(
      {
        name: 'front',
        command: `sh -c 'echo "hi there"'`,
        ports: ['8080:80', { name: 'admin', container: 9000 }, '53/udp'],
        env: { A: 1, B: true, C: 'text' },
        resources: { cpu: '500m', memory: '128Mi' },
        health: {
          http: '/healthz',
          port: 'admin',
          interval: '5s',
          timeout: '500ms',
          startPeriod: 0,
          threshold: 2,
        },
      },
      {
        kind: 'batch',
        count: '3',
        place: {
          strategy: 'binpack',
          constraints: ['zone==eu', { match: 'exists gpu', soft: true, weight: 7 }],
          spread: 'zone',
          maxPerNode: 2,
        },
        restart: { policy: 'on-failure', backoff: '1s', backoffMax: '10s', attempts: 5 },
        update: { parallelism: 2, order: 'start-first' },
      },
    ),
  )
  const [container] = spec.pod.containers
  assert.equal(container?.command, ['sh', '-c', 'echo "hi there"'])
  assert.equal(
    container?.ports.map(port => [port.name, port.container, port.host, port.protocol]),
    [
      ['http', 80, 8080, 'tcp'],
      ['admin', 9000, null, 'tcp'],
      ['port-2', 53, null, 'udp'],
    ],
  )
  assert.equal(container?.env, { A: '1', B: 'true', C: 'text' })
  assert.equal(container?.resources, { cpuMillis: 500, memoryBytes: 128 * 2 ** 20 })
  assert.equal(container?.health, {
    type: 'http',
    path: '/healthz',
    port: 'admin',
    intervalMs: 5000,
    timeoutMs: 500,
    startPeriodMs: 0,
    threshold: 2,
  })
  assert.equal(spec.place.constraints[1], {
    attribute: 'gpu',
    operator: 'exists',
    values: [],
    hard: false,
    weight: 7,
  })
  assert.equal(spec.place.spread, ['zone'])
  assert.equal(spec.restart, { policy: 'on-failure', backoffMs: 1000, backoffMsMax: 10_000, attemptsMax: 5 })
})

test('mounts, devices and limits have a short form', () => {
  const [container] = specOf(
    web({
      mounts: ['data:/var/lib/data', '/srv/www:/www:ro', '/cache'],
      volumes: '/run:/host/run:rslave',
      security: { devices: '/dev/fuse' },
      ulimits: { nofile: 1024, nproc: '10:unlimited', core: { soft: 0, hard: 5 } },
      envFrom: 'shop',
    }),
  ).pod.containers
  assert.equal(container?.mounts, [
    { path: '/var/lib/data', source: { volume: 'data' } },
    { path: '/www', source: { hostPath: '/srv/www', create: 'directory' }, readOnly: true },
    { path: '/cache', source: { emptyDir: 'cache' } },
    {
      path: '/host/run',
      source: { hostPath: '/run', create: 'directory' },
      propagation: 'host-to-container',
    },
  ])
  assert.equal(container?.security, {
    devices: [{ hostPath: '/dev/fuse', path: '/dev/fuse', permissions: 'rwm' }],
  })
  assert.equal(container?.ulimits, { nofile: [1024, 1024], nproc: [10, -1], core: [0, 5] })
  assert.equal(container?.envFrom, [{ config: 'shop' }])
})

test('a field with its default value is omitted, because storing it would replace all pods', () => {
  const plain = specOf(web({ ports: [80], health: { tcp: true } }))
  const full = web(
    {
      ports: [{ container: 80, internal: false }],
      health: { tcp: true, initialDelay: 0, successThreshold: 1, onFailure: 'restart' },
      mounts: [],
      envFrom: [],
      groups: [],
      tty: false,
      pullPolicy: 'missing',
      hooks: {},
      limits: {},
      security: { privileged: false, capAdd: [] },
      readiness: null,
    },
    { labels: {}, dependsOn: [] },
  ) as { readonly pod: object }
  assert.equal(specOf({ ...full, pod: { ...full.pod, hostAliases: {}, dns: {}, sysctls: {} } }), plain)
})

test('a command without an image gets one default port', () => {
  const [container] = specOf({ name: 'hello', pod: { containers: [{ command: './server' }] } }).pod.containers
  assert.equal(container?.ports, [{ name: 'http', container: 0, host: null, protocol: 'tcp' }])
})

test('a health check selects its port by number or name, and defaults to the first', () => {
  const portOf = (health: object): unknown =>
    specOf(web({ ports: [80, 443], health })).pod.containers[0]?.health
  assert.match(JSON.stringify(portOf({ tcp: 443 })), /"port":"port-2"/)
  assert.match(JSON.stringify(portOf({ tcp: 'http' })), /"port":"http"/)
  assert.match(JSON.stringify(portOf({ http: { path: '/', port: 443 } })), /"port":"port-2"/)
  assert.match(JSON.stringify(portOf({ tcp: true })), /"port":"http"/)
})

test('each error has the field path, the problem and a suggestion', () => {
  const cases: readonly (readonly [unknown, RegExp])[] = [
    [web({}, { count: 'lots' }), /^count: must be an integer from 0 to 100000, got "lots"$/],
    [
      { name: 'web', pod: { containers: [{ imagee: 'x' }] } },
      /^pod\.containers\[0\]\.imagee: is not a known field — did you mean "image"\?$/,
    ],
    [{ nme: 'web' }, /^nme: is not a known field — did you mean "name"\?$/],
    [{ name: 'web' }, /^pod: is missing$/],
    [
      web({}, { kind: 'servce' }),
      /^kind: must be service, global or batch, got "servce" — did you mean "service"\?$/,
    ],
    [web({}, { name: 'a web' }), /^name: must be a name of letters, digits/],
    [web({ ports: ['x'] }), /^pod\.containers\[0\]\.ports\[0\]: must be a port/],
    [
      web({ health: { http: '/', tcp: true }, ports: [80] }),
      /must have one of http, tcp, exec and grpc, got http and tcp$/,
    ],
    [web({ health: { http: '/' } }), /needs a port, and the container declares none$/],
    [
      web({ health: { tcp: 'htp' }, ports: [80] }),
      /names port "htp", which the container does not declare — did you mean "http"\?$/,
    ],
    [web({ env: { A: null } }), /^pod\.containers\[0\]\.env\.A: must be a string, got null$/],
    [web({ command: `sh 'x` }), /has an unclosed '/],
    [
      web({ command: 'a "b" && c' }),
      /^pod\.containers\[0\]\.command: has &&, which needs a shell: write \["sh", "-c", "a \\"b\\" && c"\]/,
    ],
    [web({ resources: { cpu: 'x' } }), /^pod\.containers\[0\]\.resources\.cpu: must be a number of cores/],
    [web({ image: '-v' }), /^pod\.containers\[0\]\.image: must be an image/],
    [web({}, { place: { constraints: ['zone=='] } }), /^place\.constraints\[0\]: must be a condition/],
    [web({}, { restart: { attempts: -1 } }), /^restart\.attempts: must be an integer/],
    [{ name: 'web', pod: { containers: [] } }, /^pod\.containers: must have a length of at least 1$/],
    [{ name: 'web', pod: { containers: [{}] } }, /^pod\.containers\[0\]\.command: /],
    [web({ mounts: ['data'] }), /^pod\.containers\[0\]\.mounts\[0\]: must be a mount such as/],
    [web({ mounts: ['./www:/www'] }), /must have an absolute host path/],
    [
      web({ mounts: [{ path: '/a', volume: 'a', mode: '0444' }] }),
      /mounts\[0\]: has mode, which belongs to a config$/,
    ],
    [
      web({ mounts: [{ path: '/a' }] }),
      /must have one of volume, emptyDir, hostPath, config, podInfo and projected, got none$/,
    ],
    [web({ mounts: [{ path: '/a', volum: 'a' }] }), /volum: is not a known field — did you mean "volume"\?$/],
    [web({ mounts: [{ path: '/a', config: 'a', mode: 444 }] }), /mode: must be permissions in quotes/],
    [
      web({ hooks: { preStop: { sleep: '1s', exec: 'x' } } }),
      /hooks\.preStop: must have one of exec, http and sleep/,
    ],
    [web({ ports: [80, 80] }), /^pod\.containers\[0\]\.ports\[1\]\.container: /],
    ['text', /^workload: must be a map, got "text"$/],
    [null, /^workload: must be a map, got null$/],
    [[], /^workload: must be a map, got a list$/],
  ]
  for (const [value, pattern] of cases) {
    const errors = errorsOf(value)
    assert.ok(
      errors.some(text => pattern.test(text)),
      `${JSON.stringify(value)}: ${errors.join(' | ')}`,
    )
  }
})

test('__proto__ and constructor are rejected as keys', () => {
  for (const text of ['{"__proto__":{"x":1}}', '{"name":"a","pod":{"labels":{"constructor":"x"}}}']) {
    assert.match(errorsOf(JSON.parse(text))[0] ?? '', /is a name that is never allowed/)
  }
  assert.is(({} as { x?: number }).x, undefined)
})

test('depth and size are limited, and each use of a YAML alias counts', () => {
  let deep: unknown = 1
  for (let level = 0; level < 100; level++) deep = [deep]
  assert.match(errorsOf({ name: deep })[0] ?? '', /nested deeper/)
  let bomb: unknown = ['lol']
  for (let level = 0; level < 9; level++) bomb = Array(9).fill(bomb)
  assert.match(errorsOf({ name: bomb })[0] ?? '', /has more than/)
  assert.match(errorsOf(web({ command: ['a\0b'] }))[0] ?? '', /NUL/)
})

test('any input yields validation errors, or a spec that the scheduler accepts', () => {
  const some = fc.oneof(fc.jsonValue(), fc.constantFrom('web', 3, '5s', 'zone==eu', '8080:80', true, null))
  const source = fc.constantFrom(
    ['data:/data'],
    [{ path: '/a', volume: 'a', readOnly: true }],
    [{ path: '/b', config: 'b', keys: { k: 'f' }, mode: '0400' }],
    [{ path: '/c', podInfo: { name: 'pod.name' } }],
    [{ path: 'd', hostPath: '/' }],
  )
  const check = fc.constantFrom({ tcp: 80 }, { grpc: true }, { exec: 'x', initialDelay: '1s' }, { http: 'x' })
  const containerFields = Object.fromEntries(
    [
      ...['image', 'command', 'env', 'resources', 'health', 'name', 'role', 'user', 'groups', 'envFrom'],
      ...['limits', 'ulimits', 'hooks', 'stopSignal', 'security', 'dockerOptions', 'entrypoint', 'stdin'],
    ].map(name => [name, some]),
  )
  const container = fc.record(
    {
      ...containerFields,
      ports: fc.array(some),
      mounts: fc.oneof(some, source),
      readiness: fc.oneof(some, check),
      startup: fc.oneof(some, check),
    },
    { requiredKeys: [] },
  )
  const file = fc.record(
    {
      name: fc.oneof(fc.constant('web'), some),
      kind: some,
      count: some,
      pod: fc.record(
        { containers: fc.array(container), hostname: some, networks: some, dns: some, hostNamespaces: some },
        { requiredKeys: ['containers'] },
      ),
      dependsOn: some,
      dependsOnSuccess: some,
      place: some,
      restart: some,
      update: some,
    },
    { requiredKeys: [] },
  )
  fc.assert(
    fc.property(file, value => {
      const parsed = parseWorkload(value)
      if (parsed.ok) assert.equal(validateSpec(parsed.spec), [])
      else assert.ok(parsed.issues.length > 0 && parsed.issues.length <= 20)
    }),
    { numRuns: 300 },
  )
})

const exposed = (service: object, container: object = {}, more: object = {}): unknown => {
  const { service: made, sleepAfterMs, count, pod } = specOf(web(container, { service, ...more }))
  return { ...made, sleepAfterMs, count, pod: pod.containers[0]?.ports.map(port => port.container) }
}

test('service ports use Compose syntax, and add the container ports', () => {
  const common = { sleepAfterMs: undefined, count: 1 }
  const http = { name: 'http', port: 80, targetPort: 80, protocol: 'tcp' }
  assert.equal(exposed({ ports: ['8080:80'] }), {
    ...common,
    ports: [{ ...http, nodePort: 8080 }],
    pod: [80],
  })
  assert.equal(exposed({ ports: [80] }, { ports: [80] }), { ...common, ports: [http], pod: [80] })
  const long = { name: 'dns', port: 53, target: 5353, published: true, protocol: 'udp' }
  const dns = { name: 'dns', port: 53, targetPort: 5353, protocol: 'udp', nodePort: null }
  assert.equal(exposed({ ports: [long] }), { ...common, ports: [dns], pod: [5353] })
  const command = { image: undefined, command: './serve' }
  const named = { ...http, targetPort: 'http', nodePort: 8080 }
  assert.equal(exposed({ ports: ['8080:80'] }, command), { ...common, ports: [named], pod: [0] })
})

test('a service spec that the API returns round-trips as a workload file', () => {
  const service = {
    ports: ['8080:80', { port: 443, target: 8443, published: true }],
    affinity: '90s',
    balance: 'least-connections',
    proxyProtocol: true,
    localOnly: true,
  }
  const spec = specOf(web({}, { service, count: '0..4' }))
  assert.is(spec.service?.sessionAffinityMs, 90_000)
  assert.is(spec.service?.sendsProxyHeader, true)
  assert.equal(specOf(JSON.parse(JSON.stringify(spec))), spec)
})

test('a count range from 0 enables scale to zero, which requires a service with a port', () => {
  const awake = { ports: [{ name: 'http', port: 80, targetPort: 80, protocol: 'tcp' }], count: 3, pod: [80] }
  assert.equal(exposed({}, { ports: [80] }, { count: '0..3' }), { ...awake, sleepAfterMs: 600_000 })
  assert.equal(exposed({}, { ports: [80] }, { count: 3, sleepAfter: '5m' }), {
    ...awake,
    sleepAfterMs: 300_000,
  })
  assert.equal(errorsOf(web({}, { count: '0..3' })), [
    'sleepAfter: needs a port in service.ports: a connection to it wakes the pods',
  ])
  assert.equal(errorsOf(web({ ports: [80] }, { count: '0..3', kind: 'batch' })), [
    'sleepAfter: only a workload of kind service can sleep, not a batch one',
  ])
})

test('an invalid service is rejected with a hint', () => {
  const errorOf = (port: unknown): string =>
    errorsOf(web({ ports: [80] }, { service: { ports: [port] } }))[0] ?? ''
  assert.match(
    errorOf('127.0.0.1:8080:80'),
    'all addresses of every node; for 127.0.0.1 alone, write it in the ports of',
  )
  assert.match(errorOf({ published: 8080 }), 'service.ports[0]: needs a port')
  assert.match(errorOf({ port: 80, target: 'admin' }), 'targets port "admin", which no container declares')
  assert.match(
    errorOf({ port: 80, publish: 8080 }),
    'service.ports[0].publish: is not a known field — did you mean "published"?',
  )
  assert.match(
    errorsOf(web({}, { service: { balance: 'random' } }))[0] ?? '',
    'round-robin or least-connections',
  )
})

test.run()
