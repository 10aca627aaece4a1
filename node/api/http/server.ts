/** The HTTP server of a node, on the unix socket and optionally on TCP: limits, authentication, start and stop. */

import { createServer, type IncomingMessage, type Server, type ServerOptions } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import type { Server as NetServer, Socket } from 'node:net'
import type { Server as TlsServer } from 'node:tls'
import { isLoopback } from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import { ThrottledWarnings } from '../../diagnostics/throttled-warnings.ts'
import type { Caller } from '../../peers/caller.ts'
import type { ApiDeps, ApiOptions } from '../deps.ts'
import type { Impersonate } from '../dialect.ts'
import { type AuthDeps, createAuthenticator } from '../logins/auth.ts'
import type { Logins } from '../logins/logins.ts'
import { startRenewal } from './certificates.ts'
import { type ClientConnection, plainConnection, upgradedConnection } from './client-connection.ts'
import { addressOf, limitConnections } from './connections.ts'
import type { Dispatch } from './dispatch.ts'
import type { ErrorReplies } from './errors.ts'
import { createExchanges, type Exchanges, type ListenerPolicy } from './exchange.ts'
import { checkNoOrigin, checkOrigin, type OwnNames, ownNames } from './origin.ts'
import { ownHosts } from './own-hosts.ts'
import { createProcessListener } from './process-listener.ts'
import type { PublicHandler } from './public.ts'
import { listenOnSocket, listenOnTcp, parseTcpAddress, shareSocket, type TcpAddress } from './socket.ts'
import { acceptTlsToo } from './tls-detection.ts'
import { webSocketBearer } from './websocket/bearer.ts'

const HEADERS_MAX = 100
/** How long open requests may take to finish when the node stops. */
const DRAIN_MS = 1_000
/** For a token that this node does not know yet. */
const CATCH_UP_MS = 500

/**
 * Other requests are answered without an upgrade. Java's client offers `h2c` with every request. A body in chunks needs
 * Node's parser, which an upgrade stops. Node before 24.9 ignores this function.
 */
const isUpgradeWanted = ({ headers }: IncomingMessage): boolean =>
  !/^(h2c|tls)/i.test(headers.upgrade ?? '') && headers['transfer-encoding'] === undefined

export const SERVER_LIMITS: ServerOptions = {
  maxHeaderSize: 16 * 1024,
  headersTimeout: 10_000,
  // Uploads have no fixed duration. body.ts aborts those that stall.
  requestTimeout: 0,
  keepAliveTimeout: 5_000,
  connectionsCheckingInterval: 5_000,
  // Detects that the reader of an idle stream has gone.
  keepAlive: true,
  keepAliveInitialDelay: 15_000,
  shouldUpgradeCallback: isUpgradeWanted,
}

const TLS = {
  minVersion: 'TLSv1.2',
  // A silent client would hold one of the few connections.
  handshakeTimeout: 10_000,
} as const

/** A client may end its input and still read the output of a takeover. HTTP servers without TLS have it anyway. */
const HALF_OPEN = { allowHalfOpen: true } as const

/** Of Kubernetes' API in pods. */
const POD_NAMES = [
  'kubernetes.default.svc',
  'kubernetes.default.svc.cluster.local',
  'kubernetes.default',
  'kubernetes',
] as const

const LOCAL: Caller = {
  role: 'admin',
  name: 'local',
  via: null,
  from: null,
  namespace: null,
  grants: [],
}

export type ApiServer = {
  /**
   * Opens the socket and the TCP address. It takes TLS, and on loopback also plain HTTP. Throws E_CONFLICT (another node runs in this data
   * directory), E_PORT_IN_USE, E_INVALID. Then nothing stays open.
   */
  start(): Promise<void>
  /** Opens it at this address of the node too, with TLS and under the names that Kubernetes' API has in pods. Resolves with the port. */
  listenForPods(address: string): Promise<number>
  /**
   * Opens it on loopback for commands of this machine that know neither TLS nor tokens, see `process-listener.ts`. Resolves with `HOST:PORT`,
   * which stays the same after a restart.
   */
  listenForProcesses(): Promise<string>
  /** Ends streams, gives other requests a moment to finish, and closes everything. Idempotent. */
  stop(): Promise<void>
  /** `http://host:port` or `https://host:port` of the TCP address while it is open, else null. */
  url(): string | null
}

