import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { command, workloadOf } from '../../../cli/commands/run.ts'
import { parseCounts } from '../../../cli/commands/scale.ts'
import { verbNamed } from '../../../cli/commands/verbs.ts'
import { readCall } from '../../../cli/program.ts'
import { openOnEveryNode } from '../../../cli/run/publish.ts'
import { parseWorkload } from '../../../node/dialects/native/workload-file.ts'
import type { WorkloadSpec } from '../../../scheduler/index.ts'

const fileOf = (words: readonly string[]): unknown =>
  workloadOf(readCall(verbNamed('run') as NonNullable<ReturnType<typeof verbNamed>>, command, words))

const specOf = (words: readonly string[]): WorkloadSpec => {
  const parsed = parseWorkload(openOnEveryNode(fileOf(words) as Record<string, unknown>))
  if (!parsed.ok) throw new Error(JSON.stringify(parsed.issues))
  return parsed.spec
}

test('run accepts an image and its arguments', () => {
  assert.equal(fileOf(['--name', 'web', '--count', '3', 'nginx:1.27', '--', '-g', 'daemon off;']), {
    name: 'web',
    count: 3,
    pod: { containers: [{ image: 'nginx:1.27', command: ['-g', 'daemon off;'] }] },
  })
})

test('a command without an image runs in the process runtime', () => {
  const spec = specOf(['--name', 'web', '--count', '6', '--', 'node', 'server.js', '--port', '$PORT'])
  assert.is(spec.pod.containers[0]?.image, null)
  assert.equal(spec.pod.containers[0]?.command, ['node', 'server.js', '--port', '$PORT'])
})

test('a health command with shell syntax runs in sh -c', () => {
  const checkOf = (check: string): unknown => {
    const { health } = specOf(['--name', 'web', '--health-cmd', check, 'nginx']).pod.containers[0]!
    return health?.type === 'exec' && health.command
  }
  assert.equal(checkOf('curl -f localhost || exit 1'), ['sh', '-c', 'curl -f localhost || exit 1'])
  assert.equal(checkOf('redis-cli ping'), ['redis-cli', 'ping'])
})

test('every flag is translated into the spec', () => {
  const spec = specOf([
    '--name',
    'web',
    '--kind',
    'batch',
    '--count',
    '4',
    '-p',
    '8080:80',
    '-p',
    '53/udp',
    '-e',
    'A=1',
    '--label',
    'app=x',
    '--health-http',
    '/up',
    '--health-interval',
    '2s',
    '--health-timeout',
    '1s',
    '--health-start-period',
    '3s',
    '--health-threshold',
    '5',
    '--cpu',
    '0.5',
    '--memory',
    '64M',
    '--constraint',
    'zone==eu',
    '--constraint',
    'exists gpu',
    '--spread',
    'zone',
    '--spread',
    'rack',
    '--strategy',
    'binpack',
    '--max-per-node',
    '2',
    '--restart',
    'never',
    '--image',
    'nginx',
  ])
  assert.equal([spec.kind, spec.count, spec.restart.policy], ['batch', 4, 'never'])
  assert.equal(spec.pod.labels, { app: 'x' })
  const [container] = spec.pod.containers
  assert.equal(
    container?.ports.map(({ container, host }) => [container, host]),
    [
      [80, null],
      [53, null],
    ],
  )
  assert.equal(
    spec.service?.ports?.map(({ port, nodePort }) => [port, nodePort]),
    [[80, 8080]],
  )
  assert.equal(container?.resources, { cpuMillis: 500, memoryBytes: 64 * 2 ** 20 })
  assert.equal(container?.health, {
    type: 'http',
    path: '/up',
    port: 'http',
    intervalMs: 2000,
    timeoutMs: 1000,
    startPeriodMs: 3000,
    threshold: 5,
  })
  assert.equal(
    spec.place.constraints.map(each => each.operator),
    ['==', 'exists'],
  )
  assert.equal(
    [spec.place.spread, spec.place.strategy, spec.place.maxPerNode],
    [['zone', 'rack'], 'binpack', 2],
  )
})

/** Returns the spec for flags that are separated by spaces. */
const run = (flags: string): WorkloadSpec => specOf(['--name', 'web', ...flags.split(' '), 'nginx'])

