/** Draws the commands that the write client sends: workloads are created, scaled, restarted and removed. */
import type { Command, Constraint, ContainerSpec, NodeId, Port, WorkloadSpec } from '../../scheduler/index.ts'
import type { Prng } from '../harness/prng.ts'

/** Each workload has a fixed kind, because a change of kind would be rejected. */
const KINDS = { web: 'service', db: 'service', feed: 'service', cache: 'global', cron: 'batch' } as const
const NAMES = Object.keys(KINDS) as readonly (keyof typeof KINDS)[]
const ZONES = ['north', 'south', 'west'] as const

/** The features that the workloads of a run use. */
export type WriteMix = {
  /** Pods have init containers and sidecars. */
  readonly hasRoles: boolean
  /** Pods have volumes and dependencies. */
  readonly hasStorage: boolean
  /** Pods read a config that changes. */
  readonly hasConfigs: boolean
}

export type DrawOptions = WriteMix & {
  /** The nodes that may be drained and activated, and that may get a volume. */
  readonly nodeIds: readonly NodeId[]
  /** If true, the run always has volumes, and `writes/volume-moves.ts` draws the commands for them. */
  readonly hasVolumeMoves: boolean
  /** Commands pin image digests, as the API does. */
  readonly hasDigests: boolean
}

/** The share of runs whose pods have init containers and sidecars. */
const ROLES_RATE = 0.2

/** The share of runs whose pods have volumes and dependencies. */
const STORAGE_RATE = 0.3
const VOLUME_COMMAND_RATE = 0.06

/**
 * The share of runs whose pods read a config. The next constant is the share of commands that change the config in such
 * runs.
 */
const CONFIG_RATE = 0.3
const CONFIG_COMMAND_RATE = 0.08
export const CONFIG = { name: 'settings', key: 'mode', variable: 'MODE' } as const

/** Each choice has a random stream of its own, so that it changes no other draw. */
export const drawWriteMix = (rng: Prng): WriteMix => ({
  hasRoles: rng.fork('init').chance(ROLES_RATE),
  hasStorage: rng.fork('storage').chance(STORAGE_RATE),
  hasConfigs: rng.fork('configs').chance(CONFIG_RATE),
})

/** The interval at which a tag moves to another image. */
const RETAG_MS = 5_000

const withDigests = (spec: WorkloadSpec, atMs: number): WorkloadSpec => {
  const imageDigest = `sha256:${Math.floor(atMs / RETAG_MS)
    .toString(16)
    .padStart(64, '0')}`
  return {
    ...spec,
    pod: { ...spec.pod, containers: spec.pod.containers.map(one => ({ ...one, imageDigest })) },
  }
}

export const drawCommand = (rng: Prng, atMs: number, options: DrawOptions): Command => {
  const command = drawConfiguredCommand(rng, atMs, options)
  if (!options.hasDigests || command.type !== 'workload/Apply') return command
  return { ...command, spec: withDigests(command.spec, atMs) }
}

const drawConfiguredCommand = (rng: Prng, atMs: number, options: DrawOptions): Command => {
  const command = drawStorageCommand(rng, atMs, options)
  if (!options.hasConfigs) return command
  const more = rng.fork(`configs at ${atMs}`)
  if (more.chance(CONFIG_COMMAND_RATE)) return drawConfigCommand(more, atMs)
  return command.type === 'workload/Apply' ? { ...command, spec: withConfig(command.spec) } : command
}

const drawConfigCommand = (rng: Prng, atMs: number): Command => {
  const data = { [CONFIG.key]: Buffer.from(`mode ${rng.between(1, 9)}`).toString('base64') }
  return { type: 'object/Put', atMs, spec: { type: 'config', name: CONFIG.name, data }, checkIndex: null }
}

const withConfig = (spec: WorkloadSpec): WorkloadSpec => {
  const envFrom = [{ name: CONFIG.variable, config: CONFIG.name, key: CONFIG.key, optional: true }] as const
  return {
    ...spec,
    pod: { ...spec.pod, containers: spec.pod.containers.map(one => ({ ...one, envFrom })) },
  }
}

const drawStorageCommand = (rng: Prng, atMs: number, options: DrawOptions): Command => {
  const command = drawBasicCommand(rng, atMs, options)
  // A forked generator leaves the other draws unchanged, so volumes do not affect a run's other commands.
  if (!options.hasVolumeMoves && !options.hasStorage) return command
  const more = rng.fork(`storage at ${atMs}`)
  if (!options.hasVolumeMoves && more.chance(VOLUME_COMMAND_RATE))
    return drawVolumeCommand(more, atMs, options.nodeIds)
  return command.type === 'workload/Apply' ? { ...command, spec: withStorage(more, command.spec) } : command
}