export type ServerDeps = Pick<ApiDeps, 'node' | 'consensus' | 'clock' | 'log' | 'note' | 'randomId'> & {
  readonly dispatch: Dispatch
  readonly impersonate: Impersonate
  readonly errorReply: ErrorReplies
  readonly logins: Pick<Logins, 'callerOf'>
  /** For requests without credentials. */
  readonly servePublic: PublicHandler
  readonly authenticateOthers: AuthDeps['authenticateOthers']
}

export const createApiServer = (options: ApiOptions, deps: ServerDeps): ApiServer => {
  const { clock, errorReply } = deps
  const exchanges = createExchanges(deps)
  const limits = { clock, errorReply, incidents: new ThrottledWarnings(deps.log) }
  const authenticate = createAuthenticator({
    state: deps.consensus.state,
    clock,
    logins: deps.logins,
    authenticateOthers: deps.authenticateOthers,
    note: deps.note,
    catchUp: () => deps.consensus.barrier({ timeoutMs: CATCH_UP_MS }).catch(() => undefined),
  })
  let servers: Server[] = []
  /** Those without a request included, which HTTP servers do not know. */
  const sockets = new Set<Socket>()
  let url: string | null = null
  let isStopped = false
  const certificates: { stop(): void }[] = []

  const localPolicy: ListenerPolicy = {
    check: ({ headers: { host, origin } }) => checkNoOrigin({ host, origin }),
    servePublic: () => null,
    authenticate: () => LOCAL,
  }

  const remotePolicy = (own: (scheme: Scheme) => OwnNames, servePublic: PublicHandler): ListenerPolicy => ({
    check: ({ headers: { host, origin }, socket }) =>
      checkOrigin({ host, origin }, own('encrypted' in socket ? 'https' : 'http')),
    servePublic: (message, body) =>
      credentialsOf(message) === undefined ? servePublic(message, body) : null,
    authenticate: message =>
      authenticate({
        authorization: credentialsOf(message),
        address: addressOf(message.socket),
        path: (message.url ?? '').replace(/\?.*$/s, ''),
      }),
  })

  const keepTrack = (server: NetServer): void => {
    server.on('connection', socket => {
      sockets.add(socket)
      socket.once('close', () => sockets.delete(socket))
    })
  }

  const openLocal = async (): Promise<void> => {
    const server = equip(createServer(SERVER_LIMITS), { exchanges, clock }, localPolicy)
    limitConnections(server, limits)
    keepTrack(server)
    await listenOnSocket(server, options.socketPath)
    servers.push(server)
    // Only containers that mount it need this, and some file systems know no second name for a file.
    await shareSocket(options.socketPath).catch(thrown =>
      deps.log.warn('containers cannot mount the API’s socket', { error: messageOf(thrown) }),
    )
  }

  const openTcp = async (
    wanted: TcpAddress,
    { hosts, scheme, servePublic, authenticate }: TcpPolicy,
  ): Promise<TcpAddress> => {
    let own = ownNamesOn(hosts, wanted.port)
    const tlsOptions = { ...TLS, ...HALF_OPEN }
    const bare =
      scheme === 'http' ? createServer(SERVER_LIMITS) : createTlsServer({ ...SERVER_LIMITS, ...tlsOptions })
    const server = equip(
      bare as Server,
      { exchanges, clock },
      { ...remotePolicy(of => own[of], servePublic), ...(authenticate && { authenticate }) },
    )
    const tls = scheme === 'http' ? acceptTlsToo(server, tlsOptions, clock) : (bare as TlsServer)
    limitConnections(server, limits)
    keepTrack(server)
    const address = await listenOnTcp(server, wanted)
    if (isStopped) {
      await closeServer(server)
      throw new Failure('E_BUSY', 'this node is stopping')
    }
    certificates.push(certify(tls, hosts, deps))
    own = ownNamesOn(hosts, address.port)
    servers.push(server)
    return address
  }

  const openRemote = async (listen: string): Promise<void> => {
    const wanted = parseTcpAddress(listen)
    const scheme = isLoopback(wanted.host) ? 'http' : 'https'
    const hosts = ownHosts(wanted.host, [deps.node.name, ...options.hostNames])
    const { host, port } = await openTcp(wanted, { hosts, scheme, servePublic: deps.servePublic })
    url = `${scheme}://${host.includes(':') ? `[${host}]` : host}:${port}`
  }

  const processes = createProcessListener({
    directory: deps.node.dataDirectory,
    authenticateOthers: deps.authenticateOthers,
    log: deps.log,
    open: (wanted, policy) =>
      openTcp(wanted, { ...policy, hosts: ['localhost', wanted.host], scheme: 'http' }),
  })

  const stop = async (): Promise<void> => {
    isStopped = true
    const closing = servers
    servers = []
    url = null
    for (const certificate of certificates.splice(0)) certificate.stop()
    exchanges.abortStreams()
    const closed = Promise.all(closing.map(closeServer))
    const cancel = clock.after(DRAIN_MS, () => {
      for (const socket of sockets) socket.destroy()
      exchanges.destroyAll()
    })
    await closed
    cancel()
  }

  return {
    async start() {
      await openLocal()
      try {
        if (options.listen !== null) await openRemote(options.listen)
        await processes.resume()
      } catch (thrown) {
        await stop()
        throw thrown
      }
    },
    async listenForPods(host) {
      const { port } = await openTcp(
        { host, port: 0 },
        { hosts: [...POD_NAMES, host], scheme: 'https', servePublic: () => null },
      )
      return port
    },
    listenForProcesses: processes.address,
    stop,
    url: () => url,
  }
}

