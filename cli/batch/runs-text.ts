/**
 * Messages about batch templates: scheduled or parameterized workloads, which create runs and have no pods of their
 * own.
 */
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import type { CommandContext } from '../command.ts'
import { age, day, hasSeconds } from '../output/time.ts'
import { asTyped } from '../own-name.ts'

/** Describes the next run: `runs next at 2026-12-24 18:05`. Null if the workload is not a template. */
export const nextRunText = ({ name, template, spec }: WorkloadView): string | null => {
  if (!template) return null
  const { nextRunAt, state } = template
  if (nextRunAt !== null) return `runs next at ${day(nextRunAt, hasSeconds(nextRunAt))}`
  if (state === 'suspended') return 'is stopped: no run starts automatically'
  if (state === 'manual') return `runs on demand: tutti dispatch ${name}`
  const { schedule } = spec
  if (schedule && 'after' in schedule) return `runs after ${schedule.after.join(' and ')}`
  return schedule && 'delayMs' in schedule && template.lastRun?.state === 'running'
    ? 'runs again after the current run completes'
    : 'has no further run: its schedule has ended'
}

/** Formats the time until an ISO timestamp: `in 14h`. */
export const inTime = (at: string | null | undefined): string | null =>
  at ? `in ${age(Date.parse(at) - Date.now())}` : null

/** Describes the last run: `backup-7 succeeded`. */
export const lastRunText = ({ template }: WorkloadView): string | null =>
  template?.lastRun ? `${template.lastRun.name} ${template.lastRun.state}` : null

/** Suggests `tutti runs` when the user asked for the pods of a template, because only its runs have pods. */
export const pointToRuns = async (targets: readonly string[], session: CommandContext): Promise<void> => {
  const workloads = await session.client.workloads()
  for (const { name, template } of workloads)
    if (template && targets.includes(name))
      session.terminal.note(
        asTyped(`${name} has runs instead of pods: tutti runs ${name}\n`, session.ownName),
      )
}
