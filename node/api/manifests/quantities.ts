/**
 * Parses the quantities, durations, ports and placement constraints of workload files and CLI flags. Pure. Each error
 * message is a predicate, such as "must be …", to which the caller prepends the field name.
 */
import type { Constraint, ConstraintOperator } from '../../../scheduler/index.ts'
import { withUnameArch } from './architectures.ts'

export type Parsed<T> =
  | { readonly ok: true; readonly value: T }
  | { readonly ok: false; readonly message: string }

export type ParsedPort = {
  readonly name: string | null
  readonly container: number
  readonly host: number | null
  readonly protocol: 'tcp' | 'udp'
  /** The host IP address to bind. Defaults to the node's address. */
  readonly hostAddress?: string
}

const CORES_MAX = 4096
const MEMORY_BYTES_MAX = 2 ** 50
const DURATION_MS_MAX = 30 * 86_400_000
const PORT_MAX = 65_535
export const SOFT_WEIGHT_DEFAULT = 50

const MEMORY_UNITS: Readonly<Record<string, number>> = {
  '': 1,
  b: 1,
  k: 2 ** 10,
  kb: 2 ** 10,
  ki: 2 ** 10,
  kib: 2 ** 10,
  m: 2 ** 20,
  mb: 2 ** 20,
  mi: 2 ** 20,
  mib: 2 ** 20,
  g: 2 ** 30,
  gb: 2 ** 30,
  gi: 2 ** 30,
  gib: 2 ** 30,
  t: 2 ** 40,
  tb: 2 ** 40,
  ti: 2 ** 40,
  tib: 2 ** 40,
}
/** In descending order, which is the order in which a duration must list them. */
const DURATION_UNITS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 } as const
export const DURATION = new RegExp(
  `^${Object.keys(DURATION_UNITS)
    .map(unit => `(?:(\\d{1,9}(?:\\.\\d{1,3})?)${unit})?`)
    .join('')}$`,
)

/** Formats a value for an error message, and truncates a long one. */
export const formatValue = (value: unknown): string => {
  if (value === undefined) return 'nothing'
  if (Array.isArray(value)) return 'a list'
  if (typeof value === 'object' && value !== null) return 'a map'
  const text = JSON.stringify(value) ?? String(value)
  return text.length > 60 ? `${text.slice(0, 57)}…"` : text
}

export const refuse = (message: string, value: unknown): Parsed<never> => ({
  ok: false,
  message: `${message}, got ${formatValue(value)}`,
})

/** Parses `0.5`, `"0.5"` or `"500m"` into millicores. */
export const parseCpu = (value: unknown): Parsed<number> => {
  const match = /^(\d{1,9}(?:\.\d{1,6})?)(m?)$/.exec(String(value))
  const exact = match === null ? Number.NaN : Number(match[1]) * (match[2] === 'm' ? 1 : 1000)
  const millis = Math.round(exact)
  // Rounding to 0 would mean no limit, the opposite of what was requested.
  if (exact > 0 && millis === 0) return refuse('must be at least 0.001 cores, or 0 for no limit', value)
  if ((typeof value === 'number' || typeof value === 'string') && millis >= 0 && millis <= CORES_MAX * 1000) {
    return { ok: true, value: millis }
  }
  return refuse('must be a number of cores such as 0.5 or "500m"', value)
}

/** Parses a number, `128M`, `128Mi` or `1.5GiB` into bytes. All units are binary, as in Docker. */
export const parseMemory = (value: unknown): Parsed<number> => {
  const match = /^(\d{1,16}(?:\.\d{1,6})?)\s?([a-zA-Z]{0,3})$/.exec(String(value))
  const unit = MEMORY_UNITS[match?.[2]?.toLowerCase() ?? '']
  const count = match === null || unit === undefined ? Number.NaN : Math.round(Number(match[1]) * unit)
  if ((typeof value === 'number' || typeof value === 'string') && count >= 0 && count <= MEMORY_BYTES_MAX) {
    return { ok: true, value: count }
  }
  return refuse('must be a number of bytes such as 128M or 1.5G', value)
}

/**
 * Parses `500ms`, `5s`, `1.5m`, `1m30s`, `1d` or a bare number of seconds into milliseconds. Null for any
 * other string.
 */
export const toMillis = (text: string): number | null => {
  const match = DURATION.exec(/^[\d.]+$/.test(text) ? `${text}s` : text)
  if (match === null || text === '') return null
  const units = Object.values(DURATION_UNITS)
  return Math.round(units.reduce((sum, unit, at) => sum + Number(match[at + 1] ?? 0) * unit, 0))
}

export const parseDuration = (value: unknown): Parsed<number> => {
  const ms = typeof value === 'number' || typeof value === 'string' ? toMillis(String(value)) : null
  if (ms !== null && ms <= DURATION_MS_MAX) return { ok: true, value: ms }
  return refuse('must be a duration such as 500ms, 5s or 1m30s', value)
}

