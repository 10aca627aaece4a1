/**
 * A trie that maps document paths, such as `spec.containers[].env.*`, to values. It is looked up one segment at a time.
 */

/** A node of the trie. The segment `[]` matches any list item, and `*` any map key. */
export type PathNode<Value> = {
  readonly value?: Value
  readonly children: ReadonlyMap<string, PathNode<Value>>
}

type WritableNode<Value> = { value?: Value; readonly children: Map<string, WritableNode<Value>> }

/** Splits a path into segments: `a.b[].c` becomes `a`, `b`, `[]` and `c`. */
const stepsOf = (path: string): readonly string[] => path.replaceAll('[]', '.[]').split('.')

/** Builds the trie lazily, because the daemon defines many of them and most clusters use few. */
export const pathTree = <Value>(values: Readonly<Record<string, Value>>): PathNode<Value> => {
  let built: PathNode<Value>['children'] | null = null
  return {
    get children() {
      built ??= buildChildren(values)
      return built
    },
  }
}

const buildChildren = <Value>(values: Readonly<Record<string, Value>>): PathNode<Value>['children'] => {
  const root: WritableNode<Value> = { children: new Map() }
  for (const [path, value] of Object.entries(values)) {
    let node = root
    for (const step of stepsOf(path)) {
      const next = node.children.get(step) ?? { children: new Map() }
      node.children.set(step, next)
      node = next
    }
    node.value = value
  }
  return root.children
}

export const childOf = <Value>(
  node: PathNode<Value> | undefined,
  step: string,
): PathNode<Value> | undefined =>
  node?.children.get(step) ?? (step === '[]' ? undefined : node?.children.get('*'))

/** Yields every path that has a value. */
export function* rowsOf<Value>(node: PathNode<Value>, path = ''): Generator<readonly [string, Value]> {
  if (node.value !== undefined) yield [path, node.value]
  for (const [step, child] of node.children)
    yield* rowsOf(child, path === '' || step === '[]' ? `${path}${step}` : `${path}.${step}`)
}
