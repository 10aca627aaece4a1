/** Lets the cluster check every service of a Compose project before the first one is written, so that a rejection leaves no half of it. */
import type { CommandContext } from '../command.ts'
import { applyOpen } from '../run/publish.ts'
import type { FileWorkload } from '../workload-yaml.ts'

/**
 * Each dry run sees the cluster as it is now. So it leaves out what an earlier write of the same change may make possible: dependencies, and
 * the pods that a quota counts. Throws the cluster's rejection.
 */
export const precheck = async (
  workloads: readonly FileWorkload[],
  checkIndex: number | null,
  session: Pick<CommandContext, 'client'>,
): Promise<void> => {
  for (const { value } of workloads.filter(({ opensEverywhere }) => opensEverywhere)) {
    const { dependsOn: _, dependsOnSuccess: __, ...fields } = value as Readonly<Record<string, unknown>>
    const spec = { ...fields, ...(fields.kind === undefined ? { count: 0 } : {}) }
    await applyOpen({ spec, dryRun: true, ...(checkIndex === null ? {} : { checkIndex }) }, session)
  }
}
