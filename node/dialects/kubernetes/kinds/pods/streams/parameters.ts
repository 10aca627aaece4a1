/** Parses query parameters as kube-apiserver does. */
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import { badRequest } from '../../../core/errors.ts'

/** False if the parameter is absent, `0` or `false`. Any other value is true. */
export const parseBool = ({ query }: Pick<ApiRequest, 'query'>, name: string): boolean =>
  !['0', 'false', undefined].includes(query[name])

/** Null if the parameter is absent. Throws 400 if it is not an integer. */
export const parseInteger = ({ query }: Pick<ApiRequest, 'query'>, name: string): number | null => {
  const text = query[name]
  if (text === undefined) return null
  if (/^-?\d{1,15}$/.test(text)) return Number(text)
  throw badRequest(`parsing ${JSON.stringify(text)} of ${name}: invalid syntax`)
}
