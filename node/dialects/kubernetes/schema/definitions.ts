/**
 * Loads Kubernetes' published OpenAPI definitions. They are read on first use, so a node without Kubernetes clients
 * never loads them.
 */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { brotliDecompress } from 'node:zlib'
import type { KindNames } from '../core/kind.ts'
import { loadedOnce } from '../core/loaded-once.ts'

export type Definitions = {
  /**
   * The definitions by name, such as `io.k8s.api.core.v1.PodSpec`. They stay JSON strings, so that only those in use
   * are parsed.
   */
  readonly texts: ReadonlyMap<string, string>
  /** Returns the name of a kind's definition, or null if Kubernetes publishes none. */
  nameOf(kind: Pick<KindNames, 'group' | 'version' | 'kind'>): string | null
  /** A hash of all definitions, for ETags. */
  readonly hash: string
}

/**
 * One definition per line, such as `"io.k8s.api.core.v1.PodSpec":{…}`. pack.ts generates the file, and `CREDITS.txt`
 * names the source.
 */
const FILE = new URL('definitions.jsonl.br', import.meta.url)
const KINDS = /"x-kubernetes-group-version-kind":(\[.*?\])/

export const loadDefinitions = loadedOnce(async (): Promise<Definitions> => {
  const packed = await readFile(FILE)
  const bytes = await promisify(brotliDecompress)(packed)
  const texts = new Map<string, string>()
  const names = new Map<string, string>()
  for (const line of bytes.toString('latin1').split('\n')) {
    const nameEnd = line.indexOf('":')
    const [name, text] = [line.slice(1, nameEnd), line.slice(nameEnd + 2)]
    texts.set(name, text)
    for (const kind of JSON.parse(KINDS.exec(text)?.[1] ?? '[]') as KindNames[]) names.set(keyOf(kind), name)
  }
  return {
    texts,
    nameOf: kind => names.get(keyOf(kind)) ?? null,
    hash: createHash('sha256').update(packed).digest('hex'),
  }
})

const keyOf = ({ group, version, kind }: Pick<KindNames, 'group' | 'version' | 'kind'>): string =>
  `${group}/${version}/${kind}`
