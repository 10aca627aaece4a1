/** Counts the completed requests of each site, for the usage history. */
import type { SiteView } from '../../../scheduler/index.ts'

/** `errors` counts the responses with a 5xx status, including those of the proxy itself. */
export type SiteRequests = { readonly site: SiteView; count: number; errors: number }

/** Each change of a site adds an entry until the next `take`. Requests to further sites are not counted. */
const SITES_MAX = 20_000

export class SiteRequestCounts {
  /** Keyed by identity, so that counting a request builds no string. */
  #counts = new Map<SiteView, SiteRequests>()

  add(site: SiteView, count: number, errors: number): void {
    const known = this.#counts.get(site)
    if (known !== undefined) {
      known.count += count
      known.errors += errors
    } else if (count > 0 && this.#counts.size < SITES_MAX) this.#counts.set(site, { site, count, errors })
  }

  /** Returns the counts since the previous call. */
  take(): readonly SiteRequests[] {
    const taken = [...this.#counts.values()]
    this.#counts = new Map()
    return taken
  }
}