test('the flags of docker run have the same meaning', () => {
  const { pod, restart } = run(
    '-v data:/data -v /srv:/www:ro --mount type=bind,src=/etc,dst=/host,readonly --tmpfs /run:size=64m ' +
      '--secret db --config source=app,target=/etc/app.conf,key=conf,mode=0400 -w /srv -u 1000:1000 --group-add audio ' +
      '--entrypoint /start.sh --hostname shop --add-host db:10.0.0.5 --add-host v6:[::1] --dns 10.0.0.1 --read-only ' +
      '--cap-add NET_ADMIN --cap-drop ALL --ulimit nofile=10:20 --device /dev/fuse --cpus 1.5 --init --shm-size 1m ' +
      '--stop-signal INT --stop-timeout 30 --pull always -it --network shop --restart on-failure:5 --health-cmd x --health-retries 7',
  )
  const [container] = pod.containers
  assert.equal(container?.mounts, [
    { path: '/data', source: { volume: 'data' } },
    { path: '/www', source: { hostPath: '/srv', create: 'directory' }, readOnly: true },
    { path: '/host', source: { hostPath: '/etc' }, readOnly: true },
    { path: '/run', source: { emptyDir: 'run', memoryBytes: 64 * 2 ** 20 } },
    { path: '/run/secrets/db', source: { config: 'db' }, subPath: 'content' },
    { path: '/etc/app.conf', source: { config: 'app', mode: 0o400 }, subPath: 'conf' },
  ])
  assert.equal(
    [container?.workingDir, container?.user, container?.groups, container?.entrypoint],
    ['/srv', '1000:1000', ['audio'], ['/start.sh']],
  )
  assert.equal(container?.security, {
    readOnlyRootFilesystem: true,
    capAdd: ['NET_ADMIN'],
    capDrop: ['ALL'],
    devices: [{ hostPath: '/dev/fuse', path: '/dev/fuse', permissions: 'rwm' }],
  })
  assert.equal([container?.ulimits, container?.limits], [{ nofile: [10, 20] }, { cpuMillis: 1500 }])
  assert.equal(container?.dockerOptions, { Init: true, ShmSize: 2 ** 20 })
  assert.equal(
    [
      container?.stopSignal,
      container?.pullPolicy,
      container?.tty,
      container?.stdin,
      container?.health?.threshold,
    ],
    ['SIGINT', 'always', true, 'open', 7],
  )
  const { containers: _containers, labels: _labels, ...rest } = pod
  assert.equal(rest, {
    hostname: 'shop',
    hostAliases: { db: '10.0.0.5', v6: '::1' },
    dns: { servers: ['10.0.0.1'] },
    networks: [{ name: 'shop', aliases: [] }],
    stopGraceMs: 30_000,
  })
  assert.equal([restart.policy, restart.attemptsMax], ['on-failure', 5])
  assert.is(run('--restart unless-stopped').restart.policy, 'always')
  assert.equal(run('--network host --pid host').pod.hostNamespaces, ['network', 'pid'])
})

test('invalid values of docker run flags are rejected with the expected format', () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['--mount type=bind,target=/x', /needs a source/],
    ['--mount src=a,target=/x,mood=1', /does not support "mood"/],
    ['--restart sometimes', /always, on-failure or never, got "sometimes"/],
    ['--add-host db', /HOST:ADDRESS/],
    ['--shm-size big', /--shm-size must be a number of bytes/],
    ['--env-file /none.env', /cannot be read/],
  ]
  for (const [flags, pattern] of cases)
    assert.throws(
      () => run(flags),
      (thrown: Error) => pattern.test(thrown.message),
      flags,
    )
})

test('a missing image or command, a missing name and two images are rejected', () => {
  assert.throws(
    () => fileOf(['--name', 'web']),
    (thrown: Error) => /nothing to run/.test(thrown.message),
  )
  assert.throws(
    () => fileOf(['nginx']),
    (thrown: Error) => /requires a name/.test(thrown.message),
  )
  assert.throws(
    () => fileOf(['--name', 'web', '--image', 'a', 'b']),
    (thrown: Error) => /two images are given/.test(thrown.message),
  )
})

test('scale accepts web=5 and web 5', () => {
  assert.equal(parseCounts(['web=5', 'api=0']), [
    ['web', 5],
    ['api', 0],
  ])
  assert.equal(parseCounts(['web', '5']), [['web', 5]])
  for (const wrong of ['web', 'web=', '=5', 'web=-1', 'web=x'])
    assert.throws(() => parseCounts([wrong]), undefined, wrong)
})

test('one container port may be published on several node ports', () => {
  const { service, pod } = run('-p 8080:80 -p 8081:80 --sleep-after 5m')
  assert.equal(
    service?.ports?.map(({ port, targetPort, nodePort }) => [port, targetPort, nodePort]),
    [
      [80, 80, 8080],
      [8081, 80, 8081],
    ],
  )
  assert.is(pod.containers[0]?.ports.length, 1)
})

test.run()
