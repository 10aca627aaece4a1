/**
 * Lets clients of several APIs (dialects) share one workload, by three-way merges. The last document that each API
 * wrote is stored as that API's manifest. A read returns the manifest, updated with the fields that have changed since.
 * A write changes only the fields that differ from what a read would return.
 */
import {
  compareText,
  isMounted,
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

/** How a dialect translates between its documents and workload specs. `read` and `write` are pure. */
export type Translation = {
  /** The dialect name under which manifests are stored, such as `kubernetes`. */
  readonly name: string
  readonly fields: Fields
  /** The merge rules for this dialect's documents. */
  readonly rules?: MergeRules
  /**
   * Translates a complete document to a spec. Names that the dialect lacks, such as a container's, come from `current`.
   * Optional fields with their default value are omitted. Throws a Failure that names the document's field.
   */
  read(document: Json, current: WorkloadSpec | null): WorkloadSpec
  /**
   * Returns one warning for each setting that is ignored because of its value rather than its field. Called only for
   * documents that `read` accepts.
   */
  warningsOf?(document: Json): readonly string[]
  /** Returns the shortest document that describes the spec, as far as the dialect can express it. */
  write(spec: WorkloadSpec): Json
  /**
   * Repairs references within a merged document, where the client's names differ from those in `written`, the output of
   * `write`. Absent if the dialect has no such references.
   */
  repair?(merged: Json, written: Json): Json
}

/** The fields of a stored workload that this file needs. */
export type Row = { readonly spec: WorkloadSpec; readonly manifests?: Readonly<Record<string, string>> }

/** The paths of all lists of maps that have no `name` field. The compiler requires a rule in `SPEC_RULES` for each. */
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

/** The merge rules for specs. A list of strings also needs a rule if it is a set rather than a sequence. */
const SPEC_RULES = mergeRules({
  'place.constraints': byValue,
  'place.anyOf': byValue,
  'place.anyOf[]': byValue,
  'place.podAffinity': byValue,
  'place.podAffinity[].selector': byValue,
  'place.tolerations': byValue,
  sites: byFields('host', 'path', 'isExact', 'pathPattern'),
  'sites[].rules': 'atomic',
  volumePolicies: byFields('volume', 'perSlot'),
  'pod.containers[].envFrom': byValue,
  'pod.containers[].mounts[].source.projected': 'atomic',
  'pod.containers[].mounts': byFields('path'),
  'pod.containers[].downloads': byFields('url'),
  'pod.containers[].security.devices': byFields('path'),
} satisfies Record<UnnamedLists<WorkloadSpec>, MergeRule> & Partial<Record<SpecPath, MergeRule>>)

export const mergeSpecs = (base: WorkloadSpec, ours: WorkloadSpec, theirs: WorkloadSpec): WorkloadSpec =>
  withoutUnmountedPolicies(merge(base as Json, ours as Json, theirs as Json, SPEC_RULES) as WorkloadSpec)

/** A client that cannot see a volume's policy may remove the volume's mount. */
const withoutUnmountedPolicies = (spec: WorkloadSpec): WorkloadSpec => {
  if (spec.volumePolicies === undefined) return spec
  const { volumePolicies: all, ...others } = spec
  const volumePolicies = all.filter(declared => isMounted(spec.pod, declared))
  return volumePolicies.length === 0 ? others : { ...others, volumePolicies }
}

/** Caches the rendered document per row. Rows are immutable, and one list request may render thousands. */
const caches = new WeakMap<Translation, WeakMap<Row, Rendered>>()

type Rendered = {
  readonly document: Json
  readonly isManifest: boolean
  /** The translation of `document`, if it is known to equal the row's spec. The next write then need not repeat it. */
  readonly spec?: WorkloadSpec
}

const cacheOf = (translation: Translation): WeakMap<Row, Rendered> => {
  const cache = caches.get(translation) ?? new WeakMap<Row, Rendered>()
  caches.set(translation, cache)
  return cache
}

const render = (translation: Translation, row: Row): Rendered => {
  const cache = cacheOf(translation)
  const rendered = cache.get(row) ?? updatedManifest(translation, row)
  cache.set(row, rendered)
  return rendered
}

/** Returns the document for a GET, before the dialect adds its output fields. Callers must not mutate it. */
export const renderDocument = (translation: Translation, row: Row): Json => render(translation, row).document

/** Whether no field that the dialect shows has changed since its last write. */
export const isAsWritten = (translation: Translation, row: Row): boolean =>
  render(translation, row).isManifest

/**
 * Primes the cache with the document that a write has just stored, so that the response needs no further translation.
 * It does nothing if the spec has more than the document describes. `current` is as in `acceptDocument`.
 */
export const cacheDocument = (
  translation: Translation,
  row: Row,
  { change: { manifest }, desired }: Accepted,
  current = row.spec,
): void => {
  if (row.manifests?.[manifest.dialect] === manifest.text && isSame(current, desired))
    cacheOf(translation).set(row, { document: parseManifest(manifest.text), isManifest: true, spec: desired })
}

let lastParsed: { readonly text: string; readonly document: Json } = { text: 'null', document: null }

/** Remembers the last result, because one request parses a manifest for several purposes. Callers must not mutate it. */
export const parseManifest = (text: string): Json => {
  if (text !== lastParsed.text) lastParsed = { text, document: JSON.parse(text) as Json }
  return lastParsed.document
}

const updatedManifest = (
  { name, rules, read, ...dialect }: Translation,
  { spec, manifests }: Row,
): Rendered => {
  const write = (each: WorkloadSpec): Json => dialect.write(withSortedMaps(each))
  const text = manifests?.[name]
  if (text === undefined) return { document: write(spec), isManifest: false }
  const manifest = parseManifest(text)
  let desired: WorkloadSpec
  try {
    desired = read(manifest, spec)
  } catch (thrown) {
    // Another Tutti version accepted this manifest and this one does not. The workload is rendered from its spec alone.
    if (thrown instanceof Failure) return { document: write(spec), isManifest: false }
    throw thrown
  }
  // The common case: only this dialect writes the workload, so there is nothing to merge.
  if (dialect.repair === undefined && isSame(desired, spec))
    return { document: manifest, isManifest: true, spec: desired }
  const [base, written] = [write(desired), write(spec)]
  const merged = merge(base, manifest, written, rules)
  return { document: dialect.repair?.(merged, written) ?? merged, isManifest: isSame(base, written) }
}

/**
 * Sorts map keys recursively. Otherwise a list that `write` derives from a map would appear to change with the key
 * order.
 */
const withSortedMaps = <Value>(value: Value): Value => {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(withSortedMaps) as Value
  const entries = Object.entries(value).sort(([a], [b]) => compareText(a, b))
  return Object.fromEntries(entries.map(([name, inner]) => [name, withSortedMaps(inner)])) as Value
}

export type Accepted = {
  /** The fields for the `workload/Apply` command. */
  readonly change: {
    readonly spec: WorkloadSpec
    readonly manifest: { readonly dialect: string; readonly text: string }
  }
  /** The spec that the document describes, before the merge with other clients' fields. */
  readonly desired: WorkloadSpec
  /** Warnings for the client about fields that have no effect. */
  readonly warnings: readonly string[]
}

/**
 * Computes the change that a complete document requests; `applyComputed` submits it. `row` is null for a new workload.
 * A patch must first be applied to the rendered document. `current` is the row's spec without the fields that no
 * document describes. Throws E_INVALID with the document's field names.
 */
export const acceptDocument = (
  translation: Translation,
  row: Row | null,
  received: Json,
  current = row?.spec ?? null,
): Accepted => {
  const { document, warnings, rejections } = reviewFields(translation.fields, received)
  assertEnforceable({ rejections: findNewRejections(rejections, () => storedRejections(translation, row)) })
  const desired = translation.read(document, current)
  const spec =
    row === null || current === null
      ? desired
      : withNonRoot(
          mergeSpecs(readRendered(translation, row, current), current, desired),
          desired,
          findUnenforcedNonRoot(translation, row),
        )
  if (rejections.length > 0 && !sameTemplate(spec.pod, current!.pod)) assertEnforceable({ rejections })
  const problems = validateSpec(spec)
  if (problems.length > 0) throw new InvalidDocument(translation, problems)
  const manifest = { dialect: translation.name, text: JSON.stringify(document) }
  return {
    change: { spec, manifest },
    desired,
    warnings: limitWarnings([...rejections, ...warnings, ...(translation.warningsOf?.(document) ?? [])]),
  }
}

/** Translates the document that a client would have read. It is the base of the three-way merge. */
const readRendered = (translation: Translation, row: Row, current: WorkloadSpec): WorkloadSpec => {
  const { document, spec } = render(translation, row)
  return spec !== undefined && isSame(spec, current) ? spec : translation.read(document, current)
}

const isNonRoot = ({ pod }: WorkloadSpec, container: string): boolean =>
  pod.containers.some(({ name, security }) => name === container && security?.runAsNonRoot)

/**
 * Lists the containers that have `runAsNonRoot` in the manifest but not in the spec, as versions before protocol 5
 * stored it.
 */
const findUnenforcedNonRoot = (translation: Translation, { spec, manifests }: Row): readonly string[] => {
  const text = manifests?.[translation.name]
  if (!text?.includes('runAsNonRoot')) return []
  const written = translation.read(JSON.parse(text) as Json, spec)
  return spec.pod.containers
    .map(({ name }) => name)
    .filter(name => isNonRoot(written, name) && !isNonRoot(spec, name))
}

/**
 * Sets `runAsNonRoot` for the `unenforced` containers. The merge sees that setting as unchanged, and would leave it
 * unenforced.
 */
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

/** Returns one message for each setting in the row's manifest that has no effect. */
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

/** The error for a document that translates to an invalid spec. */
export class InvalidDocument extends Failure {
  /** Each problem's `path` is that of the field in the document, not in the spec. */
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
