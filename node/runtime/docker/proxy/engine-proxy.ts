/** Proxies client requests to the engine, and streams the bodies in both directions. */
import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { messageOf } from '../../../diagnostics/errors.ts'
import type { EngineAddress } from '../../engine/address.ts'
import { unavailable } from '../../engine/client.ts'
import { createKeepAliveAgent, openRequest } from '../../engine/http.ts'
import type { EngineProxy, EngineRequest, EngineResponse } from '../../engine-proxy.ts'
import { openBuildSession } from './build-session.ts'

/** Hop-by-hop headers, which are not forwarded. */
const HOP_BY_HOP = new Set(['connection', 'keep-alive', 'transfer-encoding', 'upgrade'])

type Versions = { readonly oldest: number; readonly newest: number }

/** Parses the minor version: `41` from `1.41`. */
const minorOf = (version: string | undefined, fallback: number): number =>
  Number(/^1\.(\d+)$/.exec(version ?? '')?.[1] ?? fallback)

export const createEngineProxy = (address: EngineAddress): EngineProxy & { close(): void } => {
  const agent = createKeepAliveAgent(address)
  let known: Promise<Versions> | null = null

  const send = ({ method, path, headers = {}, body, signal }: EngineRequest): Promise<IncomingMessage> =>
    new Promise((resolve, reject) => {
      const length = body instanceof Uint8Array ? { 'content-length': String(body.byteLength) } : {}
      const allHeaders = { host: 'engine', ...headers, ...length }
      const outgoing = openRequest(address, { agent, method, path, signal, headers: allHeaders })
      outgoing.once('response', resolve)
      outgoing.once('error', thrown => reject(unavailable(address.text, messageOf(thrown), thrown)))
      if (body === undefined || body instanceof Uint8Array) outgoing.end(body)
      // The engine may respond before it has read the whole body. The rest is then discarded.
      else pipeline(Readable.from(body, { objectMode: false }), outgoing).catch(() => outgoing.destroy())
    })

  const fetchVersions = async (signal: AbortSignal): Promise<Versions> => {
    const response = await send({ method: 'GET', path: '/version', signal })
    const { ApiVersion, MinAPIVersion } = (await json(response)) as {
      readonly ApiVersion?: string
      readonly MinAPIVersion?: string
    }
    return { oldest: minorOf(MinAPIVersion, 0), newest: minorOf(ApiVersion, 25) }
  }

  /** Cached until a request fails, because the engine may be upgraded while the node runs. */
  const getVersions = async (signal: AbortSignal): Promise<Versions> => {
    known ??= fetchVersions(signal)
    try {
      return await known
    } catch (thrown) {
      known = null
      throw thrown
    }
  }

  return {
    async ask(request): Promise<EngineResponse> {
      const { oldest, newest } = await getVersions(request.signal)
      const minor = Math.max(oldest, Math.min(newest, minorOf(request.version, newest)))
      const response = await send({ ...request, path: `/v1.${minor}${request.path}` }).catch(thrown => {
        known = null
        throw thrown
      })
      const headers = Object.entries(response.headers).flatMap(([name, value]) =>
        value === undefined || HOP_BY_HOP.has(name) ? [] : [[name, [value].flat().join(', ')]],
      )
      return { status: response.statusCode ?? 0, headers: Object.fromEntries(headers), body: response }
    },
    openBuildSession: (secrets, signal) => openBuildSession(address, secrets, signal),
    close: () => agent.destroy(),
  }
}
