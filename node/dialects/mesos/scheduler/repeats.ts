/** When a status is sent again that waits for its acknowledgement. */

/** As Mesos repeats them: the pause doubles. */
const [REPEAT_MS_MIN, REPEAT_MS_MAX] = [10_000, 600_000]

type Sent = { readonly nextMs: number; readonly pauseMs: number }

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
      const pauseMs = last === undefined ? REPEAT_MS_MIN : Math.min(REPEAT_MS_MAX, last.pauseMs * 2)
      sent.set(key, { nextMs: nowMs + pauseMs, pauseMs })
      due.push(status)
    }
    this.#sent = sent
    return due
  }
}
