/** Compose files as trees: each text as it stands in its file, with variables filled in, and each complaint with its place. */
import { readFileSync } from 'node:fs'
import { LineCounter } from 'yaml'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import { DEPTH_MAX, VALUES_MAX, WORKLOAD_BYTES_MAX } from '../../node/dialects/native/workload-file.ts'
import { usage } from '../command.ts'
import { type Complain, type Limits, readDocuments } from '../yaml/documents.ts'
import { textOf } from '../yaml/encoding.ts'
import { type PlainDocument, plainOf } from '../yaml/plain.ts'
import { complainOfSuspects } from '../yaml/suspects.ts'
import { mergeDocuments } from './reader/assemble.ts'
import { interpolate, type Variables } from './reader/interpolate.ts'
import { isTree, type Path, type Tree } from './reader/values.ts'

const LIMITS: Limits = { parts: 300_000, documents: 100, values: VALUES_MAX, depth: DEPTH_MAX }
const COMMANDS = new Set(['command', 'entrypoint', 'test'])

export type ComposeFiles = {
  /** With the variables filled in. */
  tree(file: string, variables: Variables): Tree
  /** What it calls the project, before variables are filled in. */
  nameIn(file: string): string | null
  /** Null: there is no such file. */
  text(file: string): string | null
  /** `web.yaml:12:5` of the file that has most of the path. */
  placeOf(path: Path): string
  /** `web.yaml:12:5  …`: what is wrong with the texts of the files. */
  readonly complaints: readonly string[]
  /** Variables that are not set and have no default. */
  readonly missing: ReadonlySet<string>
}

type Read = {
  /** Without those that are empty, or wrong. */
  readonly documents: readonly PlainDocument[]
  /** By their variables, which differ between the project and what it includes. */
  readonly trees: Map<Variables, Tree>
  readonly complain: Complain
  place(offset: number): string
}

/** `texts`: files that are read already, such as standard input; `shown`: how to name one. */
export const createComposeFiles = (
  texts: ReadonlyMap<string, string>,
  shown: (file: string) => string,
): ComposeFiles => {
  const read = new Map<string, Read>()
  const complaints: string[] = []
  const missing = new Set<string>()
  const inserted = { length: 0 }

  const load = (file: string): Read => {
    const text = texts.get(file) ?? readText(file)
    if (text === null) throw usage(`${shown(file)} cannot be read`, { why: 'there is no such file' })
    const lines = new LineCounter()
    lines.addNewLine(0)
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines.addNewLine(at + 1)
    const place = (offset: number): string => {
      const { line, col } = lines.linePos(offset)
      return `${shown(file)}:${line}:${col}`
    }
    const complain: Complain = (offset, sentence) => void complaints.push(`${place(offset)}  ${sentence}`)
    const before = complaints.length
    const documents = readDocuments(text, LIMITS, complain).flatMap(document => {
      const kindOf = (path: Path) => (COMMANDS.has(String(path.at(-1))) ? 'command' : 'word')
      const plain = plainOf(document, kindOf, { limits: LIMITS, complain, canDrop: true })
      return plain !== null && isTree(plain.value) ? [plain] : []
    })
    if (complaints.length > before) complainOfSuspects(text, complain, 'compose')
    return { documents, trees: new Map(), complain, place }
  }
  const get = (file: string): Read => {
    const known = read.get(file) ?? load(file)
    read.set(file, known)
    return known
  }
  const filled = (document: PlainDocument, { complain }: Read, variables: Variables): Tree => {
    const tree = fill(document.value, [], (value, path) => {
      const parsed = interpolate(value, variables, name => missing.add(name), inserted)
      if (parsed.ok) return parsed.value
      complain(document.offsetOf(path, false), `${path.join('.')}: ${parsed.message}`)
      return value
    })
    return isTree(tree) ? tree : {}
  }
  return {
    complaints,
    missing,
    tree(file, variables) {
      const known = get(file)
      const tree =
        known.trees.get(variables) ??
        mergeDocuments(known.documents.map(document => filled(document, known, variables)))
      known.trees.set(variables, tree)
      return tree
    },
    nameIn(file) {
      const names = get(file).documents.map(({ value }) => (value as Tree).name)
      return names.findLast(name => typeof name === 'string') ?? null
    },
    text: readText,
    placeOf(path) {
      const found = [...read.values()]
        .flatMap(({ documents, place }) =>
          documents.map(document => ({ depth: depthOf(document.value, path), document, place })),
        )
        .sort((a, b) => a.depth - b.depth)
        .at(-1)
      return found === undefined ? '' : found.place(found.document.offsetOf(path, false))
    },
  }
}

/** Null: there is no such file. */
export const readText = (file: string): string | null => {
  try {
    const bytes = readFileSync(file)
    if (bytes.length > WORKLOAD_BYTES_MAX)
      throw new Failure('E_TOO_LARGE', `${file} is larger than ${WORKLOAD_BYTES_MAX} bytes`)
    return textOf(bytes, file)
  } catch (thrown) {
    if (thrown instanceof Failure) throw thrown
    // A folder `.env` often holds a Python environment.
    if (['ENOENT', 'EISDIR'].includes((thrown as NodeJS.ErrnoException).code ?? '')) return null
    throw usage(`${file} cannot be read`, { why: messageOf(thrown) })
  }
}

/** A copy in which each text is replaced. Names stay as they are. */
const fill = (value: unknown, path: Path, replace: (text: string, path: Path) => string): unknown => {
  if (typeof value === 'string') return replace(value, path)
  // Numbers are only left where YAML was told a type by a tag.
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  if (Array.isArray(value)) return value.map((item, at) => fill(item, [...path, at], replace))
  if (!isTree(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, fill(inner, [...path, name], replace)]),
  )
}

const depthOf = (value: unknown, path: Path): number => {
  let inside = value
  for (const [depth, part] of path.entries()) {
    if (typeof inside !== 'object' || inside === null || !Object.hasOwn(inside, part)) return depth
    inside = (inside as Record<string | number, unknown>)[part]
  }
  return path.length
}
