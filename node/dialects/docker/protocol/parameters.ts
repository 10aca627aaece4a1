/** Parses query parameters in the formats that Docker clients send. Throws E_INVALID. */

import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Failure, invalidField } from '../../../diagnostics/errors.ts'

type Query = Pick<ApiRequest, 'query'>

const FALSE_VALUES = ['', '0', 'no', 'false', 'none']

/** docker sends `1`, docker-compose `True`. */
export const boolOf = ({ query }: Query, name: string): boolean =>
  !FALSE_VALUES.includes((query[name] ?? '').trim().toLowerCase())

/** Returns null if the parameter is absent or negative. docker-compose sends a negative value for "no limit". */
export const countOf = ({ query }: Query, name: string): number | null => {
  const text = query[name] ?? ''
  if (text === '') return null
  if (!/^-?\d{1,9}$/.test(text)) throw invalidParam(name, text, 'an integer')
  return Number(text) < 0 ? null : Number(text)
}

/**
 * Parses `SECONDS.NANOSECONDS` or a date into milliseconds since the epoch. Returns null if the parameter is absent.
 */
export const instantOf = ({ query }: Query, name: string): number | null => {
  const text = query[name] ?? ''
  if (text === '') return null
  const seconds = /^-?\d{1,12}(\.\d{1,9})?$/.test(text) ? Number(text) : Date.parse(text) / 1_000
  if (Number.isNaN(seconds))
    throw invalidParam(name, text, 'seconds since 1970 or a time such as 2026-01-31T12:00:00Z')
  return seconds * 1_000
}

export const invalidParam = (name: string, text: string, expected: string): Failure =>
  invalidField(name, `${name} must be ${expected}, got "${text}"`)
