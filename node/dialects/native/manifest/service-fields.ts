/**
 * The workload file fields under `service`, which define how clients reach a workload, and their conversion to a
 * service spec. Also scale to zero.
 */

import * as z from 'zod'
import type { Port, ServicePort, ServiceSpec, WorkloadSpec } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { formatValue, type Parsed, parseInterval, parsePort } from '../../../api/manifests/quantities.ts'
import type { ContainerFields } from './container-fields.ts'
import {
  as,
  type FieldError,
  filled,
  flag,
  int,
  matching,
  name,
  parseInteger,
  type Report,
  read,
  shorthand,
} from './readers.ts'

const PORT_MAX = 65_535
const PORTS_MAX = 64
export const COUNT_MAX = 100_000
/** The default idle time before scaling to zero: long enough for a user to return from a break. */
const SLEEP_AFTER_MS_DEFAULT = 600_000

const PORT_NAME = /^[a-z][a-z0-9-]{0,62}$/

/** Returns null if the value is not a port number. Accepts quoted numbers, which templating tools produce. */
const portNumber = (value: unknown): number | null => {
  const parsed = parseInteger(value, { least: 1, most: PORT_MAX })
  return parsed.ok ? parsed.value : null
}

const parseTarget = (value: unknown): Parsed<number | string> => {
  const number = portNumber(value)
  if (number !== null) return { ok: true, value: number }
  return typeof value === 'string' && PORT_NAME.test(value)
    ? { ok: true, value }
    : { ok: false, message: `must be the number or name of a port of the pod, got ${formatValue(value)}` }
}

/** Parses a node port. A null value requests any free port. */
const parsePublished = (value: unknown): Parsed<number | null> => {
  const number = portNumber(value)
  if (number !== null || value === null || value === true || value === 'true')
    return { ok: true, value: number }
  const message = `must be a port from 1 to ${PORT_MAX}, or true for any free one, got ${formatValue(value)}`
  return { ok: false, message }
}

const parseServicePort = (value: unknown): Parsed<Readonly<Record<string, unknown>>> => {
  const parsed = parsePort(value)
  if (!parsed.ok) return parsed
  const { container, host, protocol, hostAddress } = parsed.value
  if (hostAddress !== undefined)
    return {
      ok: false,
      message: `is open on all addresses of every node; for ${hostAddress} alone, write it in the ports of the container`,
    }
  const published = host === null ? {} : { published: host }
  if (container > 0) return { ok: true, value: { target: container, protocol, ...published } }
  return host === null
    ? { ok: false, message: 'must be a port from 1 to 65535, got 0' }
    : { ok: true, value: { port: host, protocol, ...published } }
}

const servicePortShape = {
  /** The port's name. Default: that of the pod's port. */
  name: name.optional(),
  /** The port of the service's own address. Default: `target`. */
  port: int(1, PORT_MAX).optional(),
  /** The port of the pod, by number or name. Default: `port`. */
  target: as('word', read(parseTarget)).optional(),
  /** The port that is open on every node. `true` picks any free one. */
  published: read(parsePublished).optional(),
  /** Default: `tcp`. */
  protocol: z.enum(['tcp', 'udp']).optional(),
}
const servicePort = z.preprocess(shorthand(parseServicePort), z.strictObject(servicePortShape))

export const serviceFields = z.strictObject({
  /** Ports, such as `80`, `"8080:80"` (port 8080 of every node) or `"53:53/udp"`. */
  ports: z
    .preprocess(
      value => (typeof value === 'string' || typeof value === 'number' ? [value] : value),
      z.array(servicePort).max(PORTS_MAX),
    )
    .optional(),
  /** A virtual IP address from the service CIDR. With `none`, the service is headless. */
  address: matching(/^(?:none|\d{1,3}(?:\.\d{1,3}){3})$/, 'an IPv4 address, or none').optional(),
  /** The session affinity timeout, such as `10m`. */
  affinity: read(parseInterval).optional(),
  /** The load balancing algorithm. Default: `round-robin`. */
  balance: z.enum(['round-robin', 'least-connections']).optional(),
  /** If true, a node forwards only to its own pods. */
  localOnly: flag,
  /** If true, pods that are not ready also get connections. */
  publishNotReady: flag,
  /** If true, connections begin with the client's address, in version 2 of the PROXY protocol. */
  proxyProtocol: flag,
})
export type ServiceFields = z.infer<typeof serviceFields>
type PortFields = z.infer<typeof servicePort>

/** The replica count: `3`, or `0..3` for a workload that scales to zero while idle. */
export const countField = read<{ readonly most: number; readonly sleeps: boolean }>(value => {
  const [, least, most] = typeof value === 'string' ? (/^(\d+)\s?\.\.\s?(\d+)$/.exec(value) ?? []) : []
  const plain = parseInteger(most ?? value, { least: most === undefined ? 0 : 1, most: COUNT_MAX })
  if (plain.ok && (most === undefined || least === '0'))
    return { ok: true, value: { most: plain.value, sleeps: most !== undefined } }
  return {
    ok: false,
    message:
      most === undefined
        ? `must be an integer from 0 to ${COUNT_MAX}, got ${formatValue(value)}`
        : `must begin with 0 as a range, such as 0..3 to scale to zero while idle, got ${formatValue(value)}`,
  }
})