/** Parses the period of something that repeats, which must be at least one millisecond. */
export const parseInterval = (value: unknown): Parsed<number> => {
  const parsed = parseDuration(value)
  return parsed.ok && parsed.value === 0 ? refuse('must be greater than zero', value) : parsed
}

/** An IPv6 host address is in brackets. After an address, the host port may be empty. */
const PORT =
  /^(?:(?:(\d{1,3}(?:\.\d{1,3}){3}|\[[\da-fA-F:.]{2,45}\]):(\d{0,5})|(\d{1,5})):)?(\d{1,5})(?:\/(tcp|udp))?$/

/**
 * Parses `80`, `"80/udp"`, `"8080:80"` or `"127.0.0.1:8080:80/udp"`. With container port 0, the process gets its port
 * in `$PORT`.
 */
export const parsePort = (value: unknown): Parsed<ParsedPort> => {
  const match = PORT.exec(String(value))
  const [, address, addressPort, plainPort, containerPort, protocol] = match ?? []
  const hostPort = addressPort ?? plainPort ?? ''
  const host = hostPort === '' ? null : Number(hostPort)
  const container = Number(containerPort)
  const isValid =
    match !== null && container <= PORT_MAX && (host === null || (host >= 1 && host <= PORT_MAX))
  if (!isValid || (typeof value !== 'number' && typeof value !== 'string')) {
    return refuse('must be a port such as 80, "8080:80" or "53/udp"', value)
  }
  const port = { name: null, container, host, protocol: protocol === 'udp' ? 'udp' : 'tcp' } as const
  const hostAddress = address?.replace(/^\[|\]$/g, '')
  return { ok: true, value: hostAddress === undefined ? port : { ...port, hostAddress } }
}

const condition = (
  attribute: string,
  operator: ConstraintOperator,
  values: readonly string[],
): Omit<Constraint, 'hard' | 'weight'> => ({ attribute, operator, values })

/** Runs in linear time (no ReDoS), because adjacent parts of these patterns never match the same characters. */
const parseCondition = (text: string): Omit<Constraint, 'hard' | 'weight'> | null => {
  const exists = /^(?:exists\s+([\w./-]+)|([\w./-]+)\s+exists)$/.exec(text)
  if (exists !== null) return condition(exists[1] ?? exists[2] ?? '', 'exists', [])
  const list = /^([\w./-]+)\s+(in|notin|not\s+in)\s(.+)$/s.exec(text)
  if (list !== null) {
    const inner = (list[3] ?? '').trim().replace(/^\(|\)$/g, '')
    const values = inner.split(',').map(value => value.trim())
    if (/[()]/.test(inner) || values.includes('')) return null
    return condition(list[1] ?? '', list[2] === 'in' ? 'in' : 'notin', values)
  }
  const pattern = /^([\w./-]+)\s*(?:=~|\sregex\s)\s*(\S.*)$/s.exec(text)
  if (pattern !== null) return condition(pattern[1] ?? '', 'regex', [pattern[2] ?? ''])
  const order = /^([\w./-]+)\s*([<>])\s*(-?\d{1,19})$/.exec(text)
  if (order !== null) return condition(order[1] ?? '', order[2] === '<' ? '<' : '>', [order[3] ?? ''])
  const equal = /^([\w./-]+)\s*(==|!=|=)\s*([^=~\s].*)$/.exec(text)
  if (equal !== null) return condition(equal[1] ?? '', equal[2] === '!=' ? '!=' : '==', [equal[3] ?? ''])
  return null
}

/**
 * Parses `zone==eu`, `zone!=eu`, `disk in ssd,nvme`, `disk notin hdd`, `disk > 100`, `exists gpu` or `name =~ ^a`. A
 * trailing ` ~` makes the constraint soft (a preference), and ` ~80` also gives it the weight 80.
 */
export const parseConstraint = (value: unknown): Parsed<Constraint> => {
  const text = typeof value === 'string' ? value.trim() : ''
  // The ~ of the operator =~ does not mark a soft constraint.
  const soft = /(?<!=)~\s*(\d{1,3})?$/.exec(text)
  const found = parseCondition(text.slice(0, soft?.index).trim())
  if (found === null) {
    const message = /^!\s*exists\b/.test(text)
      ? 'cannot require the absence of a label; use KEY!=VALUE, which matches a node without KEY'
      : 'must be a condition such as zone==eu, "disk in ssd,nvme" or "exists gpu"'
    return refuse(message, value)
  }
  const weight = soft?.[1] === undefined ? SOFT_WEIGHT_DEFAULT : Number(soft[1])
  if (weight < 1 || weight > 100) return refuse('must have a weight from 1 to 100 after the ~', value)
  return { ok: true, value: { ...withUnameArch(found), hard: soft === null, weight } }
}

/**
 * Whether a schedule is an ISO 8601 interval, such as `R5/2026-12-24T18:00:00Z/P1D`, `2026-12-24/P1D` or `PT15M`. Any
 * other string is a cron expression.
 */
export const isInterval = (text: string): boolean => /^(?:R\d*\/|P|\d{4}-\d)/.test(text)
