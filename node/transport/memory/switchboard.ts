/** The interface between an in-memory transport and its network. It is separate from both to avoid an import cycle. */
import type { Log } from '../../diagnostics/log.ts'
import type { HostResponse, PeerId } from '../transport.ts'
import type { MemoryConnection, MemoryWire } from './wire.ts'

export type DialResult =
  | { readonly type: 'connected'; readonly end: MemoryConnection }
  | { readonly type: 'refused' }
  | { readonly type: 'failed' }

/** The in-memory network as one node sees it: the node can bind an address and dial others. */
export type Switchboard<Node> = {
  readonly wire: MemoryWire
  readonly random: () => number
  /** Returns the address that was bound. Throws E_PORT_IN_USE. */
  bind(listen: string, transport: Node): string
  unbind(address: string, transport: Node): void
  /** Simulates `probeAddress` of `host-probe.ts`. */
  probe(from: PeerId, address: string): Promise<HostResponse>
  /**
   * Makes one attempt, and calls `onResult` once. `expected` is the peer that must listen at the address, or null for
   * any.
   */
  dial(from: Node, address: string, expected: PeerId | null, onResult: (result: DialResult) => void): void
}

export type MemoryTransportOptions = {
  readonly self: PeerId
  /** The `HOST:PORT` to listen on. Port 0 selects any free port. */
  readonly listen: string
  readonly log: Log
}