const drawVolumeCommand = (rng: Prng, atMs: number, nodeIds: readonly NodeId[]): Command =>
  rng.chance(0.3)
    ? { type: 'object/Remove', atMs, key: 'volume/data', checkIndex: null }
    : {
        type: 'object/Put',
        atMs,
        spec: { type: 'volume', name: 'data', node: rng.pick(nodeIds) },
        checkIndex: null,
      }

/**
 * Adds volumes and dependencies at random. Some workloads share the volume `data`, and others have one volume per slot.
 */
const withStorage = (rng: Prng, spec: WorkloadSpec): WorkloadSpec => {
  const perSlot = spec.kind === 'global' || rng.chance(0.5) ? ({ perSlot: true } as const) : {}
  const mounts = [{ path: '/data', source: { volume: 'data', ...perSlot } }]
  const containers = rng.chance(0.6)
    ? spec.pod.containers.map(one => ({ ...one, mounts }))
    : spec.pod.containers
  const others = rng.shuffle(NAMES.filter(name => name !== spec.name)).slice(0, rng.between(1, 2))
  const dependsOn = rng.chance(0.4) ? { dependsOn: others } : {}
  return { ...spec, pod: { ...spec.pod, containers }, ...dependsOn }
}

const drawBasicCommand = (rng: Prng, atMs: number, { nodeIds, hasRoles }: DrawOptions): Command => {
  const name = rng.pick(NAMES)
  const roll = rng.random()
  if (roll < 0.45)
    return { type: 'workload/Apply', atMs, spec: drawSpec(rng, name, hasRoles), checkIndex: null }
  if (roll < 0.75) return { type: 'workload/Scale', atMs, name, count: rng.between(0, 8) }
  if (roll < 0.82) return { type: 'workload/Restart', atMs, name }
  if (roll < 0.87) return { type: 'workload/Stop', atMs, name }
  if (roll < 0.92) return { type: 'workload/Remove', atMs, name }
  const id = rng.pick(nodeIds)
  return rng.chance(0.4) ? { type: 'node/Drain', atMs, id } : { type: 'node/Activate', atMs, id }
}

export const zoneOf = (machine: number): string => ZONES[machine % ZONES.length] as string

const drawSpec = (rng: Prng, name: keyof typeof KINDS, hasRoles: boolean): WorkloadSpec => {
  const ports: readonly Port[] = rng.chance(0.6)
    ? [{ name: 'http', container: 80, host: null, protocol: 'tcp' }]
    : []
  const kind = KINDS[name]
  const constraints: Constraint[] = []
  if (rng.chance(0.25)) {
    constraints.push({
      attribute: 'zone',
      operator: rng.pick(['==', '!='] as const),
      values: [rng.pick(ZONES)],
      hard: rng.chance(0.6),
      weight: 50,
    })
  }
  return {
    name,
    kind,
    count: rng.between(0, 7),
    pod: {
      labels: { version: String(rng.between(1, 3)) },
      containers: [
        {
          name: 'main',
          image: `registry/${name}:${rng.between(1, 3)}`,
          command: [],
          env: {},
          ports,
          resources: {
            cpuMillis: rng.between(0, 4) * 100,
            memoryBytes: rng.between(0, 4) * 64 * 1024 ** 2,
          },
          health: ports.length > 0 && kind !== 'batch' && rng.chance(0.7) ? HEALTH : null,
        },
        ...(hasRoles ? drawFurther(rng) : []),
      ],
    },
    place: {
      strategy: rng.pick(['spread', 'spread', 'binpack', 'random'] as const),
      constraints,
      spread: rng.chance(0.4) ? ['zone'] : [],
      maxPerNode: rng.chance(0.2) ? rng.between(1, 3) : null,
    },
    restart: {
      policy: kind === 'batch' ? 'on-failure' : 'always',
      backoffMs: 200,
      backoffMsMax: 5_000,
      attemptsMax: rng.chance(0.5) ? 3 : null,
    },
    update: { parallelism: rng.between(1, 3), order: rng.pick(['stop-first', 'start-first'] as const) },
  }
}

/** Draws init containers, a sidecar and a second main container, in random order. */
const drawFurther = (rng: Prng): readonly ContainerSpec[] => {
  const further = (name: string, role?: ContainerSpec['role']): ContainerSpec => ({
    name,
    image: 'registry/further:1',
    command: [],
    env: {},
    ports: [],
    resources: { cpuMillis: 0, memoryBytes: 0 },
    health: null,
    ...(role === undefined ? {} : { role }),
  })
  const possible = [
    further('fetch', 'init'),
    further('migrate', 'init'),
    further('proxy', 'sidecar'),
    further('worker'),
  ]
  return rng.shuffle(possible).slice(0, rng.between(1, possible.length))
}

const HEALTH = {
  type: 'http',
  path: '/',
  port: 'http',
  intervalMs: 1_000,
  timeoutMs: 500,
  startPeriodMs: 5_000,
  threshold: 3,
} as const
