/** Keeps one address and port of the machine open, and tries again while another program has it. */
import { type AddressInfo, createServer, type Socket } from 'node:net'
import type { Clock } from '../../async/clock.ts'
import { pause } from '../../async/stream.ts'
import { KEEP_ALIVE } from './connection.ts'
import { machineLockReleased, takeMachineLock } from './machine-lock.ts'

export type ListenAddress = {
  readonly protocol: 'tcp' | 'udp'
  readonly host: string
  readonly port: number
  /** Several nodes of the cluster on one machine want it, and one of them gets it: the name for their agreement. */
  readonly sharedAs: string | null
  /** The listener is optional: a machine without IPv6 has none. */
  readonly isIpv6Only?: boolean
  /** SO_REUSEPORT. */
  readonly reusesPort?: boolean
}

export type Listening = { readonly port: number; close(): void }

/** Rejects with the error of the system. */
export type Bind = (place: ListenAddress) => Promise<Listening>

export type Opening = {
  readonly place: ListenAddress
  readonly isOpen: () => boolean
  /** Why it is not open. Null: it is, or another node of the cluster has it. */
  readonly refusal: () => NodeJS.ErrnoException | null
  /** Of the first try; null when it was closed before. */
  readonly tried: Promise<NodeJS.ErrnoException | null>
  /** Connections that it has accepted go on. */
  close(): void
}

const RETRY_MS = 1_000

export type OpeningParts = {
  readonly bind: Bind
  readonly clock: Clock
  /** For the first try. */
  readonly delayMs: number
  onChange(refusal: NodeJS.ErrnoException | null): void
}

export const openListener = (
  place: ListenAddress,
  { bind, clock, delayMs, onChange }: OpeningParts,
): Opening => {
  const end = new AbortController()
  const { promise: tried, resolve: tell } = Promise.withResolvers<NodeJS.ErrnoException | null>()
  let close: (() => void) | null = null
  let refusal: NodeJS.ErrnoException | null = null

  const say = (news: NodeJS.ErrnoException | null): void => {
    tell(news)
    if (end.signal.aborted) return
    refusal = news
    onChange(news)
  }

  /** Null: another node has it. */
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
        say(null)
        if (close !== null) return end.signal.aborted ? close() : undefined
        await machineLockReleased(place.sharedAs ?? '', end.signal)
      } catch (thrown) {
        const news = thrown as NodeJS.ErrnoException
        if (news.code !== refusal?.code) say(news)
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
      tell(null)
      close?.()
      close = null
    },
  }
}

/** The system has a limit of its own, which is lower on most machines. */
const BACKLOG = 4_096
const NO_IPV6: ReadonlySet<string | undefined> = new Set(['EAFNOSUPPORT', 'EPROTONOSUPPORT', 'EADDRNOTAVAIL'])

/** `onConnection` gets the socket paused. The returned `close` leaves accepted connections alone. */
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
