/** What Docker's servers add to a `ServiceSpec` when they show it. Clients count on some of it. Pure. */
import { isMap, type Json, type JsonMap } from '../../../../api/manifests/json.ts'

/** The fields of `document` win, at every depth. */
const below = (document: Json | undefined, defaults: JsonMap): JsonMap => {
  const own = isMap(document) ? document : {}
  const added = Object.entries(defaults).map(([name, value]) => [
    name,
    isMap(value) && Object.keys(value).length > 0 ? below(own[name], value) : (own[name] ?? value),
  ])
  return { ...own, ...Object.fromEntries(added) }
}

const ALWAYS = {
  Labels: {},
  TaskTemplate: {
    ContainerSpec: { Image: '', Init: false, DNSConfig: {}, Isolation: 'default' },
    Resources: { Limits: {}, Reservations: {} },
    Placement: {},
    ForceUpdate: 0,
    Runtime: 'container',
  },
  EndpointSpec: { Mode: 'vip' },
} as const

export const UPDATE_DEFAULTS = {
  Parallelism: 1,
  FailureAction: 'pause',
  Monitor: 5_000_000_000,
  MaxFailureRatio: 0,
  Order: 'stop-first',
} as const

/** With `?insertDefaults=true`, as `docker service inspect` asks. */
const ON_REQUEST = {
  TaskTemplate: {
    ContainerSpec: { StopGracePeriod: 10_000_000_000 },
    RestartPolicy: { Condition: 'any', Delay: 5_000_000_000, MaxAttempts: 0 },
  },
} as const
const OF_UPDATES = { UpdateConfig: UPDATE_DEFAULTS, RollbackConfig: UPDATE_DEFAULTS } as const

/** Some clients send null for what their user has not set. Servers leave it out. */
const withoutNulls = (value: Json): Json => {
  if (Array.isArray(value)) return value.map(withoutNulls)
  if (!isMap(value)) return value
  const entries = Object.entries(value).filter(([, inner]) => inner !== null)
  return Object.fromEntries(entries.map(([name, inner]) => [name, withoutNulls(inner)]))
}

const PORT = { Protocol: 'tcp', PublishMode: 'ingress' } as const

const withPorts = (endpoint: Json | undefined): Json | undefined =>
  isMap(endpoint) && Array.isArray(endpoint.Ports)
    ? { ...endpoint, Ports: endpoint.Ports.map((port: Json) => below(port, PORT)) }
    : endpoint

/** Clients written in Go read a missing number as 0, and send that back. */
const withNumbers = (document: JsonMap): JsonMap => {
  const { TaskTemplate, UpdateConfig, RollbackConfig, EndpointSpec } = document
  const { ContainerSpec } = TaskTemplate as JsonMap
  const container = ContainerSpec as JsonMap
  const lists = [
    ['Secrets', withFile],
    ['Configs', withFile],
    ['Mounts', (mount: Json) => below(mount, { Type: 'bind' })],
  ] as const
  const filled = lists.flatMap(([name, fill]) => {
    const items = container[name]
    return Array.isArray(items) ? [[name, items.map(fill)] as const] : []
  })
  return {
    ...document,
    TaskTemplate: {
      ...(TaskTemplate as JsonMap),
      ContainerSpec: { ...container, ...Object.fromEntries(filled) },
    },
    EndpointSpec: withPorts(EndpointSpec)!,
    ...(isMap(UpdateConfig) ? { UpdateConfig: below(UpdateConfig, UPDATE_DEFAULTS) } : {}),
    ...(isMap(RollbackConfig) ? { RollbackConfig: below(RollbackConfig, UPDATE_DEFAULTS) } : {}),
  }
}

/** One for Windows has none. */
const withFile = (reference: Json): Json =>
  isMap(reference) && isMap(reference.File)
    ? { ...reference, File: below(reference.File, { UID: '0', GID: '0', Mode: 0o444 }) }
    : reference

/** `isWhole`: with those of fields that the client has left out. */
export const withDefaults = (document: Json, isWhole: boolean): JsonMap => {
  const shown = withNumbers(below(withoutNulls(document), ALWAYS))
  const Mode = withMode(shown.Mode)
  if (!isWhole) return { ...shown, Mode }
  // Jobs are never updated.
  const whole = below(shown, 'ReplicatedJob' in Mode ? ON_REQUEST : { ...ON_REQUEST, ...OF_UPDATES })
  return { ...whole, Mode }
}

/** Clients fail without these numbers. */
const withMode = (mode: Json | undefined): JsonMap => {
  const given = isMap(mode) ? mode : {}
  if (isMap(given.Global)) return { Global: {} }
  if (!isMap(given.ReplicatedJob)) return { Replicated: below(given.Replicated, { Replicas: 1 }) }
  const job = below(given.ReplicatedJob, { MaxConcurrent: 1 })
  return { ReplicatedJob: below(job, { TotalCompletions: job.MaxConcurrent ?? 1 }) }
}
