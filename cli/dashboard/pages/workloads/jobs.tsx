/**
 * The Batches page: scheduled batch workloads as a dependency graph. Each is drawn to the right of the batches that it
 * runs after.
 */
import { computed } from '@preact/signals'
import { type Job, jobState, jobsOf } from '../../../output/job-graph.ts'
import { GLYPHS, toneOf } from '../../../output/state-tone.ts'
import { workloads } from '../../api/cluster.ts'
import { linkTo } from '../../route.ts'

const [WIDTH, HEIGHT, GAP_X, GAP_Y] = [176, 40, 64, 12]

type Spot = { readonly job: Job; readonly x: number; readonly y: number }

/**
 * Lays out the graph by columns. Each box is placed at the mean height of its predecessors, or lower if that position
 * is taken.
 */
const layOut = (jobs: readonly Job[]): ReadonlyMap<string, Spot> => {
  const spots = new Map<string, Spot>()
  for (const [level, column] of Map.groupBy(jobs, job => job.level)) {
    const preferred = column.map(job => {
      const heights = job.after.flatMap(name => spots.get(name)?.y ?? [])
      return { job, idealY: heights.reduce((sum, y) => sum + y, 0) / Math.max(1, heights.length) }
    })
    let free = 0
    for (const { job, idealY } of preferred.toSorted((a, b) => a.idealY - b.idealY)) {
      const y = Math.max(free, idealY)
      spots.set(job.workload.name, { job, x: level * (WIDTH + GAP_X), y })
      free = y + HEIGHT + GAP_Y
    }
  }
  return spots
}

const jobs = computed(() => jobsOf(workloads.value))
export const hasJobs = computed(() => jobs.value.length > 0)

export const Jobs = () => {
  const spots = layOut(jobs.value)
  const all = [...spots.values()]
  const width = Math.max(0, ...all.map(({ x }) => x)) + WIDTH
  const height = Math.max(0, ...all.map(({ y }) => y)) + HEIGHT
  return (
    <>
      <header class="bar">
        <h1>Batches</h1>
      </header>
      <p class="intro">Scheduled batches. Each is drawn to the right of the batches that it runs after.</p>
      {/* Focusable, so that it can be scrolled with the keyboard. */}
      {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a region that scrolls */}
      <section class="jobs" aria-label="Which batches follow which" tabIndex={0}>
        <div style={{ width: `${width}px`, height: `${height}px` }}>
          <svg width={width} height={height} aria-hidden="true">
            {all.flatMap(({ job, x, y }) =>
              job.after.map(name => {
                const from = spots.get(name)
                if (from === undefined) return null
                const [startX, startY, endY] = [from.x + WIDTH, from.y + HEIGHT / 2, y + HEIGHT / 2]
                const middle = (startX + x) / 2
                return (
                  <path
                    key={`${name} ${job.workload.name}`}
                    d={`M${startX} ${startY}C${middle} ${startY} ${middle} ${endY} ${x} ${endY}`}
                  />
                )
              }),
            )}
          </svg>
          {all.map(spot => (
            <Box key={spot.job.workload.name} {...spot} />
          ))}
        </div>
      </section>
    </>
  )
}

const Box = ({ job: { workload, after }, x, y }: Spot) => {
  const state = jobState(workload)
  const tone = toneOf(state)
  const suffix = after.length > 0 ? `, after ${after.join(' and ')}` : ''
  return (
    <a
      class={tone}
      href={linkTo(['workloads', workload.name])}
      title={`${workload.name}: ${state}${suffix}`}
      style={{ left: `${x}px`, top: `${y}px`, width: `${WIDTH}px`, height: `${HEIGHT}px` }}
    >
      <b>{workload.name}</b>
      <span>
        <span aria-hidden="true">{GLYPHS[tone]}</span> {state}
      </span>
    </a>
  )
}
