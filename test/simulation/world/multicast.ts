/** Multicast between virtual machines. The simulated network may lose or delay each copy. */
import type { MulticastNetwork } from '../../../node/membership/discovery.ts'
import type { Timeline } from '../timeline.ts'
import type { SimulatedNetwork } from './network.ts'

export class SimulatedMulticast {
  readonly #timeline: Timeline
  readonly #network: SimulatedNetwork
  readonly #listeners = new Map<string, (bytes: Uint8Array) => void>()

  constructor(timeline: Timeline, network: SimulatedNetwork) {
    this.#timeline = timeline
    this.#network = network
  }

  /** Returns the multicast interface of one machine. `host` returns the machine's current address. */
  of(machine: string, host: () => string): MulticastNetwork {
    return {
      hosts: () => [host()],
      open: (_host, on) => {
        this.#listeners.set(machine, on.received)
        return {
          send: text => this.#sendToAll(machine, Buffer.from(text)),
          close: () => {
            if (this.#listeners.get(machine) === on.received) this.#listeners.delete(machine)
          },
        }
      },
    }
  }

  #sendToAll(from: string, bytes: Uint8Array): void {
    for (const [to, listener] of this.#listeners) {
      if (to === from) continue
      for (const delayMs of this.#network.deliver(from, to, 'dial'))
        this.#timeline.plan(delayMs, () => this.#listeners.get(to) === listener && listener(bytes))
    }
  }
}
