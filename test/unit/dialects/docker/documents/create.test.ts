/** How `docker create` translates a body: defaults from the image, Docker's validation errors, and generated names. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Json, JsonMap } from '../../../../../node/api/manifests/json.ts'
import { acceptDocument } from '../../../../../node/api/manifests/shared-workload.ts'
import { Failure } from '../../../../../node/diagnostics/errors.ts'
import { containerToCreate } from '../../../../../node/dialects/docker/containers/documents/create.ts'
import { writeMounts } from '../../../../../node/dialects/docker/containers/documents/mounts.ts'
import {
  type ContainerSpec,
  type State,
  type WorkloadSpec,
  weakenedBy,
} from '../../../../../scheduler/index.ts'
import { container } from '../../../scheduler/fixtures.ts'
import { DockerWorld, UNSCOPED } from '../world.ts'
import { createIn } from './create-in.ts'

const BUSYBOX: JsonMap = { Cmd: ['sh'], Env: ['PATH=/bin'] }

type Given = { readonly image?: JsonMap; readonly state?: State; readonly seed?: string }
type Created = {
  readonly spec: WorkloadSpec
  readonly main: ContainerSpec
  readonly document: JsonMap
  readonly warnings: readonly string[]
}

const created = (body: JsonMap, { image = BUSYBOX, state, seed = 'seed' }: Given = {}): Created => {
  const world = state ?? new DockerWorld().init('ash').state
  const { document, translation } = containerToCreate({ body, image, state: world, caller: UNSCOPED, seed })
  const { change, warnings } = acceptDocument(translation, null, document)
  return { spec: change.spec, main: change.spec.pod.containers[0]!, document: document as JsonMap, warnings }
}

const refusalOf = (body: JsonMap): string | null => {
  try {
    created({ Image: 'busybox', ...body })
    return null
  } catch (thrown) {
    if (thrown instanceof Failure) return thrown.message
    throw thrown
  }
}

test('the image config supplies defaults for omitted fields', () => {
  const image: JsonMap = {
    Cmd: ['serve'],
    Entrypoint: ['/start.sh'],
    Env: ['PATH=/bin', 'MODE=slow'],
    ExposedPorts: { '80/tcp': {} },
    Volumes: { '/data': {} },
    Labels: { vendor: 'us', tier: 'image' },
    WorkingDir: '/srv',
    User: 'web',
    Healthcheck: { Test: ['CMD', 'check'], Interval: 5e9 },
    StopSignal: 'SIGQUIT',
  }
  const { document, main, spec } = created(
    {
      Image: 'web',
      Env: ['MODE=fast'],
      Labels: { tier: 'own' },
      Healthcheck: { Retries: 7 },
      HostConfig: { PublishAllPorts: true },
    },
    { image },
  )
  assert.equal([document.Entrypoint, document.Cmd], [['/start.sh'], ['serve']])
  assert.equal(main.env, { MODE: 'fast', PATH: '/bin' })
  assert.equal(spec.pod.labels, { vendor: 'us', tier: 'own' })
  assert.equal([main.workingDir, main.user, main.stopSignal], ['/srv', 'web', 'SIGQUIT'])
  assert.equal([main.health?.intervalMs, main.health?.threshold], [5_000, 7])
  assert.equal(
    main.ports.map(({ container, host, internal }) => [container, host, internal]),
    [[80, null, undefined]],
  )
  assert.equal(
    main.mounts?.map(({ path }) => path),
    ['/data'],
  )
})

test("the client's entrypoint or command overrides the image's", () => {
  const image: JsonMap = { Cmd: ['serve'], Entrypoint: ['/start.sh'] }
  const programOf = (body: JsonMap) => {
    const { main } = created({ Image: 'web', ...body }, { image })
    return [main.entrypoint, main.command]
  }
  assert.equal(programOf({ Cmd: ['top'] }), [['/start.sh'], ['top']])
  assert.equal(programOf({ Entrypoint: ['top'] }), [['top'], []])
  assert.equal(programOf({ Entrypoint: [''], Cmd: 'top' }), [[], ['top']])
})

test('anonymous volumes get unique names', () => {
  const volumeOf = (seed: string): Json => {
    const { main } = created({ Image: 'busybox', Volumes: { '/data': {} } }, { seed })
    const [mount] = main.mounts ?? []
    return mount && 'volume' in mount.source ? mount.source.volume : null
  }
  assert.match(String(volumeOf('one')), /^[0-9a-f]{64}$/)
  assert.not.equal(volumeOf('one'), volumeOf('two'))
})

test('VolumesFrom mounts the volumes and host paths of another container', () => {
  const mounts = [
    { path: '/data', source: { volume: 'data', perSlot: true } },
    { path: '/etc/app', source: { hostPath: '/etc/app' } },
    { path: '/tmp', source: { emptyDir: 'tmp' } },
  ] as const
  const world = new DockerWorld().init('ash')
  world.apply({ count: 1, pod: { labels: {}, containers: [container({ mounts })] } }).settle()
  const { main } = created(
    { Image: 'busybox', HostConfig: { VolumesFrom: ['web.1:ro'] } },
    { state: world.state },
  )
  assert.equal(main.mounts, [
    { path: '/data', source: { volume: 'data-web.1' }, readOnly: true },
    { path: '/etc/app', source: { hostPath: '/etc/app' }, readOnly: true },
  ])
})

test("a mount of Docker's socket gets Tutti's API socket, and is returned with the requested path", () => {
  const socket = '/var/run/docker.sock'
  const HostConfig = { Binds: [`${socket}:${socket}:ro`, '/run/docker.sock:/own.sock'] }
  const { main } = created({ Image: 'busybox', HostConfig })
  assert.equal(
    main.mounts?.map(({ source }) => 'hostPath' in source && source.hostPath),
    ['/run/docker.sock', '/run/tutti.sock'],
  )
  assert.equal(writeMounts(main.mounts).host.Binds, ['/run/docker.sock:/own.sock', HostConfig.Binds[0]])
})

test('a link becomes a host alias for the workload of the linked container', () => {
  const world = new DockerWorld().init('ash').apply({ count: 1 }).settle()
  const { spec } = created(
    { Image: 'busybox', HostConfig: { Links: ['/web.1:/me/backend'] } },
    { state: world.state },
  )
  assert.equal(spec.pod.hostAliases, { backend: 'web' })
})

test('classic Swarm expressions become placement rules, and move to the labels', () => {
  const world = new DockerWorld().init('ash').apply({ count: 1 }).settle()
  const Env = ['constraint:disk==ssd', 'affinity:container==web', 'reschedule:off', 'A=b']
  const { spec, main } = created({ Image: 'busybox', Env }, { state: world.state })
  assert.equal(main.env, { A: 'b', PATH: '/bin' })
  assert.equal(
    spec.place.constraints.map(({ attribute, values }) => [attribute, values]),
    [['disk', ['ssd']]],
  )
  assert.equal([spec.place.podAffinity?.length, spec.unreachable], [1, { replaceAfterMs: null }])
  assert.is(spec.pod.labels['com.docker.swarm.constraints'], '["disk==ssd"]')
})

test('an affinity to a stopped container is dropped', () => {
  const world = createIn(new DockerWorld().init('ash'), 'old', { Image: 'busybox', Cmd: ['top'] })
  const { spec, main } = created(
    { Image: 'busybox', Env: ['affinity:container==old'] },
    { state: world.state },
  )
  assert.equal([spec.place.podAffinity, main.env], [undefined, { PATH: '/bin' }])
})

/** Recorded from Docker 20.10. */
const REFUSALS: readonly (readonly [body: JsonMap, message: string])[] = [
  [{ Env: ['=x'] }, 'invalid environment variable: =x'],
  [{ WorkingDir: 'rel' }, "the working directory 'rel' is invalid, it needs to be an absolute path"],
  [{ StopSignal: 'NOPE' }, 'Invalid signal: NOPE'],
  [
    { Healthcheck: { Test: ['CMD', 'true'], Interval: 5 } },
    'Interval in Healthcheck cannot be less than 1ms',
  ],
  [{ Healthcheck: { Retries: -1 } }, 'Retries in Healthcheck cannot be negative'],
]

