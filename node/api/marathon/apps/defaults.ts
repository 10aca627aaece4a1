/** What Marathon adds to an app that a client sends: clients expect it back. Pure. */
import { isMap, type Json, type JsonMap, mapOf } from '../../manifests/json.ts'

const USUAL: JsonMap = {
  backoffFactor: 1.15,
  backoffSeconds: 1,
  cpus: 1,
  disk: 0,
  executor: '',
  gpus: 0,
  instances: 1,
  killSelection: 'YOUNGEST_FIRST',
  maxLaunchDelaySeconds: 300,
  mem: 128,
  requirePorts: false,
}
const STRATEGY: JsonMap = { minimumHealthCapacity: 1, maximumOverCapacity: 1 }
const UNREACHABLE: JsonMap = { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 }
const CHECK: JsonMap = {
  gracePeriodSeconds: 300,
  intervalSeconds: 60,
  maxConsecutiveFailures: 3,
  timeoutSeconds: 20,
}
/** Load balancers use them. Each app has its own, and nothing listens there by itself. */
const SERVICE_PORTS = { first: 10_000, last: 20_000 } as const

/** `used`: service ports of other apps. `before`: the document of the same app. */
export const withDefaults = (
  app: JsonMap,
  { used, before }: { readonly used: Pick<ReadonlySet<number>, 'has'>; readonly before: JsonMap | null },
): JsonMap => {
  const known = before === null ? [] : servicePortsOf(before)
  const taken = new Set(servicePortsOf(app))
  const isTaken = (port: number): boolean => taken.has(port) || used.has(port)
  let next: number = SERVICE_PORTS.first
  const assign = (number: Json | undefined, at: number): number => {
    if (typeof number === 'number' && number !== 0) return number
    const former = known[at]
    if (former !== undefined && !isTaken(former)) {
      taken.add(former)
      return former
    }
    while (isTaken(next) && next < SERVICE_PORTS.last) next++
    taken.add(next)
    return next
  }
  const healthChecks = listOf(app.healthChecks).map(check => (isMap(check) ? { ...CHECK, ...check } : check))
  const unreachable = isMap(app.unreachableStrategy) ? { ...UNREACHABLE, ...app.unreachableStrategy } : null
  return {
    ...USUAL,
    ...withPorts(withNetworks(withContainer(app)), assign),
    upgradeStrategy: { ...STRATEGY, ...mapOf(app.upgradeStrategy) },
    unreachableStrategy: unreachable ?? app.unreachableStrategy ?? UNREACHABLE,
    ...(healthChecks.length === 0 ? {} : { healthChecks }),
  }
}

type Assign = (number: Json | undefined, at: number) => number

const listOf = (value: Json | undefined): readonly Json[] => (Array.isArray(value) ? value : [])

const withNetworks = (app: JsonMap): JsonMap => {
  const container = mapOf(app.container)
  const docker = mapOf(container.docker)
  if (docker.network) return app
  const hasMappings = listOf(container.portMappings ?? docker.portMappings).length > 0
  const networks = app.networks ?? [{ mode: hasMappings ? 'container/bridge' : 'host' }]
  return { ...app, networks: listOf(networks).map(each => ({ mode: 'container', ...mapOf(each) })) }
}

const withContainer = (app: JsonMap): JsonMap => {
  const container = mapOf(app.container)
  if (Object.keys(container).length === 0) return app
  const type = mapOf(container.docker).image ? 'DOCKER' : 'MESOS'
  const volumes = listOf(container.volumes).map(volume =>
    isMap(volume) && !volume.secret ? { mode: 'RW', ...volume } : volume,
  )
  return { ...app, container: { type, ...container, ...(volumes.length === 0 ? {} : { volumes }) } }
}

const withPorts = (app: JsonMap, assign: Assign): JsonMap => {
  const container = mapOf(app.container)
  const docker = mapOf(container.docker)
  const mapped = (mappings: readonly Json[]): readonly Json[] =>
    mappings.map((mapping, at) =>
      isMap(mapping) ? { ...mapping, servicePort: assign(mapping.servicePort, at) } : mapping,
    )
  if (container.portMappings) {
    return { ...app, container: { ...container, portMappings: mapped(listOf(container.portMappings)) } }
  }
  if (docker.portMappings) {
    const portMappings = mapped(listOf(docker.portMappings))
    return { ...app, container: { ...container, docker: { ...docker, portMappings } } }
  }
  const isOnHost = listOf(app.networks).every(network => mapOf(network).mode === 'host')
  if (!isOnHost || (docker.network && docker.network !== 'HOST')) return app
  if (app.ports) return { ...app, ports: listOf(app.ports).map(assign) }
  const definitions = app.portDefinitions ?? [{ port: 0, name: 'default', protocol: 'tcp' }]
  return {
    ...app,
    portDefinitions: listOf(definitions).map((definition, at) =>
      isMap(definition) ? { protocol: 'tcp', ...definition, port: assign(definition.port, at) } : definition,
    ),
  }
}

/** Of a document with its defaults, in the order of its ports. */
export const servicePortsOf = (app: JsonMap): readonly number[] => {
  const container = mapOf(app.container)
  const mappings = container.portMappings ?? mapOf(container.docker).portMappings
  const numbers = mappings
    ? listOf(mappings).map(mapping => mapOf(mapping).servicePort)
    : app.portDefinitions
      ? listOf(app.portDefinitions).map(definition => mapOf(definition).port)
      : listOf(app.ports)
  return numbers.filter((number): number is number => typeof number === 'number' && number !== 0)
}
