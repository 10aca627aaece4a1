/**
 * Works around port conflicts on virtual IPs. If another process listens on a service's port on all addresses, the
 * proxy cannot bind that port, and the process would receive the service's traffic. The proxy then listens on an
 * ephemeral port (a "detour"), and kernel rules redirect the traffic to it.
 */
import type { ServiceView } from '../../../scheduler/index.ts'
import { internalService, type NetworkNode } from '../view.ts'
import type { Bind, ListenAddress } from './opening.ts'
import { keyOf } from './plan.ts'

type Detour = { readonly place: ListenAddress; readonly port: number; close(): void }

export class Detours {
  readonly #onPorts: () => void
  /** Detours by the key of the blocked address. The value is null while the detour is being bound. */
  readonly #detours = new Map<string, Detour | null>()

  constructor(onPorts: () => void) {
    this.#onPorts = onPorts
  }

  has(place: ListenAddress): boolean {
    return this.#detours.has(keyOf(place))
  }

  /** Opens a detour on `gateway`, an address of this node that pods can reach. Idempotent. */
  async open(place: ListenAddress, gateway: string, bind: Bind): Promise<void> {
    const key = keyOf(place)
    if (this.#detours.has(key)) return
    this.#detours.set(key, null)
    const listening = await bind({ ...place, host: gateway, port: 0, reusesPort: false }).catch(() => null)
    if (listening === null) return void this.#detours.delete(key)
    if (!this.#detours.has(key)) return listening.close()
    this.#detours.set(key, { place, ...listening })
    this.#onPorts()
  }

  /** Idempotent. */
  close(place: ListenAddress): void {
    const detour = this.#detours.get(keyOf(place))
    if (!this.#detours.delete(keyOf(place)) || !detour) return
    detour.close()
    this.#onPorts()
  }

  /** The redirects as internal services, from which kernel rules are built. */
  services({ id, gateway }: Pick<NetworkNode, 'id' | 'gateway'>): readonly ServiceView[] {
    return [...this.#detours.values()].flatMap(detour => {
      if (detour === null) return []
      const { protocol, host, port } = detour.place
      const endpoint = { pod: null, node: id, own: { address: gateway, port: detour.port }, host: null }
      const served = { name: 'main', port, targetPort: port, protocol, nodePort: null, endpoints: [endpoint] }
      return internalService({ name: `detour ${keyOf(detour.place)}`, address: host, ports: [served] })
    })
  }
}
