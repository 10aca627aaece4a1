/**
 * A read/write/compare-and-set register on one node's public API. The value is stored in the environment of a
 * zero-replica workload. Reads use `?consistency=`, and compare-and-set uses `checkIndex`.
 */
import { Agent, request } from 'node:http'
import type { WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import type { Value } from '../../harness/operation.ts'

/** The server-side timeout of a request. The client's own timeout is longer. */
const TIMEOUT_MS = 3_000
const CLIENT_TIMEOUT_MS = 4_000

/** A value and the log index that wrote it. The index is 0 if the register was never written. */
export type Version = { readonly value: Value; readonly index: number }

export type RegisterResult =
  | { readonly type: 'done'; readonly version: Version }
  /** The compare-and-set failed, and nothing changed. */
  | { readonly type: 'conflict' }
  /** Definite failure: the node said that nothing was written, or never accepted the connection. */
  | { readonly type: 'refused'; readonly why: string }
  /** Indeterminate: the operation may or may not have taken effect. */
  | { readonly type: 'unknown'; readonly why: string }

export class Register {
  readonly #socket: string
  /** One keep-alive connection is enough, because a client runs one operation at a time. */
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 })

  constructor(socket: string) {
    this.#socket = socket
  }

  async read(key: string, consistency: string): Promise<RegisterResult> {
    const path = `/tutti/v1/workloads/${key}?consistency=${consistency}&timeout=${TIMEOUT_MS}`
    const reply = await this.#exchange('GET', path, null)
    if ('type' in reply) return reply
    if (reply.status === 404) return { type: 'done', version: { value: null, index: 0 } }
    if (reply.status !== 200) return classifyError(reply)
    const [row] = (reply.body as { readonly items: readonly WorkloadView[] }).items
    const value = row?.spec.pod.containers[0]?.env.VALUE
    if (row === undefined || value === undefined) throw new Error(`no value in ${JSON.stringify(reply.body)}`)
    return { type: 'done', version: { value, index: row.modifiedIndex } }
  }

  /** Writes only if the register has not changed since `checkIndex`. Null writes unconditionally. */
  async write(key: string, value: string, checkIndex: number | null): Promise<RegisterResult> {
    const spec = {
      name: key,
      kind: 'service',
      count: 0,
      pod: { containers: [{ command: ['true'], env: { VALUE: value } }] },
    }
    const body = JSON.stringify({ spec, ...(checkIndex === null ? {} : { checkIndex }) })
    const reply = await this.#exchange('POST', `/tutti/v1/workloads?timeout=${TIMEOUT_MS}`, body)
    if ('type' in reply) return reply
    if (reply.status === 200)
      return { type: 'done', version: { value, index: (reply.body as { readonly index: number }).index } }
    return classifyError(reply)
  }

  close(): void {
    this.#agent.destroy()
  }

  #exchange(method: string, path: string, body: string | null): Promise<Reply | RegisterResult> {
    return new Promise((resolve, reject) => {
      const call = request(
        {
          agent: this.#agent,
          socketPath: this.#socket,
          method,
          path,
          headers:
            body === null
              ? {}
              : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) },
        },
        response => {
          let text = ''
          response.setEncoding('utf8')
          response.on('data', chunk => {
            text += chunk
          })
          response.on('error', onError)
          response.on('end', () => {
            clearTimeout(timer)
            if (!response.complete) return resolve({ type: 'unknown', why: 'truncated response' })
            try {
              resolve({ status: response.statusCode ?? 0, body: JSON.parse(text) })
            } catch (thrown) {
              reject(thrown)
            }
          })
        },
      )
      const onError = (thrown: Error): void => {
        clearTimeout(timer)
        const { code = thrown.message } = thrown as NodeJS.ErrnoException
        // No process is listening, so the request was never received.
        if (code === 'ECONNREFUSED' || code === 'ENOENT') resolve({ type: 'refused', why: code })
        else resolve({ type: 'unknown', why: code })
      }
      const timer = setTimeout(() => call.destroy(new Error('timeout')), CLIENT_TIMEOUT_MS)
      call.on('error', onError)
      call.end(body ?? undefined)
    })
  }
}

type Reply = { readonly status: number; readonly body: unknown }

/** Errors that a node may return during faults. Any other error is a bug. */
const EXPECTED = ['E_NO_LEADER', 'E_NO_QUORUM', 'E_TIMEOUT', 'E_BUSY', 'E_UNREACHABLE']

const classifyError = ({ status, body }: Reply): RegisterResult => {
  const { code = '', why = '' } =
    (body as { readonly error?: { readonly code?: string; readonly why?: string } }).error ?? {}
  if (code === 'E_CONFLICT') return { type: 'conflict' }
  if (!EXPECTED.includes(code)) throw new Error(`a node returned ${status} ${JSON.stringify(body)}`)
  // "Nothing was written" is a guarantee to users, so the checker relies on it.
  return { type: /nothing was written/.test(why) ? 'refused' : 'unknown', why: code }
}
