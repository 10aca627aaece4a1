/** Remembers what was made of an object for as long as that is in use. Rows of the state never change. */
export const memoized = <Source extends object, Result>(
  make: (source: Source) => Result,
): ((source: Source) => Result) => {
  const results = new WeakMap<Source, { readonly result: Result }>()
  return source => {
    const known = results.get(source) ?? { result: make(source) }
    results.set(source, known)
    return known.result
  }
}

/** Loads at the first use. The use after a failure tries again. */
export const loadedOnce = <Value>(load: () => Promise<Value>): (() => Promise<Value>) => {
  let loading: Promise<Value> | null = null
  return () => {
    loading ??= load().catch(thrown => {
      loading = null
      throw thrown
    })
    return loading
  }
}
