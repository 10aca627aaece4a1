/** Passes requests of clients on to the engine, and its answers back, both as they come. */
import type { IncomingMessage } from 'node:http'
import { Readable } from 'node:stream'
import { json } from 'node:stream/consumers'
import { pipeline } from 'node:stream/promises'
import { messageOf } from '../../../diagnostics/errors.ts'
import type { EngineAddress } from '../../engine/address.ts'
import { unavailable } from '../../engine/client.ts'
import { createKeepAliveAgent, openRequest } from '../../engine/http.ts'
import type { EngineAnswer, EngineProxy, EngineRequest } from '../../engine-proxy.ts'
import { openBuildSession } from './build-session.ts'

/** They say how two programs talk, and not what. */
const ABOUT_THE_CONNECTION = new Set(['connection', 'keep-alive', 'transfer-encoding', 'upgrade'])

type Versions = { readonly oldest: number; readonly newest: number }

/** `41` of `1.41`. */
const minorOf = (version: string | undefined, otherwise: number): number =>
  Number(/^1\.(\d+)$/.exec(version ?? '')?.[1] ?? otherwise)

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
      // An engine may answer before it has read everything. Then nobody needs the rest.
      else pipeline(Readable.from(body, { objectMode: false }), outgoing).catch(() => outgoing.destroy())
    })

  const askVersions = async (signal: AbortSignal): Promise<Versions> => {
    const answer = await send({ method: 'GET', path: '/version', signal })
    const { ApiVersion, MinAPIVersion } = (await json(answer)) as {
      readonly ApiVersion?: string
      readonly MinAPIVersion?: string
    }
    return { oldest: minorOf(MinAPIVersion, 0), newest: minorOf(ApiVersion, 25) }
  }

  /** An engine may be replaced by a newer one while the node runs. */
  const versionsNow = async (signal: AbortSignal): Promise<Versions> => {
    known ??= askVersions(signal)
    try {
      return await known
    } catch (thrown) {
      known = null
      throw thrown
    }
  }

  return {
    async ask(request): Promise<EngineAnswer> {
      const { oldest, newest } = await versionsNow(request.signal)
      const minor = Math.max(oldest, Math.min(newest, minorOf(request.version, newest)))
      const answer = await send({ ...request, path: `/v1.${minor}${request.path}` }).catch(thrown => {
        known = null
        throw thrown
      })
      const headers = Object.entries(answer.headers).flatMap(([name, value]) =>
        value === undefined || ABOUT_THE_CONNECTION.has(name) ? [] : [[name, [value].flat().join(', ')]],
      )
      return { status: answer.statusCode ?? 0, headers: Object.fromEntries(headers), body: answer }
    },
    openBuildSession: (secrets, signal) => openBuildSession(address, secrets, signal),
    close: () => agent.destroy(),
  }
}
