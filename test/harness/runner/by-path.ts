/** Tables keyed by test file path or path prefix. The longest matching key applies. */

export type PathTable<Value> = Readonly<Record<string, Value>>

export const lookUp = <Value>(table: PathTable<Value>, file: string): Value | null =>
  Object.entries(table)
    .filter(([prefix]) => file.startsWith(prefix))
    .sort(([one], [other]) => other.length - one.length)[0]?.[1] ?? null
