/**
 * A line chart over time. The SVG stretches to any width, so the labels are HTML around it. The pointer or the arrow
 * keys select a time, whose values the caption then shows.
 */
import { useState } from 'preact/hooks'
import { day } from '../../output/time.ts'
import { findTimeTicks, roundUp, splitAtGaps, type Values } from './scales.ts'

export type Unit = {
  /** Follows a value in the caption, such as `cores`. */
  readonly name: string
  readonly base: 2 | 10
  /** The lowest axis maximum, so that noise around zero stays flat. */
  readonly topMin: number
  format(value: number): string
}

type Props = {
  readonly title: string
  readonly unit: Unit
  /** The time of the first value. */
  readonly firstMs: number
  readonly stepMs: number
  readonly values: Values
  /** The part of `values` that failed, drawn as a second line. */
  readonly errors?: Values
  /** The capacity, which becomes the axis maximum. */
  readonly limit?: number
  /** A live value, which the caption prefers to the last one. */
  readonly current?: number | null | undefined
}

const SIZE = 100

const formatTime = (ms: number): string => day(new Date(ms).toISOString()).slice(-5)

const Line = ({
  values,
  top,
  kind,
}: {
  readonly values: Values
  readonly top: number
  readonly kind: string
}) => (
  <g class={kind}>
    {splitAtGaps(values).flatMap(run => {
      const xs = run.map(([at]) => ((at * SIZE) / (values.length - 1)).toFixed(2))
      const points = run
        .map(([, value], at) => `${xs[at]},${(SIZE - (value / top) * SIZE).toFixed(2)}`)
        .join(' ')
      // A line of no length with round caps draws a lone value as a dot.
      if (run.length === 1) return [<polyline key={xs[0]} class="dot" points={`${points} ${points}`} />]
      return [
        <polygon key={`area ${xs[0]}`} points={`${xs[0]},${SIZE} ${points} ${xs.at(-1)},${SIZE}`} />,
        <polyline key={xs[0]} points={points} />,
      ]
    })}
  </g>
)

export const TimeChart = ({ title, unit, firstMs, stepMs, values, errors, limit, current }: Props) => {
  const [selected, select] = useState<number | null>(null)
  const last = values.length - 1
  const at = Math.min(selected ?? last, last)
  const known = values.filter(value => value !== null)
  const peak = Math.max(0, ...known)
  const top = limit !== undefined && limit >= peak ? limit : roundUp(Math.max(unit.topMin, peak), unit.base)
  const timeOf = (position: number): string => formatTime(firstMs + position * stepMs)
  const leftOf = (position: number) => ({ left: `${(100 * position) / last}%` })
  const value = (selected === null ? current : null) ?? values[at] ?? null
  const suffix = `${limit === undefined ? '' : ` of ${unit.format(limit)}`} ${unit.name}`.trimEnd()
  const failed = errors?.[at] ?? null
  const reading = value === null ? 'no data' : `${unit.format(value)}${suffix}`
  const summary =
    known.length === 0
      ? 'no data'
      : `between ${unit.format(Math.min(...known))} and ${unit.format(peak)}${suffix}`
  return (
    <figure class="time-chart">
      <figcaption>
        {title} <b>{value === null ? 'no data' : unit.format(value)}</b>
        {value !== null && suffix}
        {failed !== null && <span class="errors">{unit.format(failed)} with 5xx</span>}
        {selected !== null && <time>{timeOf(at)}</time>}
      </figcaption>
      <div class="y-axis" aria-hidden="true">
        {[top, top / 2, 0].map(tick => (
          <span key={tick}>{unit.format(tick)}</span>
        ))}
      </div>
      <div
        class="plot"
        onPointerMove={({ clientX, currentTarget }) => {
          const { left, width } = currentTarget.getBoundingClientRect()
          select(Math.max(0, Math.round(((clientX - left) / width) * last)))
        }}
        onPointerLeave={() => select(null)}
      >
        <svg
          viewBox={`0 0 ${SIZE} ${SIZE}`}
          preserveAspectRatio="none"
          role="img"
          aria-label={`${title} from ${timeOf(0)} to ${timeOf(last)}: ${summary}`}
        >
          <path class="grid" d={`M0 0H${SIZE}M0 ${SIZE / 2}H${SIZE}M0 ${SIZE}H${SIZE}`} />
          <Line values={values} top={top} kind="values" />
          {errors?.some(count => (count ?? 0) > 0) && <Line values={errors} top={top} kind="errors" />}
        </svg>
        {selected !== null && <span class="cursor" style={leftOf(at)} />}
        <input
          class="unseen"
          type="range"
          min={0}
          max={last}
          value={at}
          aria-label={`Time in the chart ${title}`}
          aria-valuetext={`${timeOf(at)}: ${reading}${failed === null ? '' : `, ${unit.format(failed)} with 5xx`}`}
          onInput={({ currentTarget }) => select(Number(currentTarget.value))}
          onBlur={() => select(null)}
        />
      </div>
      <div class="x-axis" aria-hidden="true">
        {findTimeTicks(firstMs, firstMs + last * stepMs).map(ms => (
          <span key={ms} style={leftOf((ms - firstMs) / stepMs)}>
            {formatTime(ms)}
          </span>
        ))}
      </div>
    </figure>
  )
}
