/** The CPU, memory and request charts of a node, workload or site, from the history that the nodes have recorded. */
import { signal } from '@preact/signals'
import type { UsageHistoryView, UsageSeriesView } from '../../../node/dialects/native/schema/usage-history.ts'
import { bytes } from '../../output/time.ts'
import { Problem } from '../parts/inline.tsx'
import { useList } from '../parts/polling.ts'
import type { Values } from './scales.ts'
import { TimeChart, type Unit } from './time-chart.tsx'

const REFRESH_MS = 15_000
/** A shorter history is padded, so that its first values do not span the whole chart. */
const STEPS_MIN = 15
const MISSING_NAMED_MAX = 3
const RANGES = [
  { minutes: 60, title: '1 hour' },
  { minutes: 360, title: '6 hours' },
] as const

const { format: formatCount } = new Intl.NumberFormat('en', {
  notation: 'compact',
  maximumSignificantDigits: 3,
})
const CORES: Unit = {
  name: 'cores',
  base: 10,
  topMin: 10,
  format: millis => `${Number((millis / 1_000).toFixed(millis < 100 ? 3 : 2))}`,
}
const BYTES: Unit = { name: '', base: 2, topMin: 1_048_576, format: bytes }
const REQUESTS: Unit = { name: 'per minute', base: 10, topMin: 10, format: formatCount }

/** The selected range applies to all pages. */
const rangeMinutes = signal<number>(360)

type Usage = { readonly cpuMillis: number | null; readonly memoryBytes: number | null }

type Props = Pick<UsageSeriesView, 'kind' | 'name'> & {
  readonly title: string
  readonly capacity?: { readonly cpuMillis: number; readonly memoryBytes: number }
  readonly current?: Usage | undefined
}

const formatMissing = (missing: UsageHistoryView['missing']): string => {
  const named = missing
    .flatMap(({ node, reason }) => (node === null ? [] : [`${node} (${reason})`]))
    .slice(0, MISSING_NAMED_MAX)
  const others = missing.length - named.length
  const rest = others === 0 ? [] : [`${others} unavailable ${others === 1 ? 'node' : 'nodes'}`]
  return `The history lacks the share of ${[...named, ...rest].join(', ')}.`
}

const Charts = ({
  history,
  series,
  capacity,
  current,
}: Pick<Props, 'capacity' | 'current'> & {
  readonly history: UsageHistoryView
  readonly series: UsageSeriesView
}) => {
  const { kind, cpuMillis, memoryBytes, requests, errors } = series
  const firstKnown = requests.findIndex((count, at) => count !== null || memoryBytes[at] !== null)
  const latest = requests.length - STEPS_MIN
  const from = Math.max(
    0,
    requests.length - rangeMinutes.value,
    firstKnown < 0 ? latest : Math.min(firstKnown, latest),
  )
  // A value is drawn at the end of its step.
  const time = { stepMs: history.stepMs, firstMs: history.startMs + (from + 1) * history.stepMs }
  const cut = (values: Values): Values => values.slice(from)
  const hasRequests =
    kind === 'site' || requests.some(count => (kind === 'node' ? (count ?? 0) > 0 : count !== null))
  return (
    <div class="time-charts">
      {kind !== 'site' && (
        <>
          <TimeChart
            title="CPU"
            unit={CORES}
            {...time}
            values={cut(cpuMillis)}
            current={current?.cpuMillis}
            {...(capacity && { limit: capacity.cpuMillis })}
          />
          <TimeChart
            title="Memory"
            unit={BYTES}
            {...time}
            values={cut(memoryBytes)}
            current={current?.memoryBytes}
            {...(capacity && { limit: capacity.memoryBytes })}
          />
        </>
      )}
      {hasRequests && (
        <TimeChart title="Requests" unit={REQUESTS} {...time} values={cut(requests)} errors={cut(errors)} />
      )}
    </div>
  )
}

export const UsageCharts = ({ kind, name, title, ...live }: Props) => {
  const [path, query] =
    kind === 'node'
      ? [`stats/nodes/${encodeURIComponent(name)}/history`, {}]
      : ['stats/history', { [kind]: name }]
  const { items, problem } = useList<UsageHistoryView>(path, query, REFRESH_MS)
  const history = items?.[0]
  // After a change of page, the previous response is still there.
  const series = history?.series.find(each => each.name === name)
  return (
    <>
      <header class="usage-bar">
        <h2>{title}</h2>
        <div class="actions">
          {RANGES.map(({ minutes, title: range }) => (
            <button
              key={minutes}
              type="button"
              aria-pressed={minutes === rangeMinutes.value}
              onClick={() => {
                rangeMinutes.value = minutes
              }}
            >
              {range}
            </button>
          ))}
        </div>
      </header>
      {problem && <Problem problem={problem} />}
      {history && series && (
        <>
          {history.missing.length > 0 && <p class="news">{formatMissing(history.missing)}</p>}
          <Charts history={history} series={series} {...live} />
        </>
      )}
    </>
  )
}
