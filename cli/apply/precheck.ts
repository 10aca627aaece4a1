/**
 * Validates every service of a Compose project with a dry run before the first one is written, so that a rejection does
 * not leave the project half applied.
 */
import type { CommandContext } from '../command.ts'
import { applyOpen } from '../run/publish.ts'
import type { FileWorkload } from '../workload-yaml.ts'

/**
 * Throws the cluster's rejection, if any. Each dry run sees the current cluster state, so the spec omits what an
 * earlier write of the same apply could make valid: dependencies, and the pod count, which quotas limit.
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