const HOST_REFUSALS: readonly (readonly [host: JsonMap, message: string])[] = [
  [{ PortBindings: { '80/tcp': [{ HostPort: '99999' }] } }, 'invalid port specification: "99999"'],
  [{ PortBindings: { 'x/tcp': [{ HostPort: '80' }] } }, 'invalid port specification: "x"'],
  [{ RestartPolicy: { Name: 'sometimes' } }, "invalid restart policy 'sometimes'"],
  [
    { RestartPolicy: { Name: 'always', MaximumRetryCount: 3 } },
    "maximum retry count cannot be used with restart policy 'always'",
  ],
  [
    { RestartPolicy: { Name: 'on-failure', MaximumRetryCount: -1 } },
    'maximum retry count cannot be negative',
  ],
  [
    { AutoRemove: true, RestartPolicy: { Name: 'always' } },
    "can't create 'AutoRemove' container with restart policy",
  ],
  [{ Memory: -1 }, 'Minimum memory limit allowed is 6MB'],
  [{ Memory: 1_000 }, 'Minimum memory limit allowed is 6MB'],
  [
    { Memory: 10_000_000, MemorySwap: 5_000_000 },
    'Minimum memoryswap limit should be larger than memory limit, see usage',
  ],
  [
    { MemorySwap: 5_000_000 },
    'You should always set the Memory limit when using Memoryswap limit, see usage',
  ],
  [
    { Memory: 10_000_000, MemoryReservation: 20_000_000 },
    'Minimum memory limit can not be less than memory reservation limit, see usage',
  ],
  [{ MemoryReservation: 1_000 }, 'Minimum memory reservation allowed is 6MB'],
  [{ MemorySwappiness: 200 }, 'Invalid value: 200, valid memory swappiness range is 0-100'],
  [{ NanoCpus: 5e8, CpuPeriod: 10_000 }, 'Conflicting options: Nano CPUs and CPU Period cannot both be set'],
  [{ NanoCpus: 5e8, CpuQuota: 10_000 }, 'Conflicting options: Nano CPUs and CPU Quota cannot both be set'],
  [{ CpuPeriod: 10 }, 'CPU cfs period can not be less than 1ms (i.e. 1000) or larger than 1s (i.e. 1000000)'],
  [{ CpuQuota: 10 }, 'CPU cfs quota can not be less than 1ms (i.e. 1000)'],
  [{ ShmSize: -1 }, 'SHM size can not be less than 0'],
  [{ OomScoreAdj: 2_000 }, 'Invalid value 2000, range for oom score adj is [-1000, 1000]'],
  [{ Binds: ['rel:/x:ro:z'] }, "invalid volume specification: 'rel:/x:ro:z'"],
  [{ Binds: ['/a:/b:nope'] }, 'invalid mode: nope'],
  [{ Binds: ['/tmp:/a', '/tmp:/a'] }, 'Duplicate mount point: /a'],
  [{ Binds: ['/tmp:/a'], Tmpfs: { '/a': '' } }, 'Duplicate mount point: /a'],
  [{ Mounts: [{ Type: 'nope', Target: '/a' }] }, 'invalid mount config for type "nope": mount type unknown'],
  [
    { Mounts: [{ Type: 'bind', Target: '/a' }] },
    'invalid mount config for type "bind": field Source must not be empty',
  ],
  [
    { Mounts: [{ Type: 'volume', Source: 'v' }] },
    'invalid mount config for type "volume": field Target must not be empty',
  ],
  [
    { Mounts: [{ Type: 'bind', Source: '/tmp', Target: '/a', BindOptions: { Propagation: 'nope' } }] },
    'invalid mount config for type "bind": invalid propagation mode: nope',
  ],
  [{ Tmpfs: { rel: '' } }, "invalid mount path: 'rel' mount path must be absolute"],
  [{ Tmpfs: { '/': '' } }, "invalid specification: destination can't be '/'"],
  [{ VolumesFrom: ['nosuch'] }, 'No such container: nosuch'],
  [{ VolumesFrom: [''] }, 'volumes-from specification cannot be an empty string'],
  [{ NetworkMode: 'container:' }, 'Invalid network mode: invalid container format container:<name|id>'],
  [
    { NetworkMode: 'host', Links: ['a:b'] },
    "conflicting options: host type networking can't be used with links. This would result in undefined behavior",
  ],
  [{ NetworkMode: 'container:x', Dns: ['1.1.1.1'] }, 'conflicting options: dns and the network mode'],
  [{ CgroupnsMode: 'nope' }, 'invalid cgroup namespace mode: nope'],
  [{ ExtraHosts: ['a'] }, 'bad format for add-host: "a"'],
  [{ ExtraHosts: ['a:nope'] }, 'invalid IP address in add-host: "nope"'],
  [{ Links: ['a:b:c'] }, 'bad format for links: a:b:c'],
]

