/**
 * A BuildKit session, which serves a build's files, secrets and registry credentials. BuildKit requests them over gRPC,
 * on a connection that the client opens (moby/buildkit, session/session.go).
 */
import { randomUUID } from 'node:crypto'
import {
  type IncomingHttpHeaders,
  performServerHandshake,
  type ServerHttp2Session,
  type ServerHttp2Stream,
} from 'node:http2'
import type { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { messageOf as reasonOf } from '../../../diagnostics/errors.ts'
import { bytesAt, messageOf, partsOf } from '../../../encoding/protobuf.ts'
import type { EngineAddress } from '../../engine/address.ts'
import { unavailable } from '../../engine/client.ts'
import { openRequest } from '../../engine/http.ts'
import type { BuildFiles, BuildSession } from '../../engine-proxy.ts'
import { findAuth } from '../../images/credentials.ts'
import { DIFF_COPY, PREFIX_BYTES, sendFiles, withPrefix } from './file-sync.ts'

const HEALTH = '/grpc.health.v1.Health/Check'
const SECRET = '/moby.buildkit.secrets.v1.Secrets/GetSecret'
const CREDENTIALS = '/moby.filesync.v1.Auth/Credentials'

/** gRPC status codes. */
const STATUS = { ok: '0', notFound: '5', notImplemented: '12', internal: '13' } as const

/** The host name under which BuildKit requests Docker Hub's credentials. */
const HUB = 'registry-1.docker.io'
const HEAD = { ':status': 200, 'content-type': 'application/grpc' } as const

type Reply = { readonly status: string; readonly message?: Uint8Array; readonly why?: string }

/** Returns null if the engine has no BuildKit. */
export const openBuildSession = async (
  address: EngineAddress,
  secrets: ReadonlyMap<string, Buffer>,
  signal: AbortSignal,
): Promise<BuildSession | null> => {
  const id = randomUUID()
  const socket = await openUpgraded(address, id, signal)
  if (socket === null) return null
  socket.on('error', () => undefined)
  const session = performServerHandshake(socket)
  // A session error needs no report here, because the build then fails with its own error.
  session.on('error', () => session.destroy())
  let files: BuildFiles | null = null
  session.on('stream', (stream, headers) => {
    stream.on('error', () => undefined)
    const path = String(headers[':path'])
    const served =
      path === DIFF_COPY && files !== null
        ? serveFiles(stream, headers, files)
        : serveCall(stream, path, secrets)
    served.catch(() => stream.destroy())
  })
  const close = (): void => {
    signal.removeEventListener('abort', close)
    end(session, socket)
  }
  signal.addEventListener('abort', close)
  return {
    id,
    close,
    serve(given) {
      files = given
    },
  }
}

const end = (session: ServerHttp2Session, socket: Duplex): void => {
  session.destroy()
  socket.destroy()
}

const openUpgraded = (address: EngineAddress, id: string, signal: AbortSignal): Promise<Duplex | null> =>
  new Promise((done, failed) => {
    const outgoing = openRequest(address, {
      method: 'POST',
      path: '/session',
      signal,
      headers: {
        host: 'engine',
        connection: 'Upgrade',
        upgrade: 'h2c',
        'x-docker-expose-session-uuid': id,
        'x-docker-expose-session-name': 'tutti',
        'x-docker-expose-session-grpc-method': [HEALTH, SECRET, CREDENTIALS, DIFF_COPY],
        // With a shared key, BuildKit would reuse the files of an earlier build if their sizes and times match.
        'x-docker-expose-session-sharedkey': id,
      },
    })
    outgoing.once('upgrade', (_response, socket, first: Buffer) => {
      if (first.length > 0) socket.unshift(first)
      done(socket)
    })
    outgoing.once('response', refusal => {
      refusal.resume()
      done(null)
    })
    outgoing.on('error', thrown => failed(unavailable(address.text, reasonOf(thrown), thrown)))
    outgoing.end()
  })

const serveFiles = async (
  stream: ServerHttp2Stream,
  headers: IncomingHttpHeaders,
  files: BuildFiles,
): Promise<void> => {
  stream.respond(HEAD, { waitForTrailers: true })
  stream.once('wantTrailers', () => stream.sendTrailers({ 'grpc-status': STATUS.ok }))
  await sendFiles(stream, headers, files)
  stream.resume().end()
}

const serveCall = async (
  stream: ServerHttp2Stream,
  path: string,
  secrets: ReadonlyMap<string, Buffer>,
): Promise<void> => {
  const {
    status,
    message,
    why = '',
  } = await replyTo(stream, path, secrets).catch(
    (thrown): Reply => ({ status: STATUS.internal, why: reasonOf(thrown) }),
  )
  if (stream.destroyed) return
  const end = { 'grpc-status': status, 'grpc-message': encodeURIComponent(why) }
  if (message === undefined) return stream.respond({ ...HEAD, ...end }, { endStream: true })
  stream.respond(HEAD, { waitForTrailers: true })
  stream.once('wantTrailers', () => stream.sendTrailers(end))
  stream.end(withPrefix(message))
}

const replyTo = async (
  stream: ServerHttp2Stream,
  path: string,
  secrets: ReadonlyMap<string, Buffer>,
): Promise<Reply> => {
  const fields = partsOf((await buffer(stream)).subarray(PREFIX_BYTES))
  // The value 1 is SERVING.
  if (path === HEALTH) return { status: STATUS.ok, message: messageOf([{ field: 1, value: 1 }]) }
  const name = bytesAt(fields, 1).toString()
  if (path === SECRET) {
    const value = secrets.get(name)
    if (value === undefined) return { status: STATUS.notFound, why: `the build has no secret ${name}` }
    return { status: STATUS.ok, message: messageOf([{ field: 1, value }]) }
  }
  if (path !== CREDENTIALS) return { status: STATUS.notImplemented }
  // Only the registry matters for credentials, so the repository path is a placeholder.
  const { auth } = await findAuth(`${name === HUB ? 'docker.io' : name}/any/image`)
  const { username = '', password = '', identitytoken } = auth ?? {}
  const pair = identitytoken === undefined ? [username, password] : ['', identitytoken]
  const message = messageOf(pair.map((text, at) => ({ field: at + 1, value: Buffer.from(text) })))
  return { status: STATUS.ok, message }
}
