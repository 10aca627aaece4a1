/**
 * Single-flight without stale results. Concurrent callers with the same key share one query, but never one that began
 * before their call.
 */

type Query<T> = {
  hasBegun: boolean
  readonly result: Promise<T>
  /** The follow-up query, shared by the callers that arrive after this one has begun. */
  next: Promise<T> | null
}

/** `load` receives the key, and never runs twice concurrently for the same key. */
export const singleFlight = <T>(load: (key: string) => Promise<T>): ((key: string) => Promise<T>) => {
  const inFlight = new Map<string, Query<T>>()

  const begin = (key: string): Promise<T> => {
    const query: Query<T> = {
      hasBegun: false,
      next: null,
      result: Promise.resolve().then(() => {
        query.hasBegun = true
        return load(key)
      }),
    }
    inFlight.set(key, query)
    const forget = () => void (query.next === null && inFlight.delete(key))
    query.result.then(forget, forget)
    return query.result
  }

  return key => {
    const query = inFlight.get(key)
    if (query === undefined) return begin(key)
    if (!query.hasBegun) return query.result
    // A query that is already running may have missed a change that the caller knows about.
    const again = () => begin(key)
    query.next ??= query.result.then(again, again)
    return query.next
  }
}
