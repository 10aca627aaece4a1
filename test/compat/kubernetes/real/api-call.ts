/** The HTTP client with which the simulated nodes call the real API server. */
import type { IncomingMessage } from 'node:http'
import { Agent, request } from 'node:https'

export type ServerAccess = {
  readonly port: number
  readonly token: string
  /** The CA certificate of the server, as PEM. */
  readonly ca: string
}

const agent = new Agent({ keepAlive: true })

/** Resolves with the response, whose body the caller must still read. */
export const callApi = (
  { port, token, ca }: ServerAccess,
  method: 'GET' | 'POST' | 'PATCH' | 'DELETE',
  path: string,
  body?: object,
): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const text = body === undefined ? '' : JSON.stringify(body)
    const headers = {
      'content-length': Buffer.byteLength(text),
      authorization: `Bearer ${token}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    }
    const options = { host: '127.0.0.1', port, path, method, headers, ca, agent }
    const outgoing = request(options, resolve)
    outgoing.on('error', reject)
    outgoing.end(text)
  })
