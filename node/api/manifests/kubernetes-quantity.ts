/** Parses and formats Kubernetes quantities: `500m`, `1.5`, `128Mi`, `1G`, `2e3`. Pure. */
import { invalid } from '../../diagnostics/errors.ts'
import type { Json } from './json.ts'

const QUANTITY =
  /^([+-]?(?:\d{1,20}(?:\.\d{0,20})?|\.\d{1,20}))(?:([numkMGTPE]|[KMGTPE]i)|[eE]([+-]?\d{1,2}))?$/
/** The decimal SI suffixes, in ascending order. */
const UNITS = { n: 1e-9, u: 1e-6, m: 1e-3, k: 1e3, M: 1e6, G: 1e9, T: 1e12, P: 1e15, E: 1e18 } as const
const BINARY = ['Ei', 'Pi', 'Ti', 'Gi', 'Mi', 'Ki'] as const

const factorOf = (unit: string): number =>
  unit.endsWith('i')
    ? 1_024 ** (BINARY.length - BINARY.indexOf(unit as (typeof BINARY)[number]))
    : UNITS[unit as keyof typeof UNITS]

/** Returns null if the value is not a quantity. Clients may also send a JSON number. */
export const parseQuantity = (value: Json | undefined): number | null => {
  if (typeof value !== 'string' && typeof value !== 'number') return null
  const [, digits, unit, exponent] = QUANTITY.exec(String(value)) ?? []
  if (digits === undefined) return null
  return Number(digits) * (unit === undefined ? 10 ** Number(exponent ?? 0) : factorOf(unit))
}

/** Throws E_INVALID unless the value is a non-negative quantity. `path` is its location in the document. */
export const readQuantity = (value: Json | undefined, path: string): number => {
  const amount = parseQuantity(value)
  if (amount !== null && amount >= 0) return amount
  throw invalid(`${path}: ${JSON.stringify(value)} is not a quantity such as 500m or 128Mi`)
}

/** Formats millicores, as in `2` or `500m`. */
export const formatCpu = (millis: number): string =>
  millis % 1_000 === 0 ? String(millis / 1_000) : `${millis}m`

/** Formats bytes in the largest binary unit that needs no fraction, as in `128Mi`. */
export const formatBytes = (bytes: number): string => {
  const unit = bytes === 0 ? undefined : BINARY.find(name => bytes % factorOf(name) === 0)
  return unit === undefined ? String(bytes) : `${bytes / factorOf(unit)}${unit}`
}
