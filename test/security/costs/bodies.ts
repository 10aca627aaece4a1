/** Generates costly request bodies: some that exceed the limits, and real documents with one field grown to just below them. */
import { isMap, type Json } from '../../../node/api/manifests/json.ts'
import { IMAGE } from './documents.ts'

export type Body = {
  readonly name: string
  readonly content: Buffer
  /** The content type. Defaults to JSON. */
  readonly type?: string
}

const KIB = 1024
/** Just below the smallest limit of any API. */
const FITTING_BYTES = 1_000 * KIB

const body = (name: string, text: string): Body => ({ name, content: Buffer.from(text) })

const repeated = (text: string, bytes: number): string => text.repeat(Math.floor(bytes / text.length))

const numbered = (count: number, item: (number: number) => string, separator = ','): string =>
  Array.from({ length: count }, (_, number) => item(number)).join(separator)

/** Larger than any API accepts. */
export const OVERSIZED: Body = body('20 MiB of text', `{"text":"${'x'.repeat(20 * KIB * KIB)}"}`)

export const EXCESSIVE: readonly Body[] = [
  OVERSIZED,
  body('nested lists', `${'['.repeat(100_000)}${']'.repeat(100_000)}`),
  body('nested maps', `${'{"a":'.repeat(20_000)}1${'}'.repeat(20_000)}`),
  body('a list of empty maps', `{"items":[${'{},'.repeat(100_000)}{}]}`),
]

const typed = (type: string, bodies: readonly Body[]): readonly Body[] =>
  bodies.map(each => ({ ...each, type }))

const YAML_HEAD = 'apiVersion: v1\nkind: ConfigMap\nmetadata: {name: yaml}\n'

/** YAML bodies for the Kubernetes API. */
export const YAML_BODIES: readonly Body[] = [
  body('nested block lists', `${repeated('- ', FITTING_BYTES)}a`),
  body('nested flow lists', repeated('[', FITTING_BYTES)),
  body(
    'aliases of aliases',
    `a0: &a0 [x]\n${numbered(40, n => `a${n + 1}: &a${n + 1} [*a${n}, *a${n}]`, '\n')}`,
  ),
  body(
    'merges of merges',
    `a0: &a0 {x: 1}\n${numbered(40, n => `a${n + 1}: &a${n + 1} {<<: [*a${n}, *a${n}]}`, '\n')}`,
  ),
  body('aliases of a long text', `a: &a ${'x'.repeat(FITTING_BYTES)}\nb: [${numbered(90, () => '*a')}]`),
  body('many keys', `${YAML_HEAD}data:\n${numbered(3_200, n => `  k${n}: v`, '\n')}`),
  body('too many keys', `${YAML_HEAD}data:\n${numbered(80_000, n => `  k${n}: v`, '\n')}`),
  body('many mistakes', repeated('a: b: ]\n', FITTING_BYTES / 2)),
  body('many bad escapes', `a: "${repeated('\\q', 250 * KIB)}"`),
  body('many lines', `${YAML_HEAD}data:\n  a: |\n${'    x\n'.repeat(49_000)}`),
  body('a long quoted text', `${YAML_HEAD}data:\n  a: "${repeated('x ', 250 * KIB)}"`),
  body('a long number', `a: ${repeated('1', FITTING_BYTES)}:x`),
]

/** Protobuf fields 1 and 2, each empty, repeated many times. */
const REPEATED_FIELDS = repeated('\x0a\x00\x12\x00', 3 * FITTING_BYTES)

export const OTHER_ENCODINGS: readonly Body[] = [
  ...typed('application/x-protobuf', [body('repeated protobuf fields', REPEATED_FIELDS)]),
  ...typed('application/vnd.kubernetes.protobuf', [
    body('repeated protobuf fields', `k8s\0${REPEATED_FIELDS}`),
  ]),
  ...typed('application/x-www-form-urlencoded', [body('many form fields', repeated('a=1&', FITTING_BYTES))]),
]

const containers = (list: string): string => `{"spec":{"template":{"spec":{"containers":[${list}]}}}}`
const VARIABLES = numbered(1_990, n => `{"name":"V${n}"}`)
const ZEROS = numbered(9_000, () => '0')

