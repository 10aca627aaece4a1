/** Parameters of a request's query, as Kubernetes reads them. */
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import { badRequest } from '../../../core/errors.ts'

/** Absent, `0` and `false` are false. */
export const boolOf = ({ query }: Pick<ApiRequest, 'query'>, name: string): boolean =>
  !['0', 'false', undefined].includes(query[name])

/** Null: absent. Throws 400. */
export const integerOf = ({ query }: Pick<ApiRequest, 'query'>, name: string): number | null => {
  const text = query[name]
  if (text === undefined) return null
  const value = /^-?\d{1,15}$/.test(text) ? Number(text) : Number.NaN
  if (Number.isNaN(value)) throw badRequest(`parsing ${JSON.stringify(text)} of ${name}: invalid syntax`)
  return value
}
