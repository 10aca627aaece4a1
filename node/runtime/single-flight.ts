/** Callers that ask the same thing at the same time share an answer. It is never older than their query. */

type Query<T> = {
  hasBegun: boolean
  readonly answer: Promise<T>
  /** For those who ask after it has begun. */
  next: Promise<T> | null
}

/** `ask` is called with what a query is about, and never twice at a time for the same. */
export const shareQueries = <T>(ask: (about: string) => Promise<T>): ((about: string) => Promise<T>) => {
  const underWay = new Map<string, Query<T>>()

  const begin = (about: string): Promise<T> => {
    const query: Query<T> = {
      hasBegun: false,
      next: null,
      answer: Promise.resolve().then(() => {
        query.hasBegun = true
        return ask(about)
      }),
    }
    underWay.set(about, query)
    const forget = () => void (query.next === null && underWay.delete(about))
    query.answer.then(forget, forget)
    return query.answer
  }

  return about => {
    const query = underWay.get(about)
    if (query === undefined) return begin(about)
    if (!query.hasBegun) return query.answer
    // What has begun may have missed what the caller knows of.
    const again = () => begin(about)
    query.next ??= query.answer.then(again, again)
    return query.next
  }
}
