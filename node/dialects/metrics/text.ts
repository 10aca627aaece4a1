/** The Prometheus text exposition format. */

export type Sample = {
  readonly labels?: Readonly<Record<string, string>>
  /** Null if the value is unknown. The sample is then omitted. */
  readonly value: number | boolean | null
  /** The suffix of a histogram's sample: `_bucket`, `_sum` or `_count`. */
  readonly suffix?: string
}

/** A metric family: all samples with one metric name. */
export type Family = {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  /** The labels of its samples, known even while there is no sample. */
  readonly labelNames: readonly string[]
  readonly samples: readonly Sample[]
}

export const CONTENT_TYPE = 'text/plain; version=0.0.4; charset=utf-8'

const escaped = (text: string): string =>
  text.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n')

const formatLabels = (labels: Readonly<Record<string, string>>): string => {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escaped(value)}"`)
  return pairs.length === 0 ? '' : `{${pairs.join(',')}}`
}

export const formatMetrics = (families: readonly Family[]): string =>
  families
    .map(family => ({ ...family, samples: family.samples.filter(({ value }) => value !== null) }))
    .filter(({ samples }) => samples.length > 0)
    .flatMap(({ name, type, help, samples }) => [
      `# HELP ${name} ${help}`,
      `# TYPE ${name} ${type}`,
      ...samples.map(
        ({ labels = {}, value, suffix = '' }) => `${name}${suffix}${formatLabels(labels)} ${Number(value)}`,
      ),
    ])
    .join('\n')
    .concat('\n')

type Value = Sample['value']

/** By Prometheus convention, the names of counters end with `_total`. */
const typeOf = (name: string): Family['type'] => (name.endsWith('_total') ? 'counter' : 'gauge')

/** Builds a metric family with a single sample. */
export const metric = (name: string, help: string, value: Value): Family => ({
  name,
  type: typeOf(name),
  help,
  labelNames: [],
  samples: [{ value }],
})

/** Builds a metric family for each row, with a sample for each item. `labels` reads each label from an item. */
export const familiesOf = <Item>(
  items: readonly Item[],
  labels: Readonly<Record<string, (item: Item) => string>>,
  rows: readonly (readonly [name: string, help: string, read: (item: Item) => Value])[],
): readonly Family[] => {
  const labelled = items.map(item => ({
    item,
    labels: Object.fromEntries(Object.entries(labels).map(([name, read]) => [name, read(item)])),
  }))
  return rows.map(([name, help, read]) => ({
    name,
    type: typeOf(name),
    help,
    labelNames: Object.keys(labels),
    samples: labelled.map(({ item, labels }) => ({ labels, value: read(item) })),
  }))
}
