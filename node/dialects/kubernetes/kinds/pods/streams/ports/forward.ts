/**
 * The pod subresource `portforward` (`kubectl port-forward`), over SPDY, WebSocket channels, or SPDY in a WebSocket.
 */

import { handshake, wantsWebSocket } from '../../../../../../api/http/websocket/handshake.ts'
import { createForwardAudit } from '../../../../../../api/operations/port-forward-audit.ts'
import { SESSION_ACCESS } from '../../../../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../../../../api/requests/request.ts'
import type { RouteResult } from '../../../../../../api/requests/route.ts'
import { badRequest } from '../../../../core/errors.ts'
import type { KubernetesDeps, Subresource } from '../../../../core/kind.ts'
import { createInbox } from '../inbox.ts'
import { serveSpdy } from '../spdy/connection.ts'
import { spdyHeaders, spdyProtocol, wantsSpdy } from '../spdy/handshake.ts'
import type { SpdyStream } from '../spdy/stream.ts'
import { tunnelOf, type Wire, wireOf } from '../spdy/wire.ts'
import { podOfRequest } from '../target.ts'
import { type Channels, channelsOn } from '../websocket/channels.ts'
import { type ConnectPort, connectPort } from './connect.ts'

const PORT_MAX = 65_535
/** A channel number is one byte, and each port uses two channels. */
const PORTS_MAX = 127

/** Parses the query parameter `ports`. Throws 400 if it is missing or invalid. */
export const parsePorts = ({ parameters }: Pick<ApiRequest, 'parameters'>): readonly number[] => {
  const named = parameters.ports ?? []
  if (named.length === 0) throw badRequest('query parameter "ports" is required')
  const texts = named.flatMap(text => text.split(','))
  if (texts.length > PORTS_MAX)
    throw badRequest(`at most ${PORTS_MAX} ports can be forwarded over one connection`)
  return texts.map(text => {
    const port = /^\d{1,5}$/.test(text) ? Number(text) : 0
    if (port < 1 || port > PORT_MAX) throw badRequest(`unable to parse ${JSON.stringify(text)} as a port`)
    return port
  })
}

/**
 * Forwards over WebSocket channels until all connections or the socket close. Each port has a data channel and an error
 * channel.
 */
export const forwardChannels = async (
  { parts, write, close }: Channels,
  ports: readonly number[],
  connect: ConnectPort,
): Promise<void> => {
  const inboxes = ports.map(createInbox)
  const read = async (): Promise<void> => {
    for await (const { channel, bytes } of parts)
      if (channel % 2 === 0) await inboxes[channel / 2]?.push(bytes)
  }
  const forward = async (port: number, index: number): Promise<void> => {
    const [data, error] = [2 * index, 2 * index + 1]
    // Each channel starts with its port number, as a little-endian uint16.
    const head = Uint8Array.of(port & 0xff, port >> 8)
    await write(data, head)
    await write(error, head)
    const { bytes } = inboxes[index]!
    const failure = await connect(port, { bytes, write: part => write(data, part) })
    inboxes[index]!.drop()
    if (failure !== null) await write(error, Buffer.from(failure))
  }
  // A broken connection also ends the input of every port.
  void read()
    .catch(() => undefined)
    .finally(() => {
      for (const inbox of inboxes) inbox.end()
    })
  await Promise.all(ports.map(forward))
  close()
}

type Pair = { readonly data?: SpdyStream; readonly error?: SpdyStream }

/** Limits the data/error stream pairs that are still waiting for their second stream. */
const INCOMPLETE_MAX = 100

/**
 * Forwards over SPDY until the client disconnects. Each forwarded connection is a pair of a data and an error stream.
 */
const forwardPairs = (wire: Wire, connect: ConnectPort): Promise<void> => {
  const incomplete = new Map<string, Pair>()

  const forward = async ({ data, error }: Required<Pair>): Promise<void> => {
    const failure = await connect(Number(data.headers.port), data)
    if (failure === null) data.end()
    else {
      await error.write(Buffer.from(failure))
      data.reset()
    }
    error.end()
  }

  const { closed } = serveSpdy(wire, stream => {
    const { streamtype: type, port } = stream.headers
    if ((type !== 'data' && type !== 'error') || !(Number(port) >= 1 && Number(port) <= PORT_MAX))
      return false
    const key = keyOf(stream)
    const pair: Pair = { ...incomplete.get(key), [type]: stream }
    incomplete.delete(key)
    if (isComplete(pair)) void forward(pair)
    else if (incomplete.size >= INCOMPLETE_MAX) return false
    else incomplete.set(key, pair)
    return true
  })
  return closed
}

const isComplete = (pair: Pair): pair is Required<Pair> => pair.data !== undefined && pair.error !== undefined

/**
 * The key that pairs two streams. Old clients send no request ID, and open the data stream right after the error
 * stream.
 */
const keyOf = ({ id, headers: { requestid, streamtype } }: SpdyStream): string =>
  requestid ?? `by stream ${streamtype === 'data' ? id - 2 : id}`

/** SPDY tunneled through a WebSocket, for proxies that support only WebSocket upgrades. */
const TUNNEL = 'SPDY/3.1+portforward.k8s.io'
const BASE64 = 'v4.base64.channel.k8s.io'
const PROTOCOLS = [TUNNEL, 'v4.channel.k8s.io', BASE64, ''] as const

export const forwardStreams = (deps: KubernetesDeps): readonly Subresource[] => {
  const note = createForwardAudit(deps)
  const subresource = {
    name: 'portforward',
    bodyKind: { group: '', version: 'v1', kind: 'PodPortForwardOptions' },
    access: SESSION_ACCESS['port-forward'],
    handler: (request, params) => {
      const pod = podOfRequest(deps, request, params)
      return upgrade(request, connectPort({ ...deps, note }, request, pod, params.name ?? ''))
    },
  } satisfies Partial<Subresource>
  return [
    { ...subresource, method: 'GET', verb: 'get' },
    { ...subresource, method: 'POST', verb: 'create' },
  ]
}

const upgrade = async (request: ApiRequest, connect: ConnectPort): Promise<RouteResult> => {
  if (wantsWebSocket(request)) {
    const { protocol, accept } = await handshake(request, PROTOCOLS)
    if (protocol === TUNNEL) return accept(socket => forwardPairs(tunnelOf(socket), connect))
    const ports = parsePorts(request)
    const form = protocol === BASE64 ? 'base64' : 'binary'
    return accept(socket => forwardChannels(channelsOn(socket, form), ports, connect))
  }
  if (!wantsSpdy(request)) throw badRequest('Upgrade request required')
  const protocol = spdyProtocol(request, ['portforward.k8s.io'])
  return {
    status: 101,
    headers: spdyHeaders(protocol),
    connect: connection => forwardPairs(wireOf(connection), connect),
  }
}
