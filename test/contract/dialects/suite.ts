/**
 * Property tests for the documents of every dialect (compatible API): reads return what was written, and no client
 * undoes another client's changes.
 */
import fc from 'fast-check'
import * as assert from 'uvu/assert'
import type { Field, Fields } from '../../../node/api/manifests/fields.ts'
import type { Json, JsonMap } from '../../../node/api/manifests/json.ts'
import { merge } from '../../../node/api/manifests/merge.ts'
import { childOf, rowsOf } from '../../../node/api/manifests/paths.ts'
import {
  acceptDocument,
  cacheDocument,
  isAsWritten,
  type Row,
  renderDocument,
  type Translation,
} from '../../../node/api/manifests/shared-workload.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { isSame, type WorkloadSpec } from '../../../scheduler/index.ts'
import { type Edit, edits, renames } from './edits.ts'

export type Subject = {
  readonly translation: Translation
  /**
   * Complete documents of one workload, as the original server stores them: with defaults, without output-only fields.
   * Together they cover every field that `read` translates.
   */
  readonly examples: readonly Json[]
  /** Every field of the original API, if a list of them is known. */
  readonly schema?: readonly string[]
  /** Dialects whose clients change the same workload. */
  readonly others?: readonly Translation[]
}

const RUNS = { numRuns: 150 }

/** The workload row after a client's PUT. */
const afterPut = (translation: Translation, row: Row | null, document: Json): Row => {
  const { spec, manifest } = acceptDocument(translation, row, document).change
  return { spec, manifests: { ...row?.manifests, [manifest.dialect]: manifest.text } }
}

/** Simulates a read-modify-write: a client changes one field of the document and sends it back. */
const afterEdit = (translation: Translation, row: Row, edit: Edit): Row => {
  const { write } = translation
  const edited = merge(
    write(row.spec),
    renderDocument(translation, row),
    write(edit.apply(row.spec)),
    translation.rules,
  )
  return afterPut(translation, row, edited)
}

/** Whether the dialect can express both the old and the new value. */
const canDescribe = ({ read, write }: Translation, spec: WorkloadSpec, edit: Edit): boolean =>
  [spec, edit.apply(spec)].every(each => isSame(edit.get(read(write(each), spec)), edit.get(each)))

/**
 * Generates workloads that other clients have changed. A workload that another client created has no manifest of this
 * dialect.
 */
const rows = ({ translation, examples }: Subject): fc.Arbitrary<Row> =>
  fc
    .tuple(fc.constantFrom(...examples), fc.array(fc.oneof(edits, renames), { maxLength: 6 }), fc.boolean())
    .map(([example, list, hasManifest]) => {
      const { spec, manifests } = afterPut(translation, null, example)
      const changed = { spec: list.reduce((before, edit) => edit.apply(before), spec) }
      return hasManifest ? { ...changed, ...(manifests && { manifests }) } : changed
    })

const deepFreeze = <Value>(value: Value): Value => {
  if (typeof value === 'object' && value !== null) Object.values(Object.freeze(value)).forEach(deepFreeze)
  return value
}

/** Yields every variant of the document that lacks one field or list item. */
function* withOneOmission(value: Json, path = ''): Generator<readonly [path: string, document: Json]> {
  if (typeof value !== 'object' || value === null) return
  const isList = Array.isArray(value)
  const entries = Object.entries(value as JsonMap)
  const rebuilt = (kept: readonly (readonly [string, Json])[]): Json =>
    isList ? kept.map(([, item]) => item) : Object.fromEntries(kept)
  for (const [at, [name, inner]] of entries.entries()) {
    const innerPath = isList ? `${path}[]` : path === '' ? name : `${path}.${name}`
    yield [innerPath, rebuilt(entries.toSpliced(at, 1))]
    for (const [below, rest] of withOneOmission(inner, innerPath))
      yield [below, rebuilt(entries.with(at, [name, rest]))]
  }
}

