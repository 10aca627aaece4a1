/** Inverse offers, which ask a framework to vacate nodes that are draining or scheduled for maintenance. */
import { isEnded, type Node, namespaceOf, type State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { unavailabilityOf } from '../operator/maintenance.ts'
import type { Session } from './session.ts'

type Outstanding = {
  readonly id: string
  /** The `Unavailability` as JSON, for detecting changes. */
  readonly unavailability: string
  /** When to resend the inverse offer. Infinite until the framework declines it. */
  resendAtMs: number
}

const NANOS = 1_000_000

/** Returns an `Unavailability` without an end for a draining node, and null for any other node. */
const drainOf = ({ schedulable, state, stateChangedAtMs }: Node): JsonMap | null =>
  schedulable || state !== 'alive' ? null : { start: { nanoseconds: stateChangedAtMs * NANOS } }

export class InverseOffers {
  readonly #session: Session
  readonly #framework: string
  readonly #outstanding = new Map<string, Outstanding>()
  #count = 0

  constructor(session: Session, framework: string) {
    this.#session = session
    this.#framework = framework
  }

  update(state: State, nowMs: number): void {
    for (const node of state.nodes.values()) {
      const unavailability = drainOf(node) ?? unavailabilityOf(state, node)
      const sent = this.#outstanding.get(node.id)
      if (unavailability === null && sent === undefined) continue
      const desired =
        unavailability !== null && this.#runsOn(state, node) ? JSON.stringify(unavailability) : null
      if (sent !== undefined && desired === sent.unavailability && nowMs < sent.resendAtMs) continue
      if (sent !== undefined) {
        this.#outstanding.delete(node.id)
        this.#session.send({ rescind_inverse_offer: { inverse_offer_id: { value: sent.id } } })
      }
      if (desired !== null) this.#send(node, desired)
    }
  }

  #runsOn({ podsByNode, pods }: State, { id }: Node): boolean {
    for (const pod of podsByNode.get(id) ?? []) {
      const row = pods.get(pod)
      if (row !== undefined && !isEnded(row.state) && namespaceOf(row.workload) === this.#framework)
        return true
    }
    return false
  }

  #send(node: Node, unavailability: string): void {
    const id = `${this.#session.id}-I${++this.#count}`
    this.#outstanding.set(node.id, { id, unavailability, resendAtMs: Number.POSITIVE_INFINITY })
    const offer = {
      id: { value: id },
      framework_id: { value: this.#framework },
      agent_id: { value: node.id },
      unavailability: JSON.parse(unavailability) as JsonMap,
    }
    this.#session.send({ inverse_offers: { inverse_offers: [offer] } })
  }

  /**
   * Schedules declined inverse offers to be resent. Accepting one needs no handling: the framework then vacates the
   * node itself.
   */
  decline(ids: readonly string[], resendAtMs: number): void {
    for (const offer of this.#outstanding.values()) if (ids.includes(offer.id)) offer.resendAtMs = resendAtMs
  }
}
