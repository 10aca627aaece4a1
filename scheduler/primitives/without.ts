/** Removes optional fields from immutable data. */

/**
 * Returns `value` itself if it has none of the keys. A rest pattern always copies, and V8 does that many times slower
 * than a spread.
 */
export const without = <Value extends object, Key extends keyof Value>(
  value: Value,
  keys: readonly Key[],
): Omit<Value, Key> => {
  let result: Partial<Value> = value
  for (const key of keys) {
    if (!(key in result)) continue
    const { [key]: _removed, ...rest } = result
    result = rest as Partial<Value>
  }
  return result as Omit<Value, Key>
}
