/** Memoization by identity, for immutable inputs such as rows. A result lives as long as its input. */
export const memoized = <Source extends object, Result>(
  compute: (source: Source) => Result,
): ((source: Source) => Result) => {
  const results = new WeakMap<Source, Result>()
  return source => {
    const known = results.get(source)
    if (known !== undefined || results.has(source)) return known as Result
    const result = compute(source)
    results.set(source, result)
    return result
  }
}
