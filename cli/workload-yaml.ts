/** Parses and validates workload files. Each error is reported with its file, line and column. */

import { type Document, LineCounter } from 'yaml'
import { Failure } from '../node/diagnostics/errors.ts'
import {
  asFile,
  DEPTH_MAX,
  fieldKind,
  issueText,
  parseWorkload,
  VALUES_MAX,
  WORKLOAD_BYTES_MAX,
} from '../node/dialects/native/workload-file.ts'
import { type Complain, type Limits, readDocuments } from './yaml/documents.ts'
import { type Path, toPlain } from './yaml/plain.ts'
import { refused } from './yaml/refusal.ts'
import { reportSuspects } from './yaml/suspects.ts'

export { WORKLOAD_BYTES_MAX }

const LIMITS: Limits = { parts: 300_000, documents: 100, values: VALUES_MAX, depth: DEPTH_MAX }

/** Detects a Compose file by its content, regardless of the file name. */
export const isCompose = (text: string): boolean =>
  /^(?:services|include)[ \t]*:|^["']services["'][ \t]*:|^[^\S\n\r]*\{\s*(?:"(?:name|version)"\s*:\s*"[^"]*"\s*,\s*)*"services"\s*:/m.test(
    text,
  ) && !/^(?:pod|apiVersion)[ \t]*:/m.test(text)

export type FileWorkload = {
  readonly name: string
  readonly value: unknown
  /** Whether the workload was stopped when the file was exported from a cluster. */
  readonly isStopped: boolean
  /** The location of the workload in its file: `web.yaml:12`. */
  readonly at: string
  /** Whether published host ports are opened on every node, as for Compose files. */
  readonly opensEverywhere?: boolean
}

/** Returns the validated workloads of a file, in order. Throws E_INVALID with all validation errors, or E_TOO_LARGE. */
export const readWorkloads = (text: string, file: string): readonly FileWorkload[] => {
  if (new TextEncoder().encode(text).length > WORKLOAD_BYTES_MAX) {
    throw new Failure('E_TOO_LARGE', `${file} is larger than ${WORKLOAD_BYTES_MAX} bytes`)
  }
  const lines = new LineCounter()
  lines.addNewLine(0)
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) lines.addNewLine(at + 1)
  const errors: { readonly offset: number; readonly sentence: string }[] = []
  const complain: Complain = (offset, sentence) => {
    errors.push({ offset, sentence })
  }
  const throwErrors = (): void => {
    if (errors.length === 0) return
    const others = errors.splice(0).sort((a, b) => a.offset - b.offset)
    reportSuspects(text, complain, 'workload')
    const messages = [...errors, ...others].map(({ offset, sentence }) => {
      const { line, col } = lines.linePos(offset)
      return `${file}:${line}:${col}  ${sentence}`
    })
    throw refused(file, messages)
  }
  const documents = readDocuments(text, LIMITS, complain)
  throwErrors()
  const workloads = documents.flatMap(document => readDocument(document, complain))
  throwErrors()
  if (workloads.length === 0)
    throw new Failure('E_INVALID', {
      message: `${file} contains no workload`,
      try: 'a file with name, count and pod.containers',
    })
  return workloads.map(({ offset, ...workload }) => ({
    ...workload,
    at: `${file}:${lines.linePos(offset).line}`,
  }))
}

/** Rejects two workloads with the same name, because the last one would silently win. */
export const rejectDuplicates = (workloads: readonly FileWorkload[]): void => {
  const locations = new Map<string, string>()
  for (const { name, at } of workloads) {
    const other = locations.get(name) ?? at
    if (other !== at)
      throw new Failure('E_INVALID', {
        message: `${name} is defined twice, at ${other} and ${at}; nothing was changed`,
        try: 'rename or remove one of them',
      })
    locations.set(name, at)
  }
}

type Found = Omit<FileWorkload, 'at'> & { readonly offset: number }

const readDocument = (document: Document.Parsed, complain: Complain): readonly Found[] => {
  const plain = toPlain(document, path => fieldKind(path.slice(specPathOf(path).length)), {
    limits: LIMITS,
    complain,
  })
  // An empty document between two `---`.
  if (plain === null || plain.value === null) return []
  return specsIn(plain.value).flatMap(({ above, spec, isStopped }) => {
    if (spec === undefined) {
      complain(plain.offsetOf(above, false), 'contains no workload: a list item requires a spec')
      return []
    }
    const value = asFile(spec)
    const result = parseWorkload(value)
    if (result.ok) {
      const offset = plain.offsetOf([...above, 'name'], true)
      return [{ name: result.spec.name, value, isStopped, offset }]
    }
    for (const { path, isName = false, ...issue } of result.issues)
      complain(plain.offsetOf([...above, ...path], isName), issueText({ path, ...issue }))
    return []
  })
}

type Fields = Readonly<Record<string | number, unknown>>

/**
 * The prefix of `path` up to the spec, if the document is the output of `tutti workloads -o yaml` or one item of it.
 */
const specPathOf = (path: Path): Path => {
  if (path[0] === 'items') return path.slice(0, 3)
  return path.slice(0, path[0] === 'spec' ? 1 : 0)
}

type FoundSpec = { readonly above: Path; readonly spec: unknown; readonly isStopped: boolean }

const specsIn = (value: unknown): readonly FoundSpec[] => {
  const itemOf = (item: Fields | null, above: Path): FoundSpec => ({
    above: [...above, 'spec'],
    spec: item?.spec,
    isStopped: item?.stopped === true,
  })
  const { items, name, spec, pod } = value as Fields
  if (Array.isArray(items)) return items.map((item, at) => itemOf(item, ['items', at]))
  const isItem = name !== undefined && spec !== undefined && pod === undefined
  return [isItem ? itemOf(value as Fields, []) : { above: [], spec: value, isStopped: false }]
}
