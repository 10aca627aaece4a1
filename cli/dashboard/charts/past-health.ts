/** Fetches the health that workloads had before the page was opened. The strips of one page share their requests. */
import { signal } from '@preact/signals'
import type { UsageHistoryView } from '../../../node/dialects/native/schema/usage-history.ts'
import type { StateTone } from '../../output/state-tone.ts'
import { get } from '../api/request.ts'

/** A period lasts until the next one begins. A null tone is a gap. */
export type Period = { readonly sinceMs: number; readonly tone: StateTone | null }

export const PAST_MINUTES = 60
/** The API's limit. */
const NAMES_PER_REQUEST_MAX = 50

/** By workload. An entry is empty while it loads, or if it failed to load. */
export const pastHealth = signal<ReadonlyMap<string, readonly Period[]>>(new Map())
const waiting = new Set<string>()
let isFetching = false

const toneOfCounts = (ready: number | null, desired: number | null): StateTone | null => {
  if (ready === null || desired === null) return null
  if (desired === 0) return 'idle'
  return ready >= desired ? 'good' : ready > 0 ? 'busy' : 'bad'
}

const fetchWaiting = async (): Promise<void> => {
  while (waiting.size > 0) {
    const names = [...waiting].slice(0, NAMES_PER_REQUEST_MAX)
    const query = { workload: names, minutes: PAST_MINUTES }
    // Without the past, a strip still shows what the page has seen.
    const [history] = await get<UsageHistoryView>('stats/history', query).catch(() => [])
    const next = new Map(pastHealth.peek())
    for (const name of names) {
      waiting.delete(name)
      const series = history?.series.find(each => each.name === name)
      if (history === undefined || series === undefined) next.set(name, [])
      else
        next.set(
          name,
          series.readyPods
            .map((ready, at) => ({
              sinceMs: history.startMs + at * history.stepMs,
              tone: toneOfCounts(ready, series.desiredPods[at] ?? null),
            }))
            .filter(({ tone }, at, all) => tone !== (all[at - 1]?.tone ?? null)),
        )
    }
    pastHealth.value = next
  }
  isFetching = false
}

/** Adds the workload to `pastHealth`, once. */
export const loadPastHealth = (name: string): void => {
  if (pastHealth.peek().has(name)) return
  waiting.add(name)
  if (isFetching) return
  isFetching = true
  setTimeout(() => void fetchWaiting())
}

export const forgetPastHealth = (name: string): void => {
  pastHealth.value = new Map([...pastHealth.peek()].filter(([other]) => other !== name))
}
