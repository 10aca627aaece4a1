/**
 * A loopback listener for programs that expect a server without TLS or authentication, such as Mesos executors. It is
 * not open to every local user: a request needs a token, either in its headers or in the environment of the sending
 * process.
 */
import { readFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { Failure, hasCode, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { writeDurably } from '../../files/atomic-write.ts'
import type { Caller } from '../../peers/caller.ts'
import type { Authenticate } from '../logins/auth.ts'
import { readPeerVariable } from '../logins/process-variable.ts'
import type { ListenerPolicy } from './exchange.ts'
import type { PublicHandler } from './public.ts'
import type { TcpAddress } from './socket.ts'

const HOST = '127.0.0.1'
/** Stores the port across daemon restarts, because running executors have it in their environment. */
const PORT_FILE = 'process-port'
/** The name of the environment variable, as the Mesos agent defines it. */
export const TOKEN_VARIABLE = 'MESOS_EXECUTOR_AUTHENTICATION_TOKEN'

type ListenerDeps = {
  /** The node's data directory. */
  readonly directory: string
  readonly authenticateOthers: Authenticate
  readonly log: Log
  open(
    address: TcpAddress,
    policy: { readonly servePublic: PublicHandler } & Pick<ListenerPolicy, 'authenticate'>,
  ): Promise<TcpAddress>
}

export type ProcessListener = {
  /** Reopens the port that the previous run used, if any. Never throws. */
  resume(): Promise<void>
  /** Returns `HOST:PORT`, and opens the listener on first use. Throws E_PORT_IN_USE or a disk error. */
  address(): Promise<string>
}

export const createProcessListener = ({
  directory,
  authenticateOthers,
  log,
  open,
}: ListenerDeps): ProcessListener => {
  let opening: Promise<string> | null = null
  /** Caches the token per connection, because finding it scans all processes. */
  const tokens = new WeakMap<Socket, Promise<string | null>>()

  const tokenOf = ({ headers, socket }: IncomingMessage): Promise<string | null> | string => {
    const [, given] = /^Bearer +(\S+)$/i.exec(headers.authorization ?? '') ?? []
    if (given !== undefined) return given
    const token = tokens.get(socket) ?? readPeerVariable(socket, TOKEN_VARIABLE)
    tokens.set(socket, token)
    return token
  }

  const authenticate = async (message: IncomingMessage): Promise<Caller> => {
    const token = await tokenOf(message)
    const path = (message.url ?? '').replace(/\?.*$/s, '')
    const caller = token === null ? null : authenticateOthers({ token, path, address: HOST })
    if (caller !== null) return caller
    throw new Failure('E_AUTH', {
      message: 'this address is only for the executors that run on this node',
      why: `neither the request nor the environment of its process has a valid ${TOKEN_VARIABLE}`,
      try: 'send it as a bearer token',
    })
  }

  const openAt = async (requested: number): Promise<string> => {
    const { port } = await open({ host: HOST, port: requested }, { servePublic: () => null, authenticate })
    if (port !== requested) await writeDurably(directory, PORT_FILE, `${port}\n`)
    return `${HOST}:${port}`
  }

  const address = (port = 0): Promise<string> => {
    opening ??= openAt(port).catch(thrown => {
      opening = null
      throw thrown
    })
    return opening
  }

  return {
    address: () => address(),
    async resume() {
      const text = await readFile(join(directory, PORT_FILE), 'utf8').catch(() => '')
      const port = Number(text)
      if (!(port > 0 && port <= 65_535)) return
      await address(port).catch(thrown => {
        const advice = hasCode(thrown, 'E_PORT_IN_USE') ? 'running executors must be restarted' : ''
        log.warn('the address for executors is not open', { error: messageOf(thrown), port, advice })
      })
    },
  }
}