/**
 * Adds the target ports that only the service declares to the main container. Without a host port, other nodes may be
 * unable to reach the pod.
 */
export const withServicePorts = (
  containers: readonly ContainerFields[],
  { ports = [] }: Pick<ServiceFields, 'ports'>,
): readonly ContainerFields[] => {
  const [only, ...others] = containers.filter(({ role }) => role === undefined)
  if (only === undefined || others.length > 0) return containers
  // A host process without declared ports is assigned one, which the service uses.
  if (!only.image && only.ports === undefined) return containers
  const declared = containers.flatMap(container => container.ports ?? [])
  const isDeclared = (target: number, protocol: string): boolean =>
    declared.some(port => [target, 0].includes(port.container) && (port.protocol ?? 'tcp') === protocol)
  const missing = new Map<string, { readonly container: number; readonly protocol: 'tcp' | 'udp' }>()
  for (const { port, target = port, protocol = 'tcp' } of ports)
    if (typeof target === 'number' && !isDeclared(target, protocol))
      missing.set(`${target}/${protocol}`, { container: target, protocol })
  if (missing.size === 0) return containers
  const all = [...(only.ports ?? []), ...missing.values()]
  return containers.map(container => (container === only ? { ...only, ports: all } : container))
}

/** `ports` are the pod's ports. */
export const completeService = (
  fields: ServiceFields,
  ports: readonly Port[],
  report: Report,
): ServiceSpec | undefined => {
  const taken = new Set((fields.ports ?? []).flatMap(port => port.name ?? []))
  const freeName = (base: string): string => {
    for (let count = 1; ; count++) {
      const next = count === 1 ? base : `${base}-${count}`
      if (taken.has(next)) continue
      taken.add(next)
      return next
    }
  }
  const numbers = new Set<string>()
  const completed = (fields.ports ?? []).flatMap((port, at): readonly ServicePort[] => {
    const target = findTarget(port, ports)
    if ('message' in target) {
      report(['service', 'ports', at], target)
      return []
    }
    const { targetPort, declared } = target
    const { protocol = 'tcp', published } = port
    // As in `-p 8080:80 -p 8081:80`: two service ports may share one target port.
    const isTaken = port.port === undefined && numbers.has(`${target.number}/${protocol}`)
    const number = isTaken && typeof published === 'number' ? published : target.number
    numbers.add(`${number}/${protocol}`)
    return [
      {
        name: port.name ?? freeName(declared.name),
        port: number,
        targetPort,
        protocol,
        ...(port.published === undefined ? {} : { nodePort: port.published }),
      },
    ]
  })
  return filled(
    omitUndefined({
      ports: filled(completed),
      address: fields.address,
      sessionAffinityMs: fields.affinity,
      balance: fields.balance === 'round-robin' ? undefined : fields.balance,
      localOnly: fields.localOnly,
      publishNotReady: fields.publishNotReady,
      sendsProxyHeader: fields.proxyProtocol,
    }),
  )
}

type Target = { readonly number: number; readonly targetPort: number | string; readonly declared: Port }

const findTarget = (fields: PortFields, ports: readonly Port[]): Target | FieldError => {
  const { port, target = port, protocol = 'tcp' } = fields
  if (target === undefined) return { message: 'needs a port: the one that clients use' }
  const own = ports.filter(each => each.protocol === protocol)
  const declared =
    own.find(each => each.name === target || each.container === target) ??
    // A host process listens on the port that it is assigned, so that port has only a name.
    (typeof target === 'number' ? own.find(each => each.container === 0) : undefined)
  if (declared === undefined)
    return { message: `targets port ${formatValue(target)}, which no container declares` }
  const number = port ?? (typeof target === 'number' ? target : declared.container)
  if (number === 0) return { message: 'needs a port: the one that clients use' }
  return { number, targetPort: declared.container === 0 ? declared.name : target, declared }
}

type SleepFields = {
  readonly count?: { readonly sleeps: boolean } | undefined
  readonly sleepAfter?: number | undefined
}

/**
 * Configures scale to zero. A connection to its service wakes the workload, so the service gets all public ports of the
 * pod unless the file lists some.
 */
export const completeSleep = (
  { count, sleepAfter }: SleepFields,
  { service, ports }: { readonly service: ServiceSpec | undefined; readonly ports: readonly Port[] },
): Pick<WorkloadSpec, 'service' | 'sleepAfterMs'> => {
  if (!count?.sleeps && sleepAfter === undefined) return omitUndefined({ service })
  const open = ports.filter(({ container, internal }) => container > 0 && !internal)
  const own = open.map(({ name, container, protocol }) => ({
    name,
    port: container,
    targetPort: container,
    protocol,
  }))
  return {
    service: { ...service, ports: service?.ports ?? own },
    sleepAfterMs: sleepAfter ?? SLEEP_AFTER_MS_DEFAULT,
  }
}