type Scheme = 'http' | 'https'

type TcpPolicy = {
  readonly hosts: readonly string[]
  readonly scheme: Scheme
  /** For requests without credentials. */
  readonly servePublic: PublicHandler
  /** Absent: by the token of the request. */
  readonly authenticate?: ListenerPolicy['authenticate']
}

/** Pages of the node have the scheme of the connection that they ask on. */
const ownNamesOn = (hosts: readonly string[], port: number): Readonly<Record<Scheme, OwnNames>> => ({
  http: ownNames(hosts, { scheme: 'http', port }),
  https: ownNames(hosts, { scheme: 'https', port }),
})

/** Before the cluster's key is in the state there is no certificate, and handshakes fail. */
const certify = (
  server: TlsServer,
  hosts: readonly string[],
  { consensus, clock, log, node }: ServerDeps,
): { stop(): void } =>
  startRenewal(
    {
      cluster: () => consensus.state().cluster,
      subscribe: listener => consensus.subscribe(() => listener()),
      name: node.name,
      hosts,
      clock,
      log,
    },
    ({ key, cert }) => server.setSecureContext({ ...TLS, key, cert }),
  )

const equip = (
  server: Server,
  { exchanges, clock }: { readonly exchanges: Exchanges; readonly clock: Clock },
  policy: ListenerPolicy,
): Server => {
  const serve = (client: ClientConnection): void => void exchanges.serve(client, policy)
  server.maxHeadersCount = HEADERS_MAX
  server.on('request', (message, response) =>
    serve(plainConnection(message, response, { expectsContinue: false })),
  )
  server.on('checkContinue', (message, response) =>
    serve(plainConnection(message, response, { expectsContinue: true })),
  )
  server.on('upgrade', (message, socket, head) =>
    serve(upgradedConnection(message, socket as Socket, head, clock)),
  )
  return server
}

const credentialsOf = ({ headers }: IncomingMessage): string | undefined =>
  headers.authorization ?? webSocketBearer(headers)

const closeServer = (server: Server): Promise<void> =>
  new Promise(resolve => {
    server.close(() => resolve())
    server.closeIdleConnections()
  })
