/**
 * `tutti apply`: creates or updates workloads from workload files, Compose files or systemd units. All files are
 * validated before anything is written.
 */
import type { ApplyRequest } from '../../node/dialects/native/schema/api.ts'
import { precheck } from '../apply/precheck.ts'
import { type Command, type CommandContext, option } from '../command.ts'
import { DEPLOY_TIMEOUT_MS, DETACH_OPTION, report, reportAndWait, type Written } from '../output/report.ts'
import { applyOpen } from '../run/publish.ts'
import { awaitedToSucceed, inStartOrder } from '../start-order.ts'
import { COMPOSE_OPTIONS, FILE_OPTION, readFiles } from '../workload-files.ts'
import type { FileWorkload } from '../workload-yaml.ts'

export const command: Command = {
  options: [
    FILE_OPTION,
    option('--check-index <index>', 'fail if a workload changed after this index (0: if it exists)'),
    option('--dry-run', 'show the changes without applying them'),
    ...COMPOSE_OPTIONS,
    DETACH_OPTION,
  ],
  examples: [
    'tutti apply',
    'tutti apply -f web.yaml',
    'cat web.yaml | tutti apply -f -',
    'tutti apply -f web.yaml --dry-run',
    'tutti apply -f docker-compose.yml',
    'tutti apply -f hello.service',
  ],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const { workloads, compose } = await readFiles(call, session, 'apply')
    const awaited = awaitedToSucceed(workloads)
    const ordered = inStartOrder(workloads).filter(({ name, isStopped }) => {
      if (isStopped) session.terminal.note(`${name} is skipped: the file has "stopped: true"\n`)
      return !isStopped
    })
    const checkIndex = call.flags.whole('checkIndex')
    const isDryRun = call.flags.is('dryRun')
    const others: Written[] = []
    // Optimistic locking applies only to the first write of each workload, because that write changes its index.
    const locked = new Set(checkIndex === null ? [] : ordered.map(({ name }) => name))
    const write = async (
      list: readonly FileWorkload[],
      context: CommandContext,
    ): Promise<readonly Written[]> => {
      const written: Written[] = []
      for (const { name, value, opensEverywhere = false } of list) {
        const apply = opensEverywhere
          ? (request: ApplyRequest) => applyOpen(request, context)
          : context.client.apply
        const request = {
          spec: value,
          ...(checkIndex !== null && locked.delete(name) ? { checkIndex } : {}),
          ...(isDryRun ? { dryRun: true } : {}),
        }
        const result = await apply(request).catch(async thrown => {
          // Earlier writes are not undone, so they must be reported.
          await report([...others.splice(0), ...written], session)
          throw thrown
        })
        written.push({ name, result, mustSucceed: awaited.has(name) })
      }
      return written
    }
    // A single workload outside a Compose project has no ports to take over and no orphans.
    const existing = compose !== null || ordered.length > 1 ? await session.client.workloads() : []
    const leaving = compose?.findOrphans(existing) ?? []
    const { planHandover, parseDesired } = await import('../apply/port-handover.ts')
    const desired = parseDesired(existing.length === 0 ? [] : ordered)
    const steps = planHandover(desired, existing, new Set(leaving.map(({ name }) => name)))
    const first = ordered.map(each => ({ ...each, value: steps.get(each.name)?.before ?? each.value }))
    if (compose !== null && !isDryRun) await precheck(first, checkIndex, session)
    others.push(...((await compose?.putConfigs()) ?? []))
    if (isDryRun) {
      await report(await write(first, session), session)
      return 0
    }
    if (leaving.length === 0 && steps.size === 0)
      return reportAndWait(await write(ordered, session), call, session, others)
    const { applyChange } = await import('../apply/change.ts')
    return applyChange(
      { workloads: ordered, desired, steps, existing, leaving, unreported: others, write },
      call,
      session,
    )
  },
}
