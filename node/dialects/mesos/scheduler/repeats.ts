/** When a status is sent again that waits for its acknowledgement. */
import { backoffMs } from '../../../../scheduler/index.ts'

/** As Mesos repeats them: the pause doubles. */
const [REPEAT_MS_MIN, REPEAT_MS_MAX] = [10_000, 600_000]

type Sent = { readonly nextMs: number; readonly repeats: number }

/** Of one connection. */
export class Repeats {
  #sent: ReadonlyMap<string, Sent> = new Map()

  /** Those that are to be sent now. `waiting`: all that wait, by keys that are unique. */
  due<Status>(waiting: ReadonlyMap<string, Status>, nowMs: number): readonly Status[] {
    const sent = new Map<string, Sent>()
    const due: Status[] = []
    for (const [key, status] of waiting) {
      const last = this.#sent.get(key)
      if (last !== undefined && nowMs < last.nextMs) {
        sent.set(key, last)
        continue
      }
      const repeats = last === undefined ? 0 : last.repeats + 1
      sent.set(key, { nextMs: nowMs + backoffMs(REPEAT_MS_MIN, REPEAT_MS_MAX, repeats), repeats })
      due.push(status)
    }
    this.#sent = sent
    return due
  }
}
