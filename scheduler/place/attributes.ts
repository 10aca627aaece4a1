/** Suggests the intended attribute when a constraint names one that no node has. */
import type { Node } from '../model/node.ts'

/** Common misnomers for the built-in attributes, without the `node.` prefix. The key `''` stands for `node` alone. */
const ALIASES: Readonly<Record<string, string>> = {
  '': 'node.name',
  name: 'node.name',
  host: 'node.name',
  hostname: 'node.name',
  'kubernetes.io/hostname': 'node.name',
  id: 'node.id',
  address: 'node.address',
  addr: 'node.address',
  ip: 'node.address',
  runtime: 'node.runtime',
  engine: 'node.runtime',
}

/**
 * Returns the suggested attribute. Returns null if some node has a label of the given name, or if there is no good
 * suggestion.
 */
export const guessAttribute = (attribute: string, nodes: Iterable<Node>): string | null => {
  // Docker Swarm's syntax for a label is `node.labels.zone`.
  const [, label] = /^(?:(?:node|engine)\.)?labels?\.(.+)$/.exec(attribute) ?? []
  const name = attribute.toLowerCase().replace(/^node[._-]?/, '')
  const guess = label ?? (Object.hasOwn(ALIASES, name) ? ALIASES[name]! : null)
  if (guess === null || guess === attribute) return null
  for (const { labels } of nodes) if (Object.hasOwn(labels, attribute)) return null
  return guess
}