/** Yields every variant of the document in which one value is replaced by a value of another type. */
function* withWrongTypes(value: Json): Generator<Json> {
  yield* [7, 'text', true, null, [], {}, [7], [null], { text: 7 }]
  if (typeof value !== 'object' || value === null) return
  for (const [name, inner] of Object.entries(value as JsonMap))
    for (const wrong of withWrongTypes(inner))
      yield Array.isArray(value) ? value.with(Number(name), wrong) : { ...(value as JsonMap), [name]: wrong }
}

/** The paths whose values differ between two documents. Paths omit list indexes. */
const pathsChanged = (before: Json, after: Json): readonly string[] => {
  const [left, right] = [valuesByPath(before), valuesByPath(after)]
  return [...new Set([...left.keys(), ...right.keys()])].filter(
    path => !isSame(left.get(path), right.get(path)),
  )
}

const valuesByPath = (document: Json): ReadonlyMap<string, readonly Json[]> => {
  const values = new Map<string, Json[]>()
  const visit = (value: Json, path: string): void => {
    if (typeof value !== 'object' || value === null)
      return void values.set(path, [...(values.get(path) ?? []), value])
    for (const [name, inner] of Object.entries(value as JsonMap))
      visit(inner, Array.isArray(value) ? `${path}[]` : `${path}.${name}`)
  }
  visit(document, '')
  return values
}

/** The row of the field table that covers a path. */
const fieldAt = (fields: Fields, path: string): Field | undefined => {
  let node: Fields | undefined = fields
  let field: Field | undefined
  for (const step of path.replaceAll('[]', '.[]').split('.')) {
    node = childOf(node, step)
    field = node?.value ?? field
  }
  return field
}

const isTranslated = (field: Field | undefined): boolean =>
  Array.isArray(field) || (typeof field === 'string' && field !== 'stored' && field !== 'output')

/** Returns null if `read` rejects the document. */
const specOrNull = ({ read }: Translation, document: Json): WorkloadSpec | null => {
  try {
    return read(document, null)
  } catch {
    return null
  }
}

export type Property = { readonly name: string; check(subject: Subject): void }

