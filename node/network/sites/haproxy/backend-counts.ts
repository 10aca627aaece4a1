/** Counts the requests that HAProxy serves without the built-in proxy, from its statistics (management.txt, "CSV format"). */
import type { SiteView } from '../../../../scheduler/index.ts'
import type { SiteRequestCounts } from '../request-counts.ts'

/** Requests the statistics of all backends from the current worker. */
export const SHOW_BACKENDS = '@1 show stat -1 2 -1'

const BACKEND = /^site-(\d+)(?:-grpc)?$/

/**
 * Returns a function that adds the growth of one worker's counters to `counts`. `sites` is in the order of the worker's
 * backends. Each reload starts a new worker, whose counters begin at 0.
 */
export const followBackends = (
  sites: readonly SiteView[],
  counts: SiteRequestCounts,
): ((csv: string) => void) => {
  const seen = new Map<string, { readonly count: number; readonly errors: number }>()
  return csv => {
    // The last element is empty, or a truncated line.
    const [header = [], ...rows] = csv
      .split('\n')
      .slice(0, -1)
      .map(line => line.split(','))
    const responses = header.flatMap((name, at) => (/^hrsp_\dxx$/.test(name) ? [at] : []))
    for (const row of rows) {
      const [name = ''] = row
      const site = sites[Number(BACKEND.exec(name)?.[1])]
      if (site === undefined) continue
      const count = responses.reduce((sum, at) => sum + Number(row[at]), 0)
      const errors = Number(row[header.indexOf('hrsp_5xx')])
      const before = seen.get(name) ?? { count: 0, errors: 0 }
      if (!(count >= before.count && errors >= before.errors)) continue
      counts.add(site, count - before.count, errors - before.errors)
      seen.set(name, { count, errors })
    }
  }
}
