/** What people are told about workloads that have runs in place of pods. */
import type { WorkloadView } from '../../node/dialects/native/schema.ts'
import type { CommandContext } from '../command.ts'
import { age, day, hasSeconds } from '../output/time.ts'
import { asTyped } from '../own-name.ts'

/** `runs next at 2026-12-24 18:05`; null: it has pods of its own. */
export const nextRunText = ({ name, template, spec }: WorkloadView): string | null => {
  if (!template) return null
  const { nextRunAt, state } = template
  if (nextRunAt !== null) return `runs next at ${day(nextRunAt, hasSeconds(nextRunAt))}`
  if (state === 'suspended') return 'is stopped: no run begins by itself'
  if (state === 'manual') return `runs when asked: tutti dispatch ${name}`
  const { schedule } = spec
  if (schedule && 'after' in schedule) return `runs after ${schedule.after.join(' and ')}`
  return schedule && 'delayMs' in schedule && template.lastRun?.state === 'running'
    ? 'runs again after the end of its run'
    : 'has no further run: its schedule has ended'
}

/** `in 14h` */
export const inTime = (at: string | null | undefined): string | null =>
  at ? `in ${age(Date.parse(at) - Date.now())}` : null

/** `backup-7 succeeded` */
export const lastRunText = ({ template }: WorkloadView): string | null =>
  template?.lastRun ? `${template.lastRun.name} ${template.lastRun.state}` : null

/** Names the way to the runs, when somebody looked for pods that only the runs have. */
export const pointToRuns = async (targets: readonly string[], session: CommandContext): Promise<void> => {
  const workloads = await session.client.workloads()
  for (const { name, template } of workloads)
    if (template && targets.includes(name))
      session.terminal.note(
        asTyped(`${name} has runs in place of pods: tutti runs ${name}\n`, session.ownName),
      )
}