export const PROPERTIES: readonly Property[] = [
  {
    name: 'a client reads back what it wrote',
    check(subject) {
      const { translation, examples } = subject
      fc.assert(
        fc.property(rows(subject), fc.constantFrom(...examples), (row, example) => {
          assert.equal(renderDocument(translation, afterPut(translation, row, example)), example)
        }),
        RUNS,
      )
    },
  },
  {
    name: 'the node that took a write and the other nodes render and merge alike',
    check(subject) {
      const { translation, examples } = subject
      // With a `repair` function, rendering takes no shortcut.
      const slow: Translation = { repair: merged => merged, ...translation }
      const documents = fc.constantFrom(...examples)
      fc.assert(
        fc.property(fc.option(rows(subject), { freq: 2 }), documents, documents, (before, first, second) => {
          const row = afterPut(translation, before, first)
          const cached = { ...row }
          if (before === null || translation.repair === undefined)
            cacheDocument(translation, cached, acceptDocument(translation, before, first))
          const view = (how: Translation, each: Row) => [
            renderDocument(how, each),
            isAsWritten(how, each),
            afterPut(how, each, second),
          ]
          const expected = view(slow, row)
          assert.equal(view(translation, row), expected)
          assert.equal(view(translation, cached), expected)
        }),
        { numRuns: 30, seed: 1 },
      )
    },
  },
  {
    name: 'a document yields the same spec, whatever the previous workload was',
    check(subject) {
      const { translation, examples } = subject
      const described = (spec: WorkloadSpec): Json => renderDocument(translation, { spec })
      fc.assert(
        fc.property(rows(subject), fc.constantFrom(...examples), (row, example) => {
          const { spec } = afterPut(translation, row, example)
          assert.equal(described(spec), described(translation.read(example, null)))
        }),
        RUNS,
      )
    },
  },
  {
    name: 'sending back the rendered document changes nothing',
    check(subject) {
      const { translation } = subject
      fc.assert(
        fc.property(rows(subject), row => {
          const shown = renderDocument(translation, row)
          const after = afterPut(translation, row, shown)
          assert.equal(after.spec, row.spec)
          assert.equal(renderDocument(translation, after), shown)
        }),
        RUNS,
      )
    },
  },
  {
    name: 'edits through several APIs compose as if one client had made them',
    check(subject) {
      const apis = [subject.translation, ...(subject.others ?? [])]
      const steps = fc.array(fc.tuple(edits, fc.nat(apis.length - 1)), { minLength: 1, maxLength: 12 })
      fc.assert(
        fc.property(rows(subject), steps, (start, list) => {
          let row = start
          let expected = start.spec
          for (const [edit, api] of list) {
            if (!canDescribe(apis[api]!, row.spec, edit)) continue
            row = afterEdit(apis[api]!, row, edit)
            expected = edit.apply(expected)
            assert.equal(row.spec, expected, `${edit.what} through ${apis[api]!.name}`)
          }
        }),
        RUNS,
      )
    },
  },
  {
    name: 'a change by another client alters only its own fields of the document',
    check(subject) {
      const { translation } = subject
      fc.assert(
        fc.property(rows(subject), edits, (row, edit) => {
          const changed = { ...row, spec: edit.apply(row.spec) }
          const { write } = translation
          const written = pathsChanged(write(row.spec), write(changed.spec))
          const shown = pathsChanged(renderDocument(translation, row), renderDocument(translation, changed))
          assert.equal(
            shown.filter(path => !written.includes(path)),
            [],
            edit.what,
          )
        }),
        RUNS,
      )
    },
  },
  {
    name: 'without a manifest, the document is the shortest that describes the spec',
    check(subject) {
      const { translation } = subject
      fc.assert(
        fc.property(rows(subject), ({ spec }) => {
          const written = translation.write(spec)
          const described = translation.read(written, null)
          for (const [path, shorter] of withOneOmission(written))
            assert.not.equal(specOrNull(translation, shorter), described, `${path} could be omitted`)
        }),
        RUNS,
      )
    },
  },
  {
    name: 'write round-trips everything that read understands',
    check({ translation, examples }) {
      for (const example of examples) {
        const spec = translation.read(example, null)
        assert.equal(translation.read(translation.write(spec), null), spec)
      }
    },
  },
  {
    name: 'a value of the wrong type is rejected',
    check({ translation, examples }) {
      for (const document of examples.flatMap(example => [...withWrongTypes(example)]))
        try {
          translation.read(document, null)
        } catch (thrown) {
          assert.ok(
            thrown instanceof Failure,
            `${JSON.stringify(document)} makes read fail: ${String(thrown)}`,
          )
        }
    },
  },
  {
    name: 'read and write do not mutate their arguments',
    check({ translation, examples }) {
      for (const example of examples) {
        const spec = deepFreeze(translation.read(deepFreeze(example), null))
        translation.write(spec)
        translation.read(example, spec)
      }
    },
  },
  {
    name: 'each field of the API and of the examples has a row in the table',
    check({ translation, examples, schema = [] }) {
      const known = [
        ...examples,
        ...examples.map(example => translation.write(translation.read(example, null))),
      ]
      const paths = new Set([
        ...schema,
        ...known.flatMap(document => [...withOneOmission(document)].map(([path]) => path)),
      ])
      const isRow = (path: string): boolean =>
        fieldAt(translation.fields, path) !== undefined ||
        [...rowsOf(translation.fields)].some(([row]) => row.startsWith(path))
      assert.equal(
        [...paths].filter(path => !isRow(path)),
        [],
      )
    },
  },
  {
    name: 'a field has the effect that the table states',
    check({ translation, examples }) {
      const effective = new Set<string>()
      for (const example of examples) {
        const spec = translation.read(example, null)
        for (const [path, shorter] of withOneOmission(example)) {
          const hasEffect = !isSame(specOrNull(translation, shorter), spec)
          const field = fieldAt(translation.fields, path)
          if (hasEffect) effective.add(path)
          assert.ok(!hasEffect || field === undefined || isTranslated(field), `${path} has an effect`)
        }
      }
      const translated = [...rowsOf(translation.fields)].filter(([, field]) => isTranslated(field))
      assert.equal(
        translated.map(([path]) => path).filter(path => !effective.has(path)),
        [],
        'these fields are in no example, or `read` ignores them',
      )
    },
  },
]
