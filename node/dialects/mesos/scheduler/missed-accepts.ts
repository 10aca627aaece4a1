/**
 * Buffers ACCEPT calls that arrive after a cluster failure has disconnected their framework. Their offers are no longer
 * valid, so their tasks are reported as lost or dropped when the framework resubscribes.
 */
import type { State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { frameworkKey } from '../model/frameworks.ts'

/** The buffer limit per framework, in characters of JSON. A scheduler has few calls in flight. */
const BUFFER_LENGTH_MAX = 8 * 1024 * 1024

export class MissedAccepts {
  readonly #byFramework = new Map<string, { readonly accepts: JsonMap[]; length: number }>()

  /** Buffers a call. Returns false if the framework's buffer is full. */
  add({ objects }: State, framework: string, { operations = [] }: JsonMap): boolean {
    for (const id of this.#byFramework.keys())
      if (!objects.has(frameworkKey(id))) this.#byFramework.delete(id)
    const buffer = this.#byFramework.get(framework) ?? { accepts: [], length: 0 }
    const length = buffer.length + JSON.stringify(operations).length
    if (length > BUFFER_LENGTH_MAX) return false
    buffer.length = length
    buffer.accepts.push({ operations })
    this.#byFramework.set(framework, buffer)
    return true
  }

  /** Removes and returns the buffered calls, which have operations but no offer ids. */
  take(framework: string): readonly JsonMap[] {
    const accepts = this.#byFramework.get(framework)?.accepts ?? []
    this.#byFramework.delete(framework)
    return accepts
  }
}
