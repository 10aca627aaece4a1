/** The axes and line segments of a time chart. Pure. */

export type Values = readonly (number | null)[]

const MINUTE_MS = 60_000
const TICK_MINUTES = [5, 10, 15, 30, 60, 120] as const
/** This many labels fit on a phone. */
const TICKS_MAX = 4

/** Rounds up to an axis maximum whose half is also a round number. */
export const roundUp = (value: number, base: 2 | 10): number => {
  const unit = base ** Math.floor(Math.log(value) / Math.log(base))
  return unit * ([1, 2, 4, 6, 10].find(factor => factor * unit >= value) ?? 10)
}

/** Returns round local times between two instants. */
export const findTimeTicks = (fromMs: number, toMs: number): readonly number[] => {
  const stepMs = MINUTE_MS * (TICK_MINUTES.find(step => step * MINUTE_MS * TICKS_MAX >= toMs - fromMs) ?? 120)
  const offsetMs = new Date(toMs).getTimezoneOffset() * MINUTE_MS
  const firstMs = Math.ceil((fromMs - offsetMs) / stepMs) * stepMs + offsetMs
  return Array.from({ length: Math.floor((toMs - firstMs) / stepMs) + 1 }, (_, at) => firstMs + at * stepMs)
}

/** Splits values at their gaps into runs of `[position, value]`. */
export const splitAtGaps = (values: Values): readonly (readonly (readonly [number, number])[])[] => {
  const runs: [number, number][][] = []
  values.forEach((value, at) => {
    if (value === null) return
    if ((values[at - 1] ?? null) === null) runs.push([])
    runs.at(-1)?.push([at, value])
  })
  return runs
}
