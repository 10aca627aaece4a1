/** Runs a PromQL query that returns a single number, for workload autoscaling. */
import { Failure, messageOf } from '../diagnostics/errors.ts'
import { guardBySpelling, guardedGet, isSuccess, readText } from '../runtime/guarded-get.ts'

const TIMEOUT_MS = 4_000
const BODY_BYTES_MAX = 64 * 1024

/** Throws a Failure that omits the response body: the author of the query may not be authorized to read it. */
export const queryPrometheus = async (url: string, query: string): Promise<number> => {
  const target = new URL(url)
  // Appends to the parsed path, so that a `#` or `?` in the URL cannot cut off the suffix.
  target.pathname = `${target.pathname.replace(/\/$/, '')}/api/v1/query`
  target.searchParams.set('query', query)
  const fail = (thrown: NodeJS.ErrnoException): never => {
    throw queryFailure(
      url,
      thrown.code === 'ECONNRESET' ? 'other side closed' : messageOf(thrown.cause ?? thrown),
    )
  }
  const signal = AbortSignal.timeout(TIMEOUT_MS)
  const response = await guardedGet(target, { guard: guardBySpelling(target), signal }).catch(fail)
  if (!isSuccess(response)) {
    response.destroy()
    throw queryFailure(url, `it responded with status ${response.statusCode}`)
  }
  const text = await readText(response, BODY_BYTES_MAX).catch(fail)
  if (text === null) throw queryFailure(url, 'the response is too large')
  const value = parseResult(text)
  if (value !== null) return value
  throw queryFailure(url, 'the result is not a single number: add sum(…) to the query')
}

/** Parses a scalar, or a vector with exactly one sample. Null for any other result. */
const parseResult = (text: string): number | null => {
  try {
    const { data } = JSON.parse(text) as {
      readonly data?: { readonly resultType?: string; readonly result?: unknown }
    }
    const rows = data?.resultType === 'scalar' ? [{ value: data.result }] : data?.result
    if (!Array.isArray(rows) || rows.length !== 1) return null
    const [, value] = (rows[0] as { readonly value: readonly unknown[] }).value
    const number = Number(value)
    return Number.isFinite(number) ? number : null
  } catch {
    return null
  }
}

const queryFailure = (url: string, why: string): Failure =>
  new Failure('E_UNREACHABLE', { message: `the autoscaling query to Prometheus at ${url} failed`, why })
