/** The default values that Marathon adds to an app. Clients expect them when they read the app back. Pure. */
import { isMap, isUnset, type Json, type JsonMap, listOf, mapOf } from '../../../api/manifests/json.ts'
import { DELAY_SECONDS, isDefaultDelay, isMesosCheck } from '../settings/checks.ts'

const DEFAULTS: JsonMap = {
  backoffFactor: 1.15,
  backoffSeconds: 1,
  cpus: 1,
  disk: 0,
  executor: '',
  gpus: 0,
  instances: 1,
  killSelection: 'YOUNGEST_FIRST',
  labels: {},
  maxLaunchDelaySeconds: 300,
  mem: 128,
  requirePorts: false,
  role: '*',
}
export const STRATEGY: JsonMap = { minimumHealthCapacity: 1, maximumOverCapacity: 1 }
export const UNREACHABLE: JsonMap = { inactiveAfterSeconds: 0, expungeAfterSeconds: 0 }
export const CHECK_TIMES: JsonMap = {
  gracePeriodSeconds: 300,
  intervalSeconds: 60,
  maxConsecutiveFailures: 3,
  timeoutSeconds: 20,
}
const READINESS: JsonMap = {
  name: 'readinessCheck',
  protocol: 'HTTP',
  path: '/',
  portName: 'http-api',
  intervalSeconds: 30,
  timeoutSeconds: 10,
  httpStatusCodesForReady: [200],
  preserveLastResponse: false,
}
const FETCH: JsonMap = { extract: true, executable: false, cache: false }
const DOCKER: JsonMap = { forcePullImage: false, parameters: [], privileged: false }
const PERSISTENT: JsonMap = { type: 'root', constraints: [] }
/**
 * The range of service ports, which are for external load balancers. Each app gets distinct ones, and Tutti does not
 * listen on them.
 */
const SERVICE_PORTS = { first: 10_000, last: 20_000 } as const

/**
 * Adds the defaults and assigns service ports. `used` has the service ports of other apps. `before` is the app's
 * previous document, whose ports are reused.
 */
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
    const previous = known[at]
    if (previous !== undefined && !isTaken(previous)) {
      taken.add(previous)
      return previous
    }
    while (isTaken(next) && next < SERVICE_PORTS.last) next++
    taken.add(next)
    return next
  }
  const unreachable = isMap(app.unreachableStrategy) ? { ...UNREACHABLE, ...app.unreachableStrategy } : null
  return {
    ...fill(DEFAULTS, withPorts(withNetworks(withContainer(app)), assign)),
    upgradeStrategy: { ...STRATEGY, ...mapOf(app.upgradeStrategy) },
    unreachableStrategy: unreachable ?? app.unreachableStrategy ?? UNREACHABLE,
    ...eachIn(app, 'healthChecks', withCheckDefaults),
    ...eachIn(app, 'readinessChecks', check => fill(READINESS, check)),
    ...eachIn(app, 'fetch', file => fill(FETCH, file)),
  }
}

/** Sets each field that is absent or null to its default. */
const fill = (defaults: JsonMap, fields: JsonMap): JsonMap => ({
  ...fields,
  ...Object.fromEntries(Object.entries(defaults).map(([name, value]) => [name, fields[name] ?? value])),
})

/** Applies `change` to each object in the list `name`. Values of other types are left for the translation to reject. */
const eachIn = (fields: JsonMap, name: string, change: (item: JsonMap) => JsonMap): JsonMap =>
  Array.isArray(fields[name])
    ? { [name]: listOf(fields[name]).map(item => (isMap(item) ? change(item) : item)) }
    : {}

const withCheckDefaults = (sent: JsonMap): JsonMap => {
  const check = fill({ ...CHECK_TIMES, protocol: 'HTTP' }, sent)
  const protocol = String(check.protocol).toUpperCase()
  // With a shorter grace period, the default delay would change when the check starts, so it is not added.
  const hasDelay = !isMesosCheck(protocol) || isDefaultDelay(DELAY_SECONDS, Number(check.gracePeriodSeconds))
  return fill(
    {
      ...(hasDelay ? { delaySeconds: DELAY_SECONDS } : {}),
      ...(protocol === 'COMMAND' ? {} : { ipProtocol: 'IPv4' }),
      ...(protocol === 'COMMAND' || check.port != null ? {} : { portIndex: 0 }),
      ...(protocol.startsWith('HTTP') ? { ignoreHttp1xx: false } : {}),
    },
    check,
  )
}

type Assign = (number: Json | undefined, at: number) => number

const withNetworks = (app: JsonMap): JsonMap => {
  const container = mapOf(app.container)
  const docker = mapOf(container.docker)
  if (docker.network) return app
  const hasMappings = listOf(container.portMappings ?? docker.portMappings).length > 0
  const networks = !isUnset(app.networks)
    ? app.networks
    : [{ mode: hasMappings ? 'container/bridge' : 'host' }]
  const listed = { ...app, networks: networks ?? null }
  return { ...listed, ...eachIn(listed, 'networks', network => fill({ mode: 'container' }, network)) }
}

const withContainer = (app: JsonMap): JsonMap => {
  const container = mapOf(app.container)
  if (Object.keys(container).length === 0) return app
  const docker = mapOf(container.docker)
  const completeVolume = (volume: JsonMap): JsonMap => ({
    ...(volume.secret ? volume : fill({ mode: 'RW' }, volume)),
    ...(isMap(volume.persistent) ? { persistent: fill(PERSISTENT, volume.persistent) } : {}),
  })
  return {
    ...app,
    container: {
      ...fill({ type: docker.image ? 'DOCKER' : 'MESOS', volumes: [] }, container),
      ...(docker.image ? { docker: fill(DOCKER, docker) } : {}),
      ...eachIn(container, 'volumes', completeVolume),
    },
  }
}

const withPorts = (app: JsonMap, assign: Assign): JsonMap => {
  const container = mapOf(app.container)
  const docker = mapOf(container.docker)
  const isBridged = docker.network === 'BRIDGE' || mapOf(listOf(app.networks)[0]).mode === 'container/bridge'
  const defaults = { containerPort: 0, ...(isBridged ? { hostPort: 0 } : {}), labels: {}, protocol: 'tcp' }
  const mapped = (mappings: readonly Json[]): readonly Json[] =>
    mappings.map((mapping, at) =>
      isMap(mapping) ? { ...fill(defaults, mapping), servicePort: assign(mapping.servicePort, at) } : mapping,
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

/** The service ports of a document that has its defaults, in the order of its ports. */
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
