/** ACCEPT calls that arrived while the cluster had cut their framework off. Their offers are gone, which it learns when it subscribes again. */
import type { State } from '../../../../scheduler/index.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { frameworkKey } from './frameworks.ts'

/** For each framework, as JSON. A scheduler has few calls in flight. */
const KEPT_LENGTH_MAX = 8 * 1024 * 1024

export class MissedAccepts {
  readonly #byFramework = new Map<string, { readonly accepts: JsonMap[]; length: number }>()

  /** False: there is no room for it. */
  add({ objects }: State, framework: string, { operations = [] }: JsonMap): boolean {
    for (const id of this.#byFramework.keys())
      if (!objects.has(frameworkKey(id))) this.#byFramework.delete(id)
    const kept = this.#byFramework.get(framework) ?? { accepts: [], length: 0 }
    const length = kept.length + JSON.stringify(operations).length
    if (length > KEPT_LENGTH_MAX) return false
    kept.length = length
    kept.accepts.push({ operations })
    this.#byFramework.set(framework, kept)
    return true
  }

  /** Without their offers. */
  take(framework: string): readonly JsonMap[] {
    const accepts = this.#byFramework.get(framework)?.accepts ?? []
    this.#byFramework.delete(framework)
    return accepts
  }
}
