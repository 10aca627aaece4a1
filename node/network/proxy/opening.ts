/** Maintains one listening socket, and retries the bind while another process uses the port. */
import { type AddressInfo, createServer, type Socket } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import { KEEP_ALIVE } from './connection.ts'
import { machineLockReleased, takeMachineLock } from './machine-lock.ts'

export type ListenAddress = {
  readonly protocol: 'tcp' | 'udp'
  readonly host: string
  readonly port: number
  /**
   * The name of a machine-wide lock, if several nodes on this machine compete for the address. Only the lock's holder
   * binds it.
   */
  readonly sharedAs: string | null
  /** Marks an IPv6-only listener, which is skipped on a machine without IPv6. */
  readonly isIpv6Only?: boolean
  /** Whether to set SO_REUSEPORT. */
  readonly reusesPort?: boolean
}

export type Listening = { readonly port: number; close(): void }

/** Rejects with the system's error if the bind fails. */
export type Bind = (place: ListenAddress) => Promise<Listening>

export type Opening = {
  readonly place: ListenAddress
  readonly isOpen: () => boolean
  /** The current bind error. Null if the socket is listening, or if another node of the cluster holds the address. */
  readonly refusal: () => NodeJS.ErrnoException | null
  /**
   * Resolves with the error of the first bind attempt. Null if the attempt succeeded, or if the listener was closed
   * before it.
   */
  readonly tried: Promise<NodeJS.ErrnoException | null>
  /** Stops listening. Accepted connections stay open. */
  close(): void
}

const RETRY_MS = 1_000

export type OpeningParts = {
  readonly bind: Bind
  readonly clock: Clock
  /** The delay before the first attempt. */
  readonly delayMs: number
  onChange(refusal: NodeJS.ErrnoException | null): void
}

export const openListener = (
  place: ListenAddress,
  { bind, clock, delayMs, onChange }: OpeningParts,
): Opening => {
  const end = new AbortController()
  const { promise: tried, resolve: resolveTried } = Promise.withResolvers<NodeJS.ErrnoException | null>()
  let close: (() => void) | null = null
  let refusal: NodeJS.ErrnoException | null = null

  const report = (error: NodeJS.ErrnoException | null): void => {
    resolveTried(error)
    if (end.signal.aborted) return
    refusal = error
    onChange(error)
  }

  /** Binds the socket and returns a function that closes it, or returns null if another node holds the lock. */
  const open = async (): Promise<(() => void) | null> => {
    const lock = place.sharedAs === null ? undefined : await takeMachineLock(place.sharedAs)
    if (lock === null) return null
    try {
      const socket = await bind(place)
      return () => {
        socket.close()
        lock?.release()
      }
    } catch (thrown) {
      lock?.release()
      throw thrown
    }
  }

  const run = async (): Promise<void> => {
    if (delayMs > 0) await pause(clock, delayMs, end.signal)
    while (!end.signal.aborted)
      try {
        close = await open()
        report(null)
        if (close !== null) return end.signal.aborted ? close() : undefined
        await machineLockReleased(place.sharedAs ?? '', end.signal)
      } catch (thrown) {
        const error = thrown as NodeJS.ErrnoException
        if (error.code !== refusal?.code) report(error)
        await pause(clock, RETRY_MS, end.signal)
      }
  }
  void run()

  return {
    place,
    isOpen: () => close !== null,
    refusal: () => refusal,
    tried,
    close() {
      end.abort()
      resolveTried(null)
      close?.()
      close = null
    },
  }
}

/** The kernel caps this at `somaxconn`, which is lower on most machines. */
const BACKLOG = 4_096
const NO_IPV6: ReadonlySet<string | undefined> = new Set(['EAFNOSUPPORT', 'EPROTONOSUPPORT', 'EADDRNOTAVAIL'])

/** `onConnection` receives paused sockets. The returned `close` leaves accepted connections open. */
export const listenTcp = (
  { host, port, isIpv6Only = false, reusesPort = false }: Omit<ListenAddress, 'protocol' | 'sharedAs'>,
  onConnection: (socket: Socket) => void,
): Promise<Listening> =>
  new Promise((resolve, reject) => {
    const options = {
      allowHalfOpen: true,
      pauseOnConnect: true,
      noDelay: true,
      ...KEEP_ALIVE,
    }
    const server = createServer(options, onConnection)
    server.on('error', (error: NodeJS.ErrnoException) =>
      isIpv6Only && NO_IPV6.has(error.code) ? resolve({ port, close: () => undefined }) : reject(error),
    )
    const sharing = { exclusive: true, ipv6Only: isIpv6Only, reusePort: reusesPort }
    server.listen({ host, port, backlog: BACKLOG, ...sharing }, () =>
      resolve({ port: (server.address() as AddressInfo).port, close: () => void server.close() }),
    )
  })
