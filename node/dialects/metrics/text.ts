/** The text format that Prometheus reads. */

export type Sample = {
  readonly labels?: Readonly<Record<string, string>>
  /** Null: unknown, so there is no sample. */
  readonly value: number | boolean | null
  /** Of a histogram: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string
}

/** All samples of one name. */
export type Family = {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly samples: readonly Sample[]
}

export const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

const escaped = (text: string): string =>
  text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')

const labelsText = (labels: Readonly<Record<string, string>>): string => {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

export const metricsText = (families: readonly Family[]): string =>
  families
    .map(family => ({ ...family, samples: family.samples.filter(({ value }) => value !== null) }))
    .filter(({ samples }) => samples.length > 0)
    .flatMap(({ name, type, help, samples }) => [
      `# HELP ${name} ${help}`,
      `# TYPE ${name} ${type}`,
      ...samples.map(
        ({ labels = {}, value, suffix = '' }) => `${name}${suffix}${labelsText(labels)} ${Number(value)}`,
      ),
    ])
    .join('\n')
    .concat('\n')

type Value = Sample['value']

/** Names of sums end so, as Prometheus wants them. */
const typeOf = (name: string): Family['type'] => (name.endsWith('_total') ? 'counter' : 'gauge')

/** A family with one sample. */
export const figure = (name: string, help: string, value: Value): Family => ({
  name,
  type: typeOf(name),
  help,
  samples: [{ value }],
})

/** A family for each row, with a sample for each item. */
export const familiesOf = <Item>(
  items: readonly Item[],
  labelsOf: (item: Item) => Readonly<Record<string, string>>,
  rows: readonly (readonly [name: string, help: string, read: (item: Item) => Value])[],
): readonly Family[] =>
  rows.map(([name, help, read]) => ({
    name,
    type: typeOf(name),
    help,
    samples: items.map(item => ({ labels: labelsOf(item), value: read(item) })),
  }))
