/**
 * Lazy, single-flight loading: runs `load` on first use and caches the result. After a failure, the next use retries.
 */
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
