import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import type { ComposeOptions } from '../../../../cli/compose/read-compose.ts'
import { isCompose } from '../../../../cli/workload-yaml.ts'
import type { ContainerSpec, WorkloadSpec } from '../../../../scheduler/index.ts'

import { containerOf, read, refusalOf, specOf } from './projects.ts'

const test = suite<{ directory: string }>('compose files', { directory: '' })
test.before.each(context => {
  context.directory = join(mkdtempSync(join(tmpdir(), 'compose-')), 'shop')
  mkdirSync(context.directory)
})
test.after.each(({ directory }) => rmSync(dirname(directory), { recursive: true }))

test('a Compose file is recognized by its services key', () => {
  for (const text of ['services:\n  web: {}', 'name: x\nservices: {}', '{"name": "x", "services": {}}'])
    assert.ok(isCompose(text), text)
  for (const text of ['name: services', 'name: web\npod:\n  services: 1', '{"name": "web", "pod": {}}'])
    assert.not(isCompose(text), text)
})

test('a project is a namespace with one workload for each service', ({ directory }) => {
  const project = read(directory, {
    'compose.yml': `
x-env: &env { TZ: Europe/Berlin }
services:
  web:
    image: wordpress:\${TAG:-6}
    ports: ["8080:80"]
    environment: { <<: *env, DB: db, VERSION: 1.10 }
    depends_on: { db: { condition: service_healthy } }
    deploy: { replicas: 2, labels: [tier=front] }
  db:
    image: mariadb
    restart: unless-stopped
    volumes: ["data:/var/lib/mysql"]
    secrets: [password]
    healthcheck: { test: mariadb-admin ping, interval: 5s, retries: 10 }
    container_name: main-db
volumes:
  data:
secrets:
  password: { file: ./password.txt }
  unused: { file: ./none.txt }
`,
    'password.txt': 'secret\n',
    '.env': 'TAG=5\n',
  })
  assert.is(project.name, 'shop')
  const web = specOf(project, 'web')
  assert.is(web.count, 2)
  assert.equal(web.dependsOn, ['db'])
  assert.equal(web.labels, {
    tier: 'front',
    'com.docker.compose.project': 'shop',
    'com.docker.compose.service': 'web',
    'tutti.healthcheck': 'image',
  })
  assert.is(web.pod.containers[0]?.image, 'wordpress:5')
  assert.equal(web.pod.containers[0]?.env, { DB: 'db', VERSION: '1.10', TZ: 'Europe/Berlin' })
  assert.is(web.restart.policy, 'on-failure')
  const db = specOf(project, 'db')
  assert.is(db.restart.policy, 'always')
  assert.equal(db.pod.networks, [{ name: 'default', aliases: ['main-db'] }])
  assert.equal(db.pod.containers[0]?.mounts, [
    { path: '/var/lib/mysql', source: { volume: 'data' } },
    { path: '/run/secrets/password', source: { config: 'password', mode: 0o444 }, subPath: 'content' },
  ])
  assert.equal(db.pod.containers[0]?.health, {
    type: 'exec',
    command: ['/bin/sh', '-c', 'mariadb-admin ping'],
    intervalMs: 5000,
    timeoutMs: 30_000,
    startPeriodMs: 0,
    threshold: 10,
    onFailure: 'report',
  })
  assert.equal(project.configs, [
    { name: 'shop/password', isSecret: true, data: { content: Buffer.from('secret\n').toString('base64') } },
  ])
})

test('short and long forms mean the same', ({ directory }) => {
  const pairs: readonly (readonly [keyof ContainerSpec, string, string])[] = [
    [
      'ports',
      'ports: ["127.0.0.1:53:53/udp"]',
      'ports: [{ target: 53, published: "53", host_ip: 127.0.0.1, protocol: udp }]',
    ],
    ['ports', 'ports: ["3000-3001:80-81"]', 'ports: ["3000:80", "3001:81"]'],
    [
      'mounts',
      'volumes: ["data:/d:ro"]',
      'volumes: [{ type: volume, source: data, target: /d, read_only: true }]',
    ],
    ['mounts', 'volumes: ["./www:/www"]', 'volumes: [{ type: bind, source: ./www, target: /www }]'],
    [
      'mounts',
      'tmpfs: "/run:size=64m"',
      'volumes: [{ type: tmpfs, target: /run, tmpfs: { size: 67108864 } }]',
    ],
    [
      'mounts',
      'tmpfs: "/run:size=1.5g"',
      'volumes: [{ type: tmpfs, target: /run, tmpfs: { size: 1610612736 } }]',
    ],
    ['env', 'environment: [A=1, "B=a=b"]', 'environment: { A: 1, B: a=b }'],
    ['command', 'command: echo "a b"', 'command: [echo, a b]'],
    ['health', 'healthcheck: { test: x y }', 'healthcheck: { test: [CMD-SHELL, x y] }'],
  ]
  for (const [field, short, long] of pairs) {
    const found = containerOf(directory, short)[field]
    assert.ok(JSON.stringify(found).length > 2, short)
    assert.equal(found, containerOf(directory, long)[field], short)
  }
})

