/**
 * Probes whether a peer's machine is up, independently of its daemon: the kernel completes the TCP handshake on a
 * listening socket even while the process is stopped or starved. The probe sends no data, so it works with peers of any
 * version.
 */
import { connect } from 'node:net'
import type { Clock } from '../async/clock.ts'
import { hostPortOf } from './host-port.ts'
import type { HostResponse } from './transport.ts'

/** Longer than a round trip between continents, and shorter than gossip's shortest suspicion of a silent member. */
export const HANDSHAKE_MS_MAX = 400
/**
 * How long the connection must stay open. A proxy in front of the daemon, such as Docker's for a published port,
 * completes the handshake itself, and closes the connection when it finds no process behind it.
 */
export const HOLD_MS = 200
const LOOKUP_MS_MAX = 2_000
/**
 * The kernel queues each connection until the daemon accepts it, and drops handshakes once the queue is full. This many
 * suffice for the probes and dials of the longest stall timeout in a full mesh. `net.core.somaxconn` may cap it.
 */
export const LISTEN_BACKLOG = 4_096

/** Combines the responses from all addresses of one peer. */
export const bestResponse = (responses: readonly HostResponse[]): HostResponse =>
  (['accepted', 'refused'] as const).find(response => responses.includes(response)) ?? 'silent'

export const probeAddress = (address: string, clock: Clock): Promise<HostResponse> =>
  new Promise(resolve => {
    const socket = connect(hostPortOf(address))
    let cancel = (): void => undefined
    const settle = (response: HostResponse): void => {
      cancel()
      socket.destroy()
      resolve(response)
    }
    // This process may be starved too. Its timers then run before it reads its sockets, so a deadline first lets the
    // event loop poll once more.
    const settleAfter = (delayMs: number, response: HostResponse): void => {
      let immediate: NodeJS.Immediate | undefined
      cancel()
      const cancelTimer = clock.after(delayMs, () => {
        immediate = setImmediate(() => settle(response))
      })
      cancel = () => {
        cancelTimer()
        clearImmediate(immediate)
      }
    }
    settleAfter(LOOKUP_MS_MAX, 'silent')
    socket.on('connectionAttempt', () => settleAfter(HANDSHAKE_MS_MAX, 'silent'))
    socket.once('connect', () => settleAfter(HOLD_MS, 'accepted'))
    // A daemon never speaks first, so data comes from another program.
    socket.once('data', () => settle('refused'))
    socket.once('end', () => settle('refused'))
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      settle(code === 'ECONNREFUSED' || code === 'ECONNRESET' ? 'refused' : 'silent'),
    )
  })
