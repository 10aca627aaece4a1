/** An in-memory cluster whose pods have addresses, for tests of the network view that is derived from the state. */
import { type NetworkView, networkView } from '../../node/network/view.ts'
import type { ClusterNetwork, ServiceView, WorkloadSpec } from '../../scheduler/index.ts'
import { container, id, spec, World } from '../unit/scheduler/fixtures.ts'

export type PodFields = Partial<WorkloadSpec['pod']>

export class NetworkWorld extends World {
  readonly #ranges: ClusterNetwork

  constructor(ranges: ClusterNetwork = { pods: '10.80.0.0/14', services: '10.84.0.0/16' }) {
    super()
    this.#ranges = ranges
    this.facts = { network: { pods: 'addresses', services: 'kernel' } }
  }

  /** Creates the cluster. Its nodes are numbered from 1. */
  found(...names: string[]): this {
    return this.init(...names).ok({ type: 'cluster/SetNetwork', network: this.#ranges })
  }

  /** Applies a workload and reports all its pods as running, with `addresses` in slot order. */
  run(
    name: string,
    addresses: readonly string[],
    facts: Partial<WorkloadSpec> = {},
    pod: PodFields = {},
  ): this {
    const template = { labels: {}, containers: [container()], ...pod }
    const workload = { ...spec({ name, count: addresses.length, ...facts }), pod: template }
    this.ok({ type: 'workload/Apply', spec: workload, checkIndex: null }).step()
    for (const one of this.live(name))
      this.report(one, { state: 'running', health: 'none', address: addresses[one.slot - 1]! })
    return this
  }

  /** Returns one node's network view. `virtual` has the virtual addresses of services, by name. */
  view(node: string, virtual: Readonly<Record<string, string>> = {}): NetworkView {
    const view = networkView(this.state, id(node))
    if (view === null) throw new Error(`${node} has no view of the network`)
    const withAddress = (service: ServiceView): ServiceView => ({
      ...service,
      address: virtual[service.name] ?? null,
    })
    return { ...view, services: view.services.map(withAddress) }
  }
}