test('several host ports may map to one container port, but not the reverse', ({ directory }) => {
  const ports = (list: string) =>
    read(directory, { 'compose.yml': `services: { web: { image: x, ports: [${list}] } }` }).workloads.length
  assert.is(ports('"8601:80", "8602:80", "8602:80/udp"'), 1)
  assert.match(
    refusalOf(() => ports('"8601:80", "8601:81"')),
    /compose\.yml:1:\d+ {2}services\.web\.ports/,
  )
})

test('all supported container fields are translated', ({ directory }) => {
  const container = containerOf(
    directory,
    `
entrypoint: /start.sh
working_dir: /srv
user: 1000:1000
group_add: [audio]
expose: [9000]
tty: true
stdin_open: true
init: true
stop_signal: SIGINT
read_only: true
cap_add: [NET_ADMIN]
security_opt: ["no-new-privileges:true"]
devices: ["/dev/fuse:/dev/fuse"]
ulimits: { nofile: { soft: 10, hard: 20 }, nproc: 5 }
shm_size: 64m
pids_limit: 100
logging: { driver: json-file, options: { max-size: 10m } }
mem_limit: 1g
cpus: 0.5
pull_policy: always
pre_stop: [{ command: ./drain }]
volumes: [/cache]`,
  )
  const {
    name: _name,
    image: _image,
    command: _command,
    env: _env,
    resources,
    health: _health,
    ...rest
  } = container
  assert.equal(resources, { cpuMillis: 0, memoryBytes: 0 })
  assert.equal(rest, {
    entrypoint: ['/start.sh'],
    workingDir: '/srv',
    user: '1000:1000',
    groups: ['audio'],
    ports: [{ name: 'http', container: 9000, host: null, protocol: 'tcp', internal: true }],
    tty: true,
    stdin: 'open',
    stopSignal: 'SIGINT',
    security: {
      readOnlyRootFilesystem: true,
      capAdd: ['NET_ADMIN'],
      devices: [{ hostPath: '/dev/fuse', path: '/dev/fuse', permissions: 'rwm' }],
      profiles: ['no-new-privileges:true'],
    },
    ulimits: { nofile: [10, 20], nproc: [5, 5] },
    dockerOptions: {
      Init: true,
      ShmSize: 67_108_864,
      PidsLimit: 100,
      LogConfig: { Type: 'json-file', Config: { 'max-size': '10m' } },
    },
    limits: { memoryBytes: 2 ** 30, cpuMillis: 500 },
    pullPolicy: 'always',
    hooks: { preStop: { command: ['./drain'] } },
    mounts: [{ path: '/cache', source: { volume: 'web.cache', perSlot: true } }],
  })
})

test('service_completed_successfully becomes dependsOnSuccess', ({ directory }) => {
  const shop = (dependencies: string) =>
    read(directory, {
      'compose.yml': `
services:
  app: { image: x, depends_on: ${dependencies} }
  db: { image: x }
  migrate: { image: x, restart: "no" }
`,
    })
  const dependenciesOf = (text: string) => {
    const { dependsOn, dependsOnSuccess } = specOf(shop(text), 'app')
    return [dependsOn, dependsOnSuccess]
  }
  assert.equal(dependenciesOf('[db, migrate]'), [['db', 'migrate'], undefined])
  assert.equal(
    dependenciesOf('{ db: {}, migrate: { condition: service_completed_successfully, required: true } }'),
    [['db', 'migrate'], ['migrate']],
  )
  assert.equal(dependenciesOf('{ none: { condition: service_started, required: false } }'), [
    undefined,
    undefined,
  ])
  const { warnings } = shop('{ db: { condition: service_healthy, restart: true, required: false } }')
  assert.match(
    warnings.join('\n'),
    /depends_on\.db\.restart has no effect[\s\S]*depends_on\.db\.required has no/,
  )
  assert.match(
    refusalOf(() => shop('{ db: { condition: healthy } }')),
    /depends_on\.db\.condition must be one of service_started, .* got "healthy"/,
  )
})

test('profiles and the project name come from options or environment variables', ({ directory }) => {
  const file = { 'compose.yml': 'services:\n  web: { image: a }\n  debug: { image: b, profiles: [dev] }\n' }
  const namesOf = (options: Partial<ComposeOptions>) =>
    read(directory, file, options).workloads.map(({ name }) => name)
  assert.equal(namesOf({}), ['shop/web'])
  assert.equal(namesOf({ profiles: ['dev'] }), ['shop/web', 'shop/debug'])
  assert.equal(namesOf({ environment: { COMPOSE_PROFILES: 'x,dev' } }), ['shop/web', 'shop/debug'])
  assert.equal(namesOf({ projectName: 'other' }), ['other/web'])
  assert.equal(namesOf({ environment: { COMPOSE_PROJECT_NAME: 'third' } }), ['third/web'])
})

