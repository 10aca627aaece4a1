/** The defaults that Docker adds to a `ServiceSpec` in responses. Clients depend on some of them. Pure. */
import { isMap, type Json, type JsonMap } from '../../../../api/manifests/json.ts'

/** Deep-merges `defaults` into `document`. The document's fields take precedence. */
const fillIn = (document: Json | undefined, defaults: JsonMap): JsonMap => {
  const own = isMap(document) ? document : {}
  const added = Object.entries(defaults).map(([name, value]) => [
    name,
    isMap(value) && Object.keys(value).length > 0 ? fillIn(own[name], value) : (own[name] ?? value),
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

/** Defaults that are added only with `?insertDefaults=true`, which `docker service inspect` sends. */
const ON_REQUEST = {
  TaskTemplate: {
    ContainerSpec: { StopGracePeriod: 10_000_000_000 },
    RestartPolicy: { Condition: 'any', Delay: 5_000_000_000, MaxAttempts: 0 },
  },
} as const
const OF_UPDATES = { UpdateConfig: UPDATE_DEFAULTS, RollbackConfig: UPDATE_DEFAULTS } as const

/** Some clients send null for unset fields, which Docker omits. */
const withoutNulls = (value: Json): Json => {
  if (Array.isArray(value)) return value.map(withoutNulls)
  if (!isMap(value)) return value
  const entries = Object.entries(value).filter(([, inner]) => inner !== null)
  return Object.fromEntries(entries.map(([name, inner]) => [name, withoutNulls(inner)]))
}

const PORT = { Protocol: 'tcp', PublishMode: 'ingress' } as const

const withPorts = (endpoint: Json | undefined): Json | undefined =>
  isMap(endpoint) && Array.isArray(endpoint.Ports)
    ? { ...endpoint, Ports: endpoint.Ports.map((port: Json) => fillIn(port, PORT)) }
    : endpoint

/**
 * Fills in the defaults of list items and update configs. Go clients would read a missing number as 0 and send that
 * back.
 */
const withNumbers = (document: JsonMap): JsonMap => {
  const { TaskTemplate, UpdateConfig, RollbackConfig, EndpointSpec } = document
  const { ContainerSpec } = TaskTemplate as JsonMap
  const container = ContainerSpec as JsonMap
  const lists = [
    ['Secrets', withFile],
    ['Configs', withFile],
    ['Mounts', (mount: Json) => fillIn(mount, { Type: 'bind' })],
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
    ...(isMap(UpdateConfig) ? { UpdateConfig: fillIn(UpdateConfig, UPDATE_DEFAULTS) } : {}),
    ...(isMap(RollbackConfig) ? { RollbackConfig: fillIn(RollbackConfig, UPDATE_DEFAULTS) } : {}),
  }
}

/** A Windows credential spec reference has no `File`. */
const withFile = (reference: Json): Json =>
  isMap(reference) && isMap(reference.File)
    ? { ...reference, File: fillIn(reference.File, { UID: '0', GID: '0', Mode: 0o444 }) }
    : reference

/** `isWhole` corresponds to `insertDefaults`: it also adds the restart, update and grace period defaults. */
export const withDefaults = (document: Json, isWhole: boolean): JsonMap => {
  const shown = withNumbers(fillIn(withoutNulls(document), ALWAYS))
  const Mode = withMode(shown.Mode)
  if (!isWhole) return { ...shown, Mode }
  // Jobs have no rolling updates.
  const whole = fillIn(shown, 'ReplicatedJob' in Mode ? ON_REQUEST : { ...ON_REQUEST, ...OF_UPDATES })
  return { ...whole, Mode }
}

/** Adds the replica counts, without which clients fail. */
const withMode = (mode: Json | undefined): JsonMap => {
  const given = isMap(mode) ? mode : {}
  if (isMap(given.Global)) return { Global: {} }
  if (!isMap(given.ReplicatedJob)) return { Replicated: fillIn(given.Replicated, { Replicas: 1 }) }
  const job = fillIn(given.ReplicatedJob, { MaxConcurrent: 1 })
  return { ReplicatedJob: fillIn(job, { TotalCompletions: job.MaxConcurrent ?? 1 }) }
}
