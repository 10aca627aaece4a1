/** The workload file fields for a container's health checks and lifecycle hooks, and their conversion to a spec. */

import * as z from 'zod'
import type { HealthCheck, Hook, Port } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { nearest } from '../../../api/manifests/nearest.ts'
import { formatValue, parseDuration, parseInterval } from '../../../api/manifests/quantities.ts'
import { as, command, type FieldError, filled, flag, int, name, namesOf, read } from './readers.ts'

const path = z.string().regex(/^\/[\x21-\x7e]*$/, 'must be a path that begins with /')
/** A port of the container by its name or by its number inside the container. */
const portReference = z.union([name, int(0, 65_535)])

const httpShape = {
  /** The path to request. */
  path,
  /** The name or number of the port. Default: the first. */
  port: portReference.optional(),
  /** If true, the check uses HTTPS. */
  tls: flag,
  /** Request headers. */
  headers: namesOf(/^[\w!#$%&'*+.^`|~-]{1,128}$/, 'a header name').optional(),
}
const grpcShape = {
  /** The name or number of the port. Default: the first. */
  port: portReference.optional(),
  /** The service name for gRPC's health protocol. */
  service: z.string().max(256).optional(),
}

export const check = z.strictObject({
  /** A path that must respond with 2xx or 3xx, or a map. */
  http: z.union([path, z.strictObject(httpShape)]).optional(),
  /** A port that must accept connections. `true` is the first port. */
  tcp: z.union([z.literal(true), portReference]).optional(),
  /** A port with gRPC's health service, or a map. `true` is the first port. */
  grpc: z.union([z.literal(true), portReference, z.strictObject(grpcShape)]).optional(),
  /** A command that must exit with 0. */
  exec: command.optional(),
  /** The name or number of the port to check. Default: the first. */
  port: portReference.optional(),
  /** The time between two checks. Default: `1s`. */
  interval: read(parseInterval).optional(),
  /** The timeout of one check. Default: `2s`. */
  timeout: read(parseInterval).optional(),
  /** The time after the start in which failures do not count. Default: `10s`. */
  startPeriod: read(parseDuration).optional(),
  /** The number of consecutive failures after which the check has failed. Default: 3. */
  threshold: int(1, 100).optional(),
  /** The time before the first check. */
  initialDelay: read(parseDuration).optional(),
  /** The number of consecutive successes until the check passes again. Default: 1. */
  successThreshold: int(1, 100).optional(),
  /** `report` only reports the failure. Default: `restart`. */
  onFailure: z.enum(['restart', 'report']).optional(),
  /** If false, the container counts as ready before this check has passed. */
  delaysReadiness: z.boolean().optional(),
})
type CheckFields = z.infer<typeof check>
type HttpFields = z.infer<z.ZodObject<typeof httpShape>>

const hookShape = {
  /** A command to run in the container. */
  exec: command.optional(),
  /** A path to request from the container, or a map. */
  http: z
    .union([
      path,
      z.strictObject({
        /** The path to request. */
        path,
        /** The name or number of the port. Default: the first. */
        port: portReference.optional(),
      }),
    ])
    .optional(),
  /** A time to wait. */
  sleep: read(parseInterval).optional(),
}
/** A string or a list is shorthand for `exec`. */
export const hook = as(
  'command',
  z.preprocess(
    value => (typeof value === 'string' || Array.isArray(value) ? { exec: value } : value),
    z.strictObject(hookShape),
  ),
)
type HookFields = z.infer<typeof hook>

type PortRef = string | number | undefined

const findPort = (ports: readonly Port[], ref: PortRef): Port | FieldError => {
  const found = ref === undefined ? ports[0] : ports.find(each => each.name === ref || each.container === ref)
  if (found !== undefined) return found
  if (ref === undefined) return { message: 'needs a port, and the container declares none' }
  const guess = nearest(
    String(ref),
    ports.map(each => each.name),
  )
  const message = `names port ${formatValue(ref)}, which the container does not declare`
  return guess === null ? { message } : { message, guess }
}

const CHECKS = ['http', 'tcp', 'exec', 'grpc'] as const

const onlyOne = <Kind extends string>(
  fields: Readonly<Partial<Record<Kind, unknown>>>,
  kinds: readonly Kind[],
): Kind | FieldError => {
  const [kind, ...more] = kinds.filter(each => fields[each] !== undefined)
  if (kind !== undefined && more.length === 0) return kind
  const all = kinds.join(', ').replace(/, (\w+)$/, ' and $1')
  return { message: `must have one of ${all}, got ${kind ? [kind, ...more].join(' and ') : 'none'}` }
}

export const completeCheck = (fields: CheckFields, ports: readonly Port[]): HealthCheck | FieldError => {
  const kind = onlyOne(fields, CHECKS)
  if (typeof kind === 'object') return kind
  const { initialDelay = 0, successThreshold = 1 } = fields
  const timing = {
    intervalMs: fields.interval ?? 1000,
    timeoutMs: fields.timeout ?? 2000,
    startPeriodMs: fields.startPeriod ?? 10_000,
    threshold: fields.threshold ?? 3,
    ...(initialDelay === 0 ? {} : { initialDelayMs: initialDelay }),
    ...(successThreshold === 1 ? {} : { successThreshold }),
    ...(fields.onFailure === 'report' ? { onFailure: fields.onFailure } : {}),
    ...(fields.delaysReadiness === false ? { delaysReadiness: false as const } : {}),
  }
  if (kind === 'exec') return { ...timing, type: 'exec', command: fields.exec ?? [] }
  const http: HttpFields | undefined = typeof fields.http === 'string' ? { path: fields.http } : fields.http
  const grpc = typeof fields.grpc === 'object' ? fields.grpc : { port: numbered(fields.grpc) }
  const port = findPort(ports, http?.port ?? numbered(fields.tcp) ?? grpc.port ?? fields.port)
  if ('message' in port) return port
  if (kind === 'tcp') return { ...timing, type: 'tcp', port: port.name }
  if (kind === 'grpc') return { ...timing, type: 'grpc', port: port.name, service: grpc.service ?? '' }
  const { path, tls, headers }: HttpFields = http ?? { path: '/' }
  return {
    ...timing,
    type: 'http',
    path,
    port: port.name,
    ...omitUndefined({ tls, headers: filled(headers) }),
  }
}

const numbered = (port: true | PortRef): PortRef => (port === true ? undefined : port)

export const completeHook = (fields: HookFields, ports: readonly Port[]): Hook | FieldError => {
  const kind = onlyOne(fields, ['exec', 'http', 'sleep'])
  if (typeof kind === 'object') return kind
  if (fields.exec !== undefined) return { command: fields.exec }
  if (fields.sleep !== undefined) return { sleepMs: fields.sleep }
  const http = typeof fields.http === 'string' ? { path: fields.http, port: undefined } : fields.http
  const port = findPort(ports, http?.port)
  return 'message' in port ? port : { port: port.name, path: http?.path ?? '/' }
}
