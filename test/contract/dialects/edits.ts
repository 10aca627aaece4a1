/** Generators of single-field workload edits, for the dialect contract suite. */
import fc from 'fast-check'
import type { ContainerSpec, HealthCheck, WorkloadSpec } from '../../../scheduler/index.ts'

/** Sets one field of a workload to `value`. A value of undefined removes the field. */
export type Edit = {
  readonly what: string
  readonly value: unknown
  get(spec: WorkloadSpec): unknown
  apply(spec: WorkloadSpec): WorkloadSpec
}

type Aspect = {
  readonly values: fc.Arbitrary<unknown>
  get(spec: WorkloadSpec): unknown
  set(spec: WorkloadSpec, value: never): WorkloadSpec
}

const inPod = (spec: WorkloadSpec, change: Partial<WorkloadSpec['pod']>): WorkloadSpec => ({
  ...spec,
  pod: { ...spec.pod, ...change },
})

/** Changes the first container, because a dialect may not know the others. */
const inContainer = (spec: WorkloadSpec, change: Partial<ContainerSpec>): WorkloadSpec => {
  const [first, ...others] = spec.pod.containers
  return inPod(spec, { containers: [{ ...first!, ...change }, ...others] })
}
const firstOf = (spec: WorkloadSpec): ContainerSpec => spec.pod.containers[0]!

const withEntry = (
  map: Readonly<Record<string, string>>,
  name: string,
  value: string | undefined,
): Readonly<Record<string, string>> => {
  const { [name]: _, ...others } = map
  return value === undefined ? others : { ...others, [name]: value }
}

const texts = fc.constantFrom('one', 'two', 'three')
const maybeText = fc.option(texts, { nil: undefined })

const sidecar: ContainerSpec = {
  name: 'sidecar',
  image: 'proxy',
  command: [],
  env: { MODE: 'fast' },
  ports: [],
  resources: { cpuMillis: 0, memoryBytes: 0 },
  health: null,
}

const check: HealthCheck = {
  type: 'exec',
  command: ['check'],
  intervalMs: 10_000,
  timeoutMs: 1_000,
  startPeriodMs: 0,
  threshold: 3,
}
const commandOf = (health: HealthCheck | null): readonly string[] =>
  health?.type === 'exec' ? health.command : []

const variable = (name: string): Aspect => ({
  values: maybeText,
  get: spec => firstOf(spec).env[name],
  set: (spec, value) => inContainer(spec, { env: withEntry(firstOf(spec).env, name, value) }),
})

const aspects: Readonly<Record<string, Aspect>> = {
  count: {
    values: fc.integer({ min: 0, max: 9 }),
    get: spec => spec.count,
    set: (spec, count) => ({ ...spec, count }),
  },
  image: {
    values: fc.constantFrom('nginx:1', 'nginx:2', 'httpd'),
    get: spec => firstOf(spec).image,
    set: (spec, image) => inContainer(spec, { image }),
  },
  command: {
    values: fc.constantFrom([], ['serve'], ['serve', '-v'], ['sh', '-c', 'serve -v']),
    get: spec => firstOf(spec).command,
    set: (spec, command) => inContainer(spec, { command }),
  },
  'variable A': variable('A'),
  'variable B': variable('B'),
  label: {
    values: maybeText,
    get: spec => spec.pod.labels.tier,
    set: (spec, value) => inPod(spec, { labels: withEntry(spec.pod.labels, 'tier', value) }),
  },
  memory: {
    values: fc.constantFrom(0, 64 * 2 ** 20, 64 * 2 ** 20 + 1),
    get: spec => firstOf(spec).resources.memoryBytes,
    set: (spec, memoryBytes) => inContainer(spec, { resources: { ...firstOf(spec).resources, memoryBytes } }),
  },
  'health check': {
    values: fc.constantFrom(null, check),
    get: spec => firstOf(spec).health,
    set: (spec, health) => inContainer(spec, { health }),
  },
  'command of the health check': {
    values: fc.constantFrom(['check', '-v'], ['check', '-q']),
    get: spec => commandOf(firstOf(spec).health),
    set: (spec, command) => {
      const { health } = firstOf(spec)
      return health?.type === 'exec' ? inContainer(spec, { health: { ...health, command } }) : spec
    },
  },
  'second container': {
    values: fc.constantFrom(undefined, sidecar, { ...sidecar, image: 'proxy:2' }),
    get: spec => spec.pod.containers.find(({ name }) => name === sidecar.name),
    set: (spec, container: ContainerSpec | undefined) => {
      const others = spec.pod.containers.filter(({ name }) => name !== sidecar.name)
      return inPod(spec, { containers: container === undefined ? others : [...others, container] })
    },
  },
  constraint: {
    values: fc.boolean(),
    get: spec => spec.place.constraints.some(({ attribute }) => attribute === 'disk'),
    set: (spec, isWanted) => {
      const others = spec.place.constraints.filter(({ attribute }) => attribute !== 'disk')
      const disk = { attribute: 'disk', operator: '==', values: ['ssd'], hard: true, weight: 1 } as const
      return { ...spec, place: { ...spec.place, constraints: isWanted ? [...others, disk] : others } }
    },
  },
  'restart policy': {
    values: fc.constantFrom('always', 'on-failure', 'never'),
    get: spec => spec.restart.policy,
    set: (spec, policy) => ({ ...spec, restart: { ...spec.restart, policy } }),
  },
  'update parallelism': {
    values: fc.integer({ min: 1, max: 4 }),
    get: spec => spec.update.parallelism,
    set: (spec, parallelism) => ({ ...spec, update: { ...spec.update, parallelism } }),
  },
}

const editsOf = (what: string, { values, get, set }: Aspect): fc.Arbitrary<Edit> =>
  values.map(value => ({ what, value, get, apply: spec => set(spec, value as never) }))

export const edits = fc.oneof(...Object.entries(aspects).map(([what, aspect]) => editsOf(what, aspect)))

/**
 * Container renames. Use them only as edits through another API: in a dialect with named containers, a new name means a
 * new container.
 */
export const renames = editsOf('name of the container', {
  values: fc.constantFrom('app', 'server'),
  get: spec => firstOf(spec).name,
  set: (spec, name) => inContainer(spec, { name }),
})
