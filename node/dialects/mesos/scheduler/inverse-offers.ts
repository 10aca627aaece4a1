/** Asks a framework to leave nodes that are drained, or whose maintenance is planned. */
import { isEnded, type Node, namespaceOf, type State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { unavailabilityOf } from '../operator/maintenance.ts'
import type { Session } from './session.ts'

type Asked = {
  readonly id: string
  /** As text, to see a change. */
  readonly unavailability: string
  /** Asked again then, because the framework has declined. */
  againMs: number
}

const NANOS = 1_000_000

/** A drained node is being left from now on. */
const drainOf = ({ schedulable, state, stateChangedAtMs }: Node): JsonMap | null =>
  schedulable || state !== 'alive' ? null : { start: { nanoseconds: stateChangedAtMs * NANOS } }

export class InverseOffers {
  readonly #session: Session
  readonly #framework: string
  readonly #asked = new Map<string, Asked>()
  #count = 0

  constructor(session: Session, framework: string) {
    this.#session = session
    this.#framework = framework
  }

  update(state: State, nowMs: number): void {
    for (const node of state.nodes.values()) {
      const unavailability = drainOf(node) ?? unavailabilityOf(state, node)
      const known = this.#asked.get(node.id)
      if (unavailability === null && known === undefined) continue
      const wanted =
        unavailability !== null && this.#runsOn(state, node) ? JSON.stringify(unavailability) : null
      if (known !== undefined && wanted === known.unavailability && nowMs < known.againMs) continue
      if (known !== undefined) {
        this.#asked.delete(node.id)
        this.#session.send({ rescind_inverse_offer: { inverse_offer_id: { value: known.id } } })
      }
      if (wanted !== null) this.#ask(node, wanted)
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

  #ask(node: Node, unavailability: string): void {
    const id = `${this.#session.id}-I${++this.#count}`
    this.#asked.set(node.id, { id, unavailability, againMs: Number.POSITIVE_INFINITY })
    const offer = {
      id: { value: id },
      framework_id: { value: this.#framework },
      agent_id: { value: node.id },
      unavailability: JSON.parse(unavailability) as JsonMap,
    }
    this.#session.send({ inverse_offers: { inverse_offers: [offer] } })
  }

  /** A framework that declines is asked again later. One that accepts leaves by itself. */
  answer(ids: readonly string[], againMs: number): void {
    for (const asked of this.#asked.values()) if (ids.includes(asked.id)) asked.againMs = againMs
  }
}
