/** The network in memory, as a node sees it. */
import type { Log } from '../../diagnostics/log.ts'
import type { PeerId } from '../transport.ts'
import type { MemoryConnection, MemoryWire } from './wire.ts'

export type DialAnswer =
  | { readonly type: 'connected'; readonly end: MemoryConnection }
  | { readonly type: 'refused' }
  | { readonly type: 'failed' }

/** The network as a node sees it. */
export type Switchboard<Node> = {
  readonly air: MemoryWire
  readonly random: () => number
  /** The address that was bound; E_PORT_IN_USE. */
  bind(listen: string, transport: Node): string
  unbind(address: string, transport: Node): void
  /** One attempt; `answer` is called once. `expected`: the node that must listen there; null: any. */
  dial(from: Node, address: string, expected: PeerId | null, answer: (answer: DialAnswer) => void): void
}

export type MemoryTransportOptions = {
  readonly self: PeerId
  /** `HOST:PORT`; port 0 for any free one. */
  readonly listen: string
  readonly log: Log
}
