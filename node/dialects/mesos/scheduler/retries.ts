/** Exponential backoff for resending unacknowledged status updates. */
import { backoffMs } from '../../../../scheduler/index.ts'

/** The same bounds as in Mesos. The delay doubles with each retry. */
const [RETRY_MS_MIN, RETRY_MS_MAX] = [10_000, 600_000]

type Sent = { readonly nextMs: number; readonly retries: number }

/** The retry state of one scheduler connection. */
export class Retries {
  #sent: ReadonlyMap<string, Sent> = new Map()

  /** Returns the statuses to send now. `unacked` must hold all unacknowledged statuses, under unique keys. */
  due<Status>(unacked: ReadonlyMap<string, Status>, nowMs: number): readonly Status[] {
    const sent = new Map<string, Sent>()
    const due: Status[] = []
    for (const [key, status] of unacked) {
      const last = this.#sent.get(key)
      if (last !== undefined && nowMs < last.nextMs) {
        sent.set(key, last)
        continue
      }
      const retries = last === undefined ? 0 : last.retries + 1
      sent.set(key, { nextMs: nowMs + backoffMs(RETRY_MS_MIN, RETRY_MS_MAX, retries), retries })
      due.push(status)
    }
    this.#sent = sent
    return due
  }
}
