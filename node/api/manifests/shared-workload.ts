/**
 * The rule by which clients of several APIs share a workload. Each API's last document is stored as its manifest. A read returns
 * the manifest with the fields that have changed since. A write changes only the fields that differ from what its client read.
 */
import {
  compareText,
  isSame,
  type Problem,
  sameTemplate,
  validateSpec,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { Failure } from '../../diagnostics/errors.ts'
import {
  assertEnforceable,
  type Fields,
  findDocumentPath,
  findNewRejections,
  limitWarnings,
  reviewFields,
  type SpecPath,
} from './fields.ts'
import type { Json } from './json.ts'
import { byFields, byValue, type MergeRule, type MergeRules, merge, mergeRules } from './merge.ts'

/** How a dialect translates its documents. `read` and `write` are pure. */
export type Translation = {
  /** The dialect under which manifests are stored: `kubernetes`. */
  readonly name: string
  readonly fields: Fields
  /** For documents. */
  readonly rules?: MergeRules
  /**
   * The spec that a complete document asks for. It takes names that the dialect lacks from `current`, such as that of a container, and
   * leaves out optional fields that have their default value. Throws a Failure that names the document's field.
   */
  read(document: Json, current: WorkloadSpec | null): WorkloadSpec
  /** Of a document that `read` takes: what has no effect because of its value, not of its field. A sentence each. Absent: nothing. */
  warningsOf?(document: Json): readonly string[]
  /** The shortest document that describes the spec, as far as the dialect can. */
  write(spec: WorkloadSpec): Json
  /** Mends references within a merged document, where clients have other names than `written`, what `write` made. Absent: there are none. */
  repair?(merged: Json, written: Json): Json
}

/** The part of a workload's row that the rule needs. */
export type Row = { readonly spec: WorkloadSpec; readonly manifests?: Readonly<Record<string, string>> }

/** Lists of maps without a name. Each needs a rule below, or the compiler names it. */
type UnnamedLists<Value, Path extends string = ''> = Value extends readonly (infer Item)[]
  ? Item extends object
    ? (Item extends { readonly name: string } ? never : Path) | UnnamedLists<Item, `${Path}[]`>
    : never
  : Value extends object
    ? {
        [Name in keyof Value & string]: UnnamedLists<
          NonNullable<Value[Name]>,
          Path extends '' ? Name : `${Path}.${Name}`
        >
      }[keyof Value & string]
    : never

/** How two versions of a spec are merged. Lists of texts that are sets, not sequences, need a rule too. */
const SPEC_RULES = mergeRules({
  'place.constraints': byValue,
  'place.anyOf': byValue,
  'place.anyOf[]': byValue,
  'place.podAffinity': byValue,
  'place.podAffinity[].selector': byValue,
  'place.tolerations': byValue,
  sites: byFields('host', 'path', 'isExact', 'pathPattern'),
  'sites[].rules': 'atomic',
  'pod.containers[].envFrom': byValue,
  'pod.containers[].mounts[].source.projected': 'atomic',
  'pod.containers[].mounts': byFields('path'),
  'pod.containers[].downloads': byFields('url'),
  'pod.containers[].security.devices': byFields('path'),
} satisfies Record<UnnamedLists<WorkloadSpec>, MergeRule> & Partial<Record<SpecPath, MergeRule>>)

export const mergeSpecs = (base: WorkloadSpec, ours: WorkloadSpec, theirs: WorkloadSpec): WorkloadSpec =>
  merge(base as Json, ours as Json, theirs as Json, SPEC_RULES) as WorkloadSpec

/** Rows never change, so each is merged once: a list may show thousands. */
const shownDocuments = new WeakMap<Translation, WeakMap<Row, Shown>>()

type Shown = { readonly document: Json; readonly isManifest: boolean }

const shownOf = (translation: Translation): WeakMap<Row, Shown> => {
  const known = shownDocuments.get(translation) ?? new WeakMap<Row, Shown>()
  shownDocuments.set(translation, known)
  return known
}

const shownBy = (translation: Translation, row: Row): Shown => {
  const known = shownOf(translation)
  const shown = known.get(row) ?? updatedManifest(translation, row)
  known.set(row, shown)
  return shown
}

/** What a GET returns, before the dialect adds its output. Callers don't change it. */
export const renderDocument = (translation: Translation, row: Row): Json => shownBy(translation, row).document

/** Whether nothing that the dialect shows has changed since its last document. */
export const isAsWritten = (translation: Translation, row: Row): boolean =>
  shownBy(translation, row).isManifest

/**
 * A new workload shows the document that it was made of, so the answer to its client takes no further translation. `present`: as for
 * `acceptDocument`.
 */
export const cacheDocument = (
  translation: Translation,
  row: Row,
  { spec, manifest: { dialect, text } }: Accepted['change'],
  present = row.spec,
): void => {
  if (row.manifests?.[dialect] === text && isSame(present, spec))
    shownOf(translation).set(row, { document: JSON.parse(text) as Json, isManifest: true })
}

const updatedManifest = ({ name, rules, read, ...dialect }: Translation, { spec, manifests }: Row): Shown => {
  const write = (each: WorkloadSpec): Json => dialect.write(withSortedMaps(each))
  const written = write(spec)
  const text = manifests?.[name]
  if (text === undefined) return { document: written, isManifest: false }
  const manifest = JSON.parse(text) as Json
  let asked: WorkloadSpec
  try {
    asked = read(manifest, spec)
  } catch (thrown) {
    // Another version of the program took this document. The workload can still be shown.
    if (thrown instanceof Failure) return { document: written, isManifest: false }
    throw thrown
  }
  const base = write(asked)
  const merged = merge(base, manifest, written, rules)
  return { document: dialect.repair?.(merged, written) ?? merged, isManifest: isSame(base, written) }
}

/** Maps have no order. Without one, a list that `write` makes of a map would seem to change. */
const withSortedMaps = <Value>(value: Value): Value => {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(withSortedMaps) as Value
  const entries = Object.entries(value).sort(([a], [b]) => compareText(a, b))
  return Object.fromEntries(entries.map(([name, inner]) => [name, withSortedMaps(inner)])) as Value
}

export type Accepted = {
  /** For the command `workload/Apply`. */
  readonly change: {
    readonly spec: WorkloadSpec
    readonly manifest: { readonly dialect: string; readonly text: string }
  }
  /** For the client: fields of its document that have no effect. */
  readonly warnings: readonly string[]
}

/**
 * What a complete document changes; `row` is null for a new workload. Throws E_INVALID in the words of the document. A patch is
 * applied to the shown document first. `applyComputed` submits the result. `present`: the spec of the row without what no document describes.
 */
export const acceptDocument = (
  translation: Translation,
  row: Row | null,
  received: Json,
  present = row?.spec ?? null,
): Accepted => {
  const { document, warnings, rejections } = reviewFields(translation.fields, received)
  assertEnforceable({ rejections: findNewRejections(rejections, () => storedRejections(translation, row)) })
  const asked = translation.read(document, present)
  const spec =
    row === null || present === null
      ? asked
      : withNonRoot(
          mergeSpecs(translation.read(renderDocument(translation, row), present), present, asked),
          asked,
          findUnenforcedNonRoot(translation, row),
        )
  if (rejections.length > 0 && !sameTemplate(spec.pod, present!.pod)) assertEnforceable({ rejections })
  const problems = validateSpec(spec)
  if (problems.length > 0) throw new InvalidDocument(translation, problems)
  const manifest = { dialect: translation.name, text: JSON.stringify(document) }
  return {
    change: { spec, manifest },
    warnings: limitWarnings([...rejections, ...warnings, ...(translation.warningsOf?.(document) ?? [])]),
  }
}

const isNonRoot = ({ pod }: WorkloadSpec, container: string): boolean =>
  pod.containers.some(({ name, security }) => name === container && security?.runAsNonRoot)

/** Containers with `runAsNonRoot` in the manifest only, as versions before protocol 5 stored it. */
const findUnenforcedNonRoot = (translation: Translation, { spec, manifests }: Row): readonly string[] => {
  const text = manifests?.[translation.name]
  if (!text?.includes('runAsNonRoot')) return []
  const written = translation.read(JSON.parse(text) as Json, spec)
  return spec.pod.containers
    .map(({ name }) => name)
    .filter(name => isNonRoot(written, name) && !isNonRoot(spec, name))
}

/** A merge takes the setting of those containers for unchanged, and would leave it unenforced. */
const withNonRoot = (
  spec: WorkloadSpec,
  requested: WorkloadSpec,
  unenforced: readonly string[],
): WorkloadSpec => {
  const containers = spec.pod.containers.map(container =>
    unenforced.includes(container.name) && isNonRoot(requested, container.name)
      ? { ...container, security: { ...container.security, runAsNonRoot: true as const } }
      : container,
  )
  return { ...spec, pod: { ...spec.pod, containers } }
}

const storedRejections = ({ name, fields }: Translation, row: Row | null): readonly string[] => {
  const text = row?.manifests?.[name]
  return text === undefined ? [] : reviewFields(fields, JSON.parse(text) as Json).rejections
}

/** A sentence for each setting of the row's manifest that has no effect. */
export const reviewManifest = (translation: Translation, row: Row): readonly string[] => {
  const text = row.manifests?.[translation.name]
  if (text === undefined) return []
  const manifest = JSON.parse(text) as Json
  const { warnings, rejections } = reviewFields(translation.fields, manifest)
  const unenforced = rejections.map(rejection => `Not enforced: ${rejection}`)
  try {
    if (findUnenforcedNonRoot(translation, row).length > 0)
      unenforced.push('Not enforced: runAsNonRoot, until the object is changed')
    return limitWarnings([...unenforced, ...warnings, ...(translation.warningsOf?.(manifest) ?? [])])
  } catch (thrown) {
    if (!(thrown instanceof Failure)) throw thrown
    return [...unenforced, `This version would reject its document: ${thrown.message}`]
  }
}

/** The spec that a document asks for is wrong. */
export class InvalidDocument extends Failure {
  /** `path`: of the field in the document. */
  readonly problems: readonly Problem[]

  constructor({ fields }: Translation, problems: readonly Problem[]) {
    const named = problems.map(({ path, message }) => ({
      path: findDocumentPath(fields, path) ?? path,
      message,
    }))
    const message = named.map(problem => `${problem.path}: ${problem.message}`).join('\n')
    super('E_INVALID', { message, why: 'the workload has not been changed' })
    this.problems = named
  }
}
