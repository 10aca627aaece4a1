/** Asks a Prometheus server for one number. */
import { Failure, messageOf } from '../diagnostics/errors.ts'
import { guardBySpelling, guardedGet, isSuccess, readText } from '../runtime/guarded-get.ts'

const ANSWER_MS_MAX = 4_000
const ANSWER_BYTES_MAX = 64 * 1024

/** Throws Failure, without what the server has said: whoever wrote the query may not be the one to read it. */
export const askPrometheus = async (url: string, query: string): Promise<number> => {
  const asked = new URL(url)
  // Appended to the path, so that a `#` or `?` in the URL cannot cut it off.
  asked.pathname = `${asked.pathname.replace(/\/$/, '')}/api/v1/query`
  asked.searchParams.set('query', query)
  const fail = (thrown: NodeJS.ErrnoException): never => {
    throw wrong(url, thrown.code === 'ECONNRESET' ? 'other side closed' : messageOf(thrown.cause ?? thrown))
  }
  const signal = AbortSignal.timeout(ANSWER_MS_MAX)
  const response = await guardedGet(asked, { guard: guardBySpelling(asked), signal }).catch(fail)
  if (!isSuccess(response)) {
    response.destroy()
    throw wrong(url, `it answers with the status ${response.statusCode}`)
  }
  const text = await readText(response, ANSWER_BYTES_MAX).catch(fail)
  if (text === null) throw wrong(url, 'its answer is too long')
  const value = numberIn(text)
  if (value !== null) return value
  throw wrong(url, 'its answer is not one number: add sum(…) to the query')
}

/** Of a vector with one sample, or of a scalar. */
const numberIn = (text: string): number | null => {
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

const wrong = (url: string, why: string): Failure =>
  new Failure('E_UNREACHABLE', { message: `Prometheus at ${url} gives no answer for autoscaling`, why })
