/** A sparkline of a value over the last few minutes. */

/** With fewer values than this, the line does not fill the width, and is aligned to the right. */
const POINTS_MIN = 15
const [WIDTH, HEIGHT] = [180, 40]

export const Chart = ({
  values,
  max,
  label,
}: {
  /** The samples, oldest first. */
  readonly values: readonly number[]
  readonly max: number
  readonly label: string
}) => {
  const top = Math.max(max, ...values, 1)
  // Duplicate a single sample, because a line needs two points.
  const shown = values.length === 1 ? [...values, ...values] : values
  const steps = Math.max(POINTS_MIN, shown.length) - 1
  const xOf = (at: number): number => WIDTH - ((shown.length - 1 - at) * WIDTH) / steps
  const points = shown.map((value, at) => `${xOf(at)},${HEIGHT - 1 - (value / top) * (HEIGHT - 3)}`)
  return (
    <svg
      class="chart"
      viewBox={`0 0 ${WIDTH} ${HEIGHT}`}
      preserveAspectRatio="none"
      role="img"
      aria-label={label}
    >
      <polygon points={`${xOf(0)},${HEIGHT} ${points.join(' ')} ${WIDTH},${HEIGHT}`} />
      <polyline points={points.join(' ')} />
    </svg>
  )
}
