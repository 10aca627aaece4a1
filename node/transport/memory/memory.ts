/**
 * An in-memory network for tests and simulation. Admission, dialling, ordering, limits and events follow the same rules
 * as over libp2p, with an injected clock and injected faults. It is deterministic: the same clock, faults and random
 * numbers give the same events.
 */
import type { Clock } from '../../async/clock.ts'
import { Failure } from '../../diagnostics/errors.ts'
import { hostPortOf } from '../host-port.ts'
import { HANDSHAKE_MS_MAX, HOLD_MS } from '../host-probe.ts'
import type { HostResponse, PeerId } from '../transport.ts'
import type { DialResult, MemoryTransportOptions, Switchboard } from './switchboard.ts'
import { MemoryTransport } from './transport.ts'
import { connect, type MemoryFaults, MemoryWire } from './wire.ts'

const DIAL_MS_MAX = 4_000
const FREE_PORT_FIRST = 40_000

export type MemoryNetworkOptions = {
  readonly clock: Clock
  /** By default, every message arrives once and without delay. */
  readonly faults?: MemoryFaults
  /** Returns a number in [0, 1), for backoff jitter. */
  readonly random?: () => number
}

/** One simulated network, which maps listen addresses to nodes. */
export class MemoryNetwork implements Switchboard<MemoryTransport> {
  readonly wire: MemoryWire
  readonly random: () => number
  readonly #bound = new Map<string, MemoryTransport>()
  /**
   * The node that last bound each address. A dial to a dead node still travels to its host, subject to that link's
   * faults.
   */
  readonly #owners = new Map<string, PeerId>()
  #nextPort = FREE_PORT_FIRST

  constructor({ clock, faults, random }: MemoryNetworkOptions) {
    this.wire = new MemoryWire(clock, faults ?? { deliver: () => [0] })
    this.random = random ?? (() => 0.5)
  }

  transport(options: MemoryTransportOptions): MemoryTransport {
    return new MemoryTransport(this, options)
  }

  bind(listen: string, transport: MemoryTransport): string {
    const { host, port } = hostPortOf(listen)
    const address = port === 0 ? `${host}:${this.#nextPort++}` : listen
    if (this.#bound.has(address)) {
      throw new Failure('E_PORT_IN_USE', {
        message: `cannot listen on ${address} for peers`,
        why: `another process, perhaps another node, listens on port ${port}`,
        try: `tutti start --listen ${host}:${port + 1}`,
        facts: { listen: address, port },
      })
    }
    this.#bound.set(address, transport)
    this.#owners.set(address, transport.self)
    return address
  }

  unbind(address: string, transport: MemoryTransport): void {
    if (this.#bound.get(address) === transport) this.#bound.delete(address)
  }

  probe(from: PeerId, address: string): Promise<HostResponse> {
    const { wire } = this
    const to = this.#owners.get(address) ?? address
    return new Promise(resolve => {
      const cancel = wire.clock.after(HANDSHAKE_MS_MAX, () => resolve('silent'))
      wire.transmit(from, to, 'handshake', () => {
        const isAccepted = this.#bound.has(address) && wire.faults.refuses?.(from, to) !== true
        wire.transmit(to, from, 'handshake', () => {
          cancel()
          if (isAccepted) wire.clock.after(HOLD_MS, () => resolve('accepted'))
          else resolve('refused')
        })
      })
    })
  }

  dial(
    from: MemoryTransport,
    address: string,
    expected: PeerId | null,
    onResult: (onResult: DialResult) => void,
  ): void {
    const { wire } = this
    const to = this.#bound.get(address)?.self ?? this.#owners.get(address) ?? expected ?? address
    let isSettled = false
    const settle = (given: () => DialResult) => {
      if (isSettled) return
      isSettled = true
      cancel()
      onResult(given())
    }
    const cancel = wire.clock.after(DIAL_MS_MAX, () => settle(() => ({ type: 'failed' })))
    const reply = (given: () => DialResult) => wire.transmit(to, from.self, 'dial', () => settle(given))
    let hasArrived = false
    wire.transmit(from.self, to, 'dial', () => {
      if (hasArrived) return
      hasArrived = true
      const host = this.#bound.get(address)
      if (host === undefined || wire.faults.refuses?.(from.self, host.self) === true)
        return void reply(() => ({ type: 'refused' }))
      const isExpected = expected === null || host.self === expected
      const kind = isExpected ? host.accept(from, expected === null ? 'non-member' : 'member') : null
      if (kind === null) return void reply(() => ({ type: 'failed' }))
      reply(() => {
        const dialer = { wire, owner: from, peer: host.self, kind, isDialer: true }
        return {
          type: 'connected',
          end: connect(dialer, { wire, owner: host, peer: from.self, kind, isDialer: false }),
        }
      })
    })
  }
}

export const memoryNetwork = (options: MemoryNetworkOptions): MemoryNetwork => new MemoryNetwork(options)
