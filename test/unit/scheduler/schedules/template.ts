/** A test cluster for scheduled workloads, whose plans evaluate cron expressions and intervals. */
import { loadCalendar, nextTime } from '../../../../node/schedules/calendar.ts'
import { nextDueMs, type Run, type Schedule, type WorkloadSpec } from '../../../../scheduler/index.ts'
import { spec, World } from '../fixtures.ts'

export const MINUTE = 60_000
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

await loadCalendar([{ cron: '* * * * *' }, { interval: 'PT1H' }])

export const template = (schedule?: Schedule, facts: Partial<WorkloadSpec> = {}): WorkloadSpec =>
  spec({
    name: 'backup',
    kind: 'batch',
    count: 1,
    restart: { policy: 'never', backoffMs: 1_000, backoffMsMax: 30_000, attemptsMax: null },
    ...(schedule ? { schedule } : {}),
    ...facts,
  })

export class ScheduleWorld extends World {
  override nextTime = nextTime
  /** How long the pods of each run take. */
  takesMs = MINUTE
  /** The result of each run, by name. Runs that are not listed succeed. */
  results: Record<string, 'failed'> = {}

  constructor(at: string) {
    super()
    this.nowMs = Date.parse(at)
    this.init('ash')
  }

  put(workload: WorkloadSpec): this {
    return this.ok({ type: 'workload/Apply', spec: workload, checkIndex: null })
  }

  /** Advances the clock by `ms`, and plans and reports whenever something is due. */
  pass(ms: number): this {
    const untilMs = this.nowMs + ms
    for (;;) {
      this.#act()
      const ends = this.live().map(pod => pod.createdAtMs + this.takesMs)
      const dueMs = nextDueMs(this.state, this.nowMs, { nextTime }) ?? Number.POSITIVE_INFINITY
      const nextMs = Math.min(dueMs, ...ends.filter(endMs => endMs > this.nowMs))
      if (nextMs > untilMs) break
      this.nowMs = nextMs
    }
    this.nowMs = untilMs
    return this
  }

  #act(): void {
    for (let round = 0; round < 1_000; round++) {
      const isPlanned = this.step() !== null
      const isObeyed = this.obey(pod =>
        this.nowMs - pod.createdAtMs >= this.takesMs ? (this.results[pod.workload] ?? 'succeeded') : null,
      )
      if (!isPlanned && !isObeyed) return
    }
    throw new Error('planning does not converge')
  }

  runs(name = 'backup'): readonly Run[] {
    return this.state.workloads.get(name)?.runs?.recent ?? []
  }

  /** Formats each run with its due time in UTC, such as `12-24 03:00 succeeded`. */
  history(name = 'backup'): string[] {
    return this.runs(name).map(({ dueAtMs, atMs, state, times }) => {
      const at = new Date(dueAtMs ?? atMs).toISOString()
      return `${at.slice(5, 10)} ${at.slice(11, 16)} ${state}${times === undefined ? '' : ` ${times}`}`
    })
  }
}