test('each invalid or unsupported field is reported with its position, and none is dropped silently', ({
  directory,
}) => {
  const refusal = refusalOf(() =>
    read(directory, {
      'compose.yml': `
services:
  web:
    image: nginx
    imagee: x
    volumes_from: [db]
    volumes: ["dta:/data"]
    depends_on: [cache]
    mem_limit: lots
    network_mode: container:db
  db:
    build: { context: ., secrets: [token] }
`,
    }),
  )
  for (const line of [
    /compose\.yml:5:13 {2}services\.web\.imagee is not a known field — did you mean "image"\?/,
    /compose\.yml:6:5 {2}services\.web\.volumes_from is not supported/,
    /compose\.yml:7:15 {2}services\.web\.volumes\.0 names the volume dta, which is not declared under volumes/,
    /compose\.yml:8:\d+ {2}services\.web\.depends_on\.cache is not a service in the file/,
    /compose\.yml:9:16 {2}services\.web\.mem_limit: must be a number of bytes/,
    /compose\.yml:10:19 {2}services\.web\.network_mode must be host/,
    /compose\.yml:12:\d+ {2}services\.db\.build\.secrets names "token", which is not among the secrets/,
  ])
    assert.match(refusal, line)
  const twins = refusalOf(() =>
    read(directory, {
      'compose.yml':
        'services: { web: { image: a } }\nconfigs: { app: { content: a } }\nsecrets: { app: { content: b } }\n',
    }),
  )
  assert.match(twins, /secrets\.app needs another name: configs\.app has it already/)
  const { warnings } = read(directory, {
    'compose.yml': 'services:\n  web: { image: "nginx:$TAG", platform: linux/amd64 }\n',
  })
  assert.match(warnings.join('\n'), /platform has no effect[\s\S]*TAG is not set/)
})

test('a service is built from its folder, with arguments from the environment', ({ directory }) => {
  const { builds, workloads } = read(
    directory,
    {
      'compose.yml': `
name: shop
services:
  Web: { build: ./web }
  worker:
    image: ghcr.io/team/worker:2
    build: { context: ., dockerfile: worker.Dockerfile, args: [VERSION, MODE=fast, NONE], target: run }
`,
    },
    { environment: { VERSION: '7' } },
  )
  assert.equal(
    workloads.map(({ pod }) => pod.containers[0]!.image),
    ['shop-web', 'ghcr.io/team/worker:2'],
  )
  const [web, worker] = [...builds.values()]
  assert.equal([web!.name, web!.folder, web!.dockerfile], ['shop-web', join(directory, 'web'), null])
  assert.equal(
    [worker!.folder, worker!.dockerfile, worker!.args, worker!.target],
    [directory, 'worker.Dockerfile', { VERSION: '7', MODE: 'fast' }, 'run'],
  )
})

test('update_config has the meaning and the defaults of Docker', ({ directory }) => {
  const updateOf = (section: string): WorkloadSpec['update'] => {
    const text = `services:\n  web:\n    image: nginx\n    deploy: { ${section} }\n`
    return specOf(read(directory, { 'compose.yml': text }), 'web').update
  }
  assert.equal(updateOf('replicas: 2'), { parallelism: 1, order: 'stop-first' })
  assert.equal(updateOf('update_config: { parallelism: 0, failure_action: rollback }'), {
    parallelism: 1,
    order: 'stop-first',
    parallelismPercent: 100,
  })
  const whole = 'parallelism: 2, delay: 10s, monitor: 20s, max_failure_ratio: 0.2, order: start-first'
  assert.equal(updateOf(`update_config: { ${whole} }, rollback_config: { parallelism: 1 }`), {
    parallelism: 2,
    order: 'start-first',
    minReadyMs: 20_000,
    delayMs: 10_000,
    onFailure: 'pause',
    maxFailureRatio: 0.2,
  })
  assert.match(
    refusalOf(() => updateOf('update_config: { failure_action: explode }')),
    /must be pause, continue or rollback, got "explode"/,
  )
})

test("a mount of the Docker socket gets Tutti's API socket, except in global mode", ({ directory }) => {
  const socket = '/var/run/docker.sock'
  const project = read(directory, {
    'compose.yml': `
services:
  proxy: { image: a, volumes: ["${socket}:${socket}"] }
  long: { image: a, volumes: [{ type: bind, source: ${socket}, target: /sock }] }
  short: { image: a, use_api_socket: true }
  agent: { image: a, volumes: ["${socket}:${socket}"], deploy: { mode: global } }
`,
  })
  const pathOf = (service: string) => {
    const source = specOf(project, service).pod.containers[0]?.mounts?.[0]?.source
    return source !== undefined && 'hostPath' in source && source.hostPath
  }
  assert.equal(['proxy', 'long', 'short'].map(pathOf), Array(3).fill('/run/tutti.sock'))
  assert.is(pathOf('agent'), socket)
})

test.run()
