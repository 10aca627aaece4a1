/**
 * A pool of undici clients for one backend, each with one connection. undici's `Pool` scans its clients twice per
 * request, so every open response makes all further requests slower. This pool keeps the idle clients on a stack.
 */
import { Client, Dispatcher } from 'undici'

type Slot = { readonly client: Client; isIdle: boolean }

export class ClientPool extends Dispatcher {
  readonly #origin: string
  readonly #options: Client.Options
  /** As many as there have been concurrent requests, which the limits on client connections and streams bound. */
  readonly #clients: Client[] = []
  /** The most recently used is last, so that the connections that a burst has left behind time out. */
  readonly #idle: Slot[] = []

  constructor(origin: string, options: Client.Options) {
    super()
    this.#origin = origin
    this.#options = options
  }

  /** Never queues a request: opens another connection if all are busy. */
  override dispatch(options: Dispatcher.DispatchOptions, handler: Dispatcher.DispatchHandler): boolean {
    const slot = this.#idle.pop() ?? this.#add()
    slot.isIdle = false
    // A client that has rejected the request at once is still free, and may emit no `drain`.
    if (slot.client.dispatch(options, handler)) this.#release(slot)
    return true
  }

  /** Closes each connection once its request has completed. */
  override async close(): Promise<void> {
    await Promise.all(this.#clients.map(client => client.close()))
  }

  override async destroy(): Promise<void> {
    await Promise.all(this.#clients.map(client => client.destroy()))
  }

  #add(): Slot {
    const slot = { client: new Client(this.#origin, this.#options), isIdle: false }
    slot.client.on('drain', () => this.#release(slot))
    this.#clients.push(slot.client)
    return slot
  }

  #release(slot: Slot): void {
    if (slot.isIdle) return
    slot.isIdle = true
    this.#idle.push(slot)
  }
}