test("invalid bodies are rejected with Docker's messages", () => {
  const all = [
    ...REFUSALS,
    ...HOST_REFUSALS.map(([HostConfig, message]) => [{ HostConfig }, message] as const),
  ]
  assert.equal(
    all.map(([body]) => refusalOf(body)),
    all.map(([, message]) => message),
  )
})

test("Docker's default privileges need no permission, but host access does", () => {
  const reasonsFor = (HostConfig: JsonMap) => weakenedBy(created({ Image: 'busybox', HostConfig }).spec.pod)
  assert.equal(reasonsFor({}), [])
  assert.equal(reasonsFor({ Binds: ['data:/data'], CapDrop: ['CHOWN'], Memory: 2 ** 23 }), [])
  assert.equal(reasonsFor({ Binds: ['/etc:/etc'] }), ['hostPath /etc'])
  assert.equal(reasonsFor({ Privileged: true }), ['privileged'])
  assert.equal(reasonsFor({ NetworkMode: 'host', CapAdd: ['SYS_ADMIN'] }), [
    'hostNamespaces network',
    'capability SYS_ADMIN',
  ])
})

test('a container port may be published on several host ports', () => {
  const bindings = [{ HostPort: '8080' }, { HostPort: '8081' }]
  const { main } = created({ Image: 'busybox', HostConfig: { PortBindings: { '80/tcp': bindings } } })
  assert.equal(
    main.ports.map(({ name, container: port, host }) => [name, port, host]),
    [
      ['port-80', 80, 8_080],
      ['port-80-2', 80, 8_081],
    ],
  )
})