/** Patches for a Deployment whose container is `main`. */
export const PATCHES: readonly Body[] = [
  ...typed('application/json-patch+json', [
    body(
      'copies of copies',
      `[${numbered(7_000, n => `{"op":"copy","from":"/spec","path":"/spec/c${n}"}`)}]`,
    ),
    body(
      'a test of long lists',
      `[{"op":"add","path":"/a","value":[${ZEROS}]},{"op":"test","path":"/a","value":[${ZEROS.replaceAll('0', '1')}]}]`,
    ),
    body(
      'moves that nest',
      `[${numbered(2_400, () => '{"op":"add","path":"/b","value":{}},{"op":"move","from":"/spec","path":"/b/a"},{"op":"move","from":"/b","path":"/spec"}')}]`,
    ),
  ]),
  ...typed('application/strategic-merge-patch+json', [
    body(
      'many variables',
      containers(`{"name":"main","env":[${VARIABLES}],"$setElementOrder/env":[${VARIABLES}]}`),
    ),
    body(
      'one container many times',
      containers(`{"name":"main","env":[${VARIABLES}]},${numbered(1_990, () => '{"name":"main","env":[]}')}`),
    ),
    body(
      'a long key above many fields',
      containers(`{"name":"${'x'.repeat(FITTING_BYTES)}","env":[${VARIABLES}]}`),
    ),
  ]),
  ...typed('application/merge-patch+json', [
    body(
      'many containers with many variables',
      containers(
        numbered(
          20,
          n =>
            `{"name":"c${n}","image":"${IMAGE}","env":[${numbered(160, v => `{"name":"V${v}","value":"1"}`)}]}`,
        ),
      ),
    ),
    body(
      'a long name above many fields',
      `{"metadata":{"managedFields":[{"operation":"Update","fieldsV1":{"${'x'.repeat(FITTING_BYTES)}":{${numbered(9_000, n => `"f:${n}":{}`)}}}}]}}`,
    ),
  ]),
]

/** Long enough that quadratic work takes seconds. */
const PUMPED_BYTES = 50 * KIB
/** Strings that regular expressions typically repeat over (ReDoS). A suffix makes the match fail late. */
const PUMPS = ['1', ' ', '/', '-', '{{'] as const
/** List lengths just within the limits for a workload, and for a request body. */
const lengthsFor = (isListOfMaps: boolean): readonly number[] => [990, isListOfMaps ? 1_990 : 9_990]
const VALUES_MAX = 29_000

/** Each is rejected, with a suggestion of the nearest known field. */
const PROTECTIVE_FIELDS = Object.fromEntries(
  Array.from({ length: 7_000 }, (_, number) => [`security-${'x'.repeat(110)}${number}`, 1]),
)

const countValues = (value: Json): number =>
  typeof value === 'object' && value !== null
    ? Object.values(value).reduce<number>((sum, inner) => sum + countValues(inner), 1)
    : 1

/** A copy that differs from its siblings in its names and ports. */
const distinct = (value: Json, number: number): Json => {
  if (typeof value === 'string') return `${value}${number}`
  if (!isMap(value)) return value
  const entries = Object.entries(value).map(([name, inner]) => {
    if (/port$/i.test(name) && typeof inner === 'number') return [name, inner + number]
    return [name, /(name|id|key|path|target)$/i.test(name) ? distinct(inner, number) : inner]
  })
  return Object.fromEntries(entries)
}

function* growths(value: Json, path: string): Generator<readonly [name: string, grown: Json]> {
  if (typeof value === 'string') {
    yield [`${path} as long as fits`, `${value}${repeated('a', FITTING_BYTES)}`]
    for (const pump of PUMPS)
      yield [`${path} with many "${pump}"`, `${value}${repeated(pump, PUMPED_BYTES)}!\n!`]
  }
  if (typeof value !== 'object' || value === null) return
  const entries = Object.entries(value)
  const [firstName, first] = entries[0] ?? ['', null]
  // Extra fields next to a nested document are merely unknown fields, which the top level already covers.
  const isWrapper = path !== '' && isMap(value) && countValues(first) > 1
  for (const lengthMax of isWrapper ? [] : lengthsFor(Array.isArray(value) && isMap(first))) {
    const length = Math.min(
      lengthMax,
      Math.floor(VALUES_MAX / countValues(first)),
      Math.floor(FITTING_BYTES / (JSON.stringify(first).length + firstName.length + 20)),
    )
    const added = Array.from(
      { length },
      (_, number) => [`${firstName}${number}`, distinct(first, number)] as const,
    )
    const grown = Array.isArray(value)
      ? added.map(([, item]) => item)
      : { ...value, ...Object.fromEntries(added) }
    yield [`${path} with ${length} entries`, grown]
  }
  if (isMap(value) && path === '')
    yield ['many unknown protective fields', { ...value, ...PROTECTIVE_FIELDS }]
  for (const [key, inner] of entries)
    for (const [name, grown] of growths(inner, `${path}.${key}`))
      yield [name, Array.isArray(value) ? value.with(Number(key), grown) : { ...value, [key]: grown }]
}

/** Yields a variant of the document for each way to grow one of its strings, lists or maps. */
export function* grownBodies(document: Json): Generator<Body> {
  for (const [name, grown] of growths(document, '')) yield body(name, JSON.stringify(grown))
}
