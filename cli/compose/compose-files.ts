/**
 * Loads and caches Compose files as trees. Scalars remain strings, variables are interpolated, and each error gets its
 * source position.
 */
import { readFileSync } from 'node:fs'
import { LineCounter } from 'yaml'
import { Failure, messageOf } from '../../node/diagnostics/errors.ts'
import { DEPTH_MAX, VALUES_MAX, WORKLOAD_BYTES_MAX } from '../../node/dialects/native/workload-file.ts'
import { usage } from '../command.ts'
import { type Complain, type Limits, readDocuments } from '../yaml/documents.ts'
import { textOf } from '../yaml/encoding.ts'
import { type PlainDocument, toPlain } from '../yaml/plain.ts'
import { reportSuspects } from '../yaml/suspects.ts'
import { mergeDocuments } from './reader/assemble.ts'
import { interpolate, type Variables } from './reader/interpolate.ts'
import { isTree, type Path, type Tree } from './reader/values.ts'

const LIMITS: Limits = { parts: 300_000, documents: 100, values: VALUES_MAX, depth: DEPTH_MAX }
const COMMANDS = new Set(['command', 'entrypoint', 'test'])

export type ComposeFiles = {
  /** Returns the parsed file with its variables interpolated. */
  tree(file: string, variables: Variables): Tree
  /** Returns the file's top-level `name`, before interpolation. */
  nameIn(file: string): string | null
  /** Returns a file's content, or null if it does not exist. */
  text(file: string): string | null
  /**
   * Returns the source position of a field, such as `web.yaml:12:5`, in the file that contains the longest prefix of
   * `path`.
   */
  positionOf(path: Path): string
  /** Syntax and interpolation errors, each as `web.yaml:12:5  message`. */
  readonly errors: readonly string[]
  /** Variables that are not set and have no default. */
  readonly missing: ReadonlySet<string>
}

type LoadedFile = {
  /** The file's YAML documents, except empty and invalid ones. */
  readonly documents: readonly PlainDocument[]
  /** Interpolated trees, cached by variable set. A project and the files that it includes have different variables. */
  readonly trees: Map<Variables, Tree>
  readonly complain: Complain
  position(offset: number): string
}

/**
 * `texts`: the contents of files that are already read, such as standard input. `shown`: formats a file name for
 * messages.
 */
export const createComposeFiles = (
  texts: ReadonlyMap<string, string>,
  shown: (file: string) => string,
): ComposeFiles => {
  const loaded = new Map<string, LoadedFile>()
  const errors: string[] = []
  const missing = new Set<string>()
  const inserted = { length: 0 }

  const load = (file: string): LoadedFile => {
    const text = texts.get(file) ?? readText(file)
    if (text === null) throw usage(`${shown(file)} cannot be read`, { why: 'there is no such file' })
    const lines = new LineCounter()
    lines.addNewLine(0)
    for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines.addNewLine(at + 1)
    const position = (offset: number): string => {
      const { line, col } = lines.linePos(offset)
      return `${shown(file)}:${line}:${col}`
    }
    const complain: Complain = (offset, message) => void errors.push(`${position(offset)}  ${message}`)
    const before = errors.length
    const documents = readDocuments(text, LIMITS, complain).flatMap(document => {
      const kindOf = (path: Path) => (COMMANDS.has(String(path.at(-1))) ? 'command' : 'word')
      const plain = toPlain(document, kindOf, { limits: LIMITS, complain, canDrop: true })
      return plain !== null && isTree(plain.value) ? [plain] : []
    })
    if (errors.length > before) reportSuspects(text, complain, 'compose')
    return { documents, trees: new Map(), complain, position }
  }
  const get = (file: string): LoadedFile => {
    const entry = loaded.get(file) ?? load(file)
    loaded.set(file, entry)
    return entry
  }
  const expand = (document: PlainDocument, { complain }: LoadedFile, variables: Variables): Tree => {
    const tree = mapStrings(document.value, [], (value, path) => {
      const parsed = interpolate(value, variables, name => missing.add(name), inserted)
      if (parsed.ok) return parsed.value
      complain(document.offsetOf(path, false), `${path.join('.')}: ${parsed.message}`)
      return value
    })
    return isTree(tree) ? tree : {}
  }
  return {
    errors,
    missing,
    tree(file, variables) {
      const entry = get(file)
      const tree =
        entry.trees.get(variables) ??
        mergeDocuments(entry.documents.map(document => expand(document, entry, variables)))
      entry.trees.set(variables, tree)
      return tree
    },
    nameIn(file) {
      const names = get(file).documents.map(({ value }) => (value as Tree).name)
      return names.findLast(name => typeof name === 'string') ?? null
    },
    text: readText,
    positionOf(path) {
      const found = [...loaded.values()]
        .flatMap(({ documents, position }) =>
          documents.map(document => ({ depth: depthOf(document.value, path), document, position })),
        )
        .sort((a, b) => a.depth - b.depth)
        .at(-1)
      return found === undefined ? '' : found.position(found.document.offsetOf(path, false))
    },
  }
}

/** Reads a text file. Returns null if it does not exist. */
export const readText = (file: string): string | null => {
  try {
    const bytes = readFileSync(file)
    if (bytes.length > WORKLOAD_BYTES_MAX)
      throw new Failure('E_TOO_LARGE', `${file} is larger than ${WORKLOAD_BYTES_MAX} bytes`)
    return textOf(bytes, file)
  } catch (thrown) {
    if (thrown instanceof Failure) throw thrown
    // A directory counts as missing, because `.env` is often a Python virtual environment.
    if (['ENOENT', 'EISDIR'].includes((thrown as NodeJS.ErrnoException).code ?? '')) return null
    throw usage(`${file} cannot be read`, { why: messageOf(thrown) })
  }
}

/** Returns a deep copy in which `replace` is applied to each string value. Keys are unchanged. */
const mapStrings = (value: unknown, path: Path, replace: (text: string, path: Path) => string): unknown => {
  if (typeof value === 'string') return replace(value, path)
  // Numbers and booleans occur only where the YAML has an explicit type tag.
  if (typeof value === 'number' || typeof value === 'boolean') return String(value)
  if (Array.isArray(value)) return value.map((item, at) => mapStrings(item, [...path, at], replace))
  if (!isTree(value)) return value
  return Object.fromEntries(
    Object.entries(value).map(([name, inner]) => [name, mapStrings(inner, [...path, name], replace)]),
  )
}

/** Returns the length of the longest prefix of `path` that exists in `value`. */
const depthOf = (value: unknown, path: Path): number => {
  let inside = value
  for (const [depth, part] of path.entries()) {
    if (typeof inside !== 'object' || inside === null || !Object.hasOwn(inside, part)) return depth
    inside = (inside as Record<string | number, unknown>)[part]
  }
  return path.length
}