test('a command is required if the image has none', () => {
  assert.throws(() => created({ Image: 'empty' }, { image: {} }), 'No command specified')
})

test('security settings are applied or rejected', () => {
  const Mounts = [{ Type: 'tmpfs', Target: '/b', TmpfsOptions: { Mode: 0o700 } }]
  const { main } = created({
    Image: 'busybox',
    HostConfig: { Tmpfs: { '/a': 'rw,noexec,nosuid,size=1m' }, Mounts },
  })
  assert.equal(
    main.mounts?.map(({ source }) => 'options' in source && source.options),
    [['noexec', 'nosuid'], ['mode=700']],
  )
  for (const name of ['NonRecursive', 'ReadOnlyForceRecursive']) {
    const bind = {
      Type: 'bind',
      Source: '/srv',
      Target: '/srv',
      ReadOnly: true,
      BindOptions: { [name]: true },
    }
    assert.match(refusalOf({ HostConfig: { Mounts: [bind] } }) ?? '', `${name} is not supported`)
  }
  assert.match(refusalOf({ HostConfig: { SeccompLevel: 2 } }) ?? '', 'suggests a protection')
})

test('ignored settings produce warnings', () => {
  const warningsOf = (HostConfig: JsonMap) => created({ Image: 'busybox', HostConfig }).warnings
  assert.equal(warningsOf({ NetworkMode: 'host', PortBindings: { '80/tcp': [{ HostPort: '80' }] } }), [
    'Published ports are discarded when using host network mode',
  ])
  assert.match(
    warningsOf({ PortBindings: { '80/tcp': [{ HostPort: '8000-8010' }] } })[0] ?? '',
    'any free one',
  )
  assert.match(warningsOf({ Tmpfs: { '/run': 'noatime,size=1m' } })[0] ?? '', 'noatime of the tmpfs /run')
  assert.match(warningsOf({ CpuCount: 2 })[0] ?? '', 'HostConfig.CpuCount has no effect')
  assert.equal(
    warningsOf({ CpuCount: 0, Isolation: 'default', MemorySwappiness: -1, ConsoleSize: [40, 80] }),
    [],
  )
})

test.run()
