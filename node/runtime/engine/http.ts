/**
 * Plain HTTP to a container engine, over a unix socket, TCP or TLS. It serves callers that relay raw bytes, and those that must not load
 * dockerode, which is slow to import and large. `client.ts` is the typed client.
 */
import { Agent, type ClientRequest, type RequestOptions, request } from 'node:http'
import { request as requestTls, Agent as TlsAgent } from 'node:https'
import { text } from 'node:stream/consumers'
import { type EngineAddress, engineAddressOf } from './address.ts'

export const createKeepAliveAgent = ({ tls }: EngineAddress): Agent =>
  new (tls === null ? Agent : TlsAgent)({ keepAlive: true })

/** The caller handles the request's events, and ends it. */
export const openRequest = ({ target, tls }: EngineAddress, options: RequestOptions): ClientRequest =>
  (tls === null ? request : requestTls)({ ...target, ...tls, ...options })

/** Sends one request on its own connection. Resolves for every status, and rejects unless the whole body arrives within `timeoutMs`. */
export const fetchFromEngine = (
  engine: string | EngineAddress,
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  timeoutMs: number,
): Promise<{ readonly status: number; readonly body: string }> =>
  new Promise((resolve, reject) => {
    const address = typeof engine === 'string' ? engineAddressOf(engine) : engine
    openRequest(address, { method, path, agent: false, signal: AbortSignal.timeout(timeoutMs) })
      .on('response', response =>
        text(response).then(body => resolve({ status: response.statusCode ?? 0, body }), reject),
      )
      .on('error', reject)
      .end()
  })
