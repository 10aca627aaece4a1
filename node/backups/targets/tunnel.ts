/**
 * Carries restic's REST protocol over the cluster's transport. restic connects to a loopback port with a one-time
 * password, and each of its connections becomes a stream to the node that has the repository.
 */
import { createHash, randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer as createHttpServer } from 'node:http'
import { type AddressInfo, createServer, type Socket } from 'node:net'
import { join } from 'node:path'
import { Duplex } from 'node:stream'
import { Failure, failureOf, invalid } from '../../diagnostics/errors.ts'
import type { Acceptor, Pipe, Transport } from '../../transport/transport.ts'
import { BACKUP_SERVICE } from '../records.ts'
import { serveRepository } from './rest-server.ts'
import type { Connection } from './session.ts'

/** A `probe` returns a digest that identifies the repository, or nothing if there is none. */
type Opening = { readonly action: 'serve' | 'probe'; readonly target: string; readonly path: string }

export type Remote = Omit<Opening, 'action'> & {
  readonly transport: Pick<Transport, 'open'>
  readonly node: { readonly id: string; readonly name: string }
}

const OPEN_TIMEOUT_MS = 20_000
/** restic uses five connections, and one more for its lock. */
const CONNECTIONS_MAX = 16
const HEAD_BYTES_MAX = 8_192

const openPipe = ({ transport, node, target, path }: Remote, action: Opening['action']): Promise<Pipe> =>
  transport.open(node.id, { service: BACKUP_SERVICE, action, target, path }, { timeoutMs: OPEN_TIMEOUT_MS })

const duplexOf = (pipe: Pipe): Duplex => {
  let drained: (() => void) | null = null
  const stream = new Duplex({
    read: () => pipe.resume(),
    write(chunk: Buffer, _encoding, done) {
      if (pipe.send(chunk)) done()
      else drained = done
    },
    final(done) {
      pipe.end()
      done()
    },
    destroy(error, done) {
      if (!stream.writableFinished) pipe.abort()
      done(error)
    },
  })
  const onDrain = (): void => {
    const done = drained
    drained = null
    done?.()
  }
  pipe.attach({
    onFrame: payload => void (stream.push(payload) || pipe.pause()),
    onDrain,
    onClose() {
      stream.push(null)
      onDrain()
    },
  })
  return stream
}

export const openTunnel = async (remote: Remote): Promise<Connection> => {
  const password = randomBytes(24).toString('hex')
  const sockets = new Set<Socket>()
  const broken = new AbortController()
  const forward = async (socket: Socket): Promise<void> => {
    const head = await readHead(socket)
    if (!isAuthorized(head, password)) return void socket.destroy()
    const stream = duplexOf(await openPipe(remote, 'serve'))
    if (socket.destroyed) return void stream.destroy()
    socket.on('close', () => stream.destroy())
    stream.on('error', () => socket.destroy()).write(head)
    socket.pipe(stream).pipe(socket)
  }
  const server = createServer({ noDelay: true }, socket => {
    sockets.add(socket)
    socket.on('error', () => socket.destroy()).on('close', () => sockets.delete(socket))
    forward(socket).catch((thrown: unknown) => {
      const { code, message } = failureOf(thrown)
      const what = `node ${remote.node.name}, which has the backups, cannot serve them`
      // restic retries by itself while the node has too many streams.
      if (code !== 'E_BUSY')
        broken.abort(new Failure('E_BACKUP_FAILED', { message: what, why: message, try: 'tutti nodes' }))
      socket.destroy()
    })
  })
  server.maxConnections = CONNECTIONS_MAX
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  return {
    env: { RESTIC_REPOSITORY: `rest:http://tutti:${password}@127.0.0.1:${port}/` },
    options: [],
    secrets: [password],
    broken: broken.signal,
    close() {
      server.close()
      for (const socket of sockets) socket.destroy()
    },
  }
}

/** Reads at least the header of the first request, and pauses the socket. */
const readHead = (socket: Socket): Promise<Buffer> =>
  new Promise(resolve => {
    let head = Buffer.alloc(0)
    const onData = (chunk: Buffer): void => {
      head = Buffer.concat([head, chunk])
      if (head.byteLength < HEAD_BYTES_MAX && !head.includes('\r\n\r\n')) return
      socket.pause().off('data', onData).setTimeout(0)
      resolve(head)
    }
    socket.on('data', onData).on('close', () => resolve(head))
    socket.setTimeout(OPEN_TIMEOUT_MS, () => socket.destroy())
  })

const sha256 = (data: string | Uint8Array): Buffer => createHash('sha256').update(data).digest()

const isAuthorized = (head: Buffer, password: string): boolean => {
  const given = /\r\nauthorization: Basic (\S+)\r\n/i.exec(head.toString('latin1', 0, HEAD_BYTES_MAX))?.[1]
  return timingSafeEqual(sha256(given ?? ''), sha256(btoa(`tutti:${password}`)))
}

/** Identifies the repository in a directory. Empty if there is none. */
export const probeDirectory = (directory: string): Promise<string> =>
  readFile(join(directory, 'config')).then(
    config => sha256(config).toString('hex'),
    () => '',
  )

export const probeRemote = async (remote: Remote): Promise<string> => {
  const stream = duplexOf(await openPipe(remote, 'probe'))
  const chunks = await stream.toArray({ signal: AbortSignal.timeout(OPEN_TIMEOUT_MS) })
  return Buffer.concat(chunks).toString()
}

/**
 * Serves this node's repositories to members, which all have the password anyway. `directoryOf` validates the target
 * and the path.
 */
export const acceptTunnels =
  (directoryOf: (target: string, path: string) => Promise<string>): Acceptor =>
  async ({ request }) => {
    const { action, target, path } = Object(request) as Record<keyof Opening, unknown>
    if (typeof target !== 'string' || typeof path !== 'string' || (action !== 'serve' && action !== 'probe'))
      throw invalid('the request for a backup repository is malformed')
    const directory = await directoryOf(target, path)
    if (action === 'probe') {
      const digest = await probeDirectory(directory)
      return pipe => void duplexOf(pipe).resume().end(digest)
    }
    const server = createHttpServer(
      (incoming, response) => void serveRepository(directory, incoming, response),
    )
    return pipe => void server.emit('connection', duplexOf(pipe))
  }
