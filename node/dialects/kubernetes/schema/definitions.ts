/** The published definitions of Kubernetes' documents. They are read at the first use, so that a node without such clients pays nothing. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { promisify } from 'node:util'
import { brotliDecompress } from 'node:zlib'
import type { KindNames } from '../core/kind.ts'
import { loadedOnce } from '../core/loaded-once.ts'

export type Definitions = {
  /** By name, such as `io.k8s.api.core.v1.PodSpec`: JSON text, so that only those in use are parsed. */
  readonly texts: ReadonlyMap<string, string>
  /** Null: Kubernetes publishes none for this kind. */
  nameOf(kind: Pick<KindNames, 'group' | 'version' | 'kind'>): string | null
  /** Another one after each change of the definitions. */
  readonly hash: string
}

/** Lines such as `"io.k8s.api.core.v1.PodSpec":{…}`. `CREDITS.txt` says where they are from. */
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
