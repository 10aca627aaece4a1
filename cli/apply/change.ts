/**
 * `tutti apply` when new services replace old ones. The new services start first, and take over the node ports of the
 * old ones once they are ready. Then the old services are removed. If the new services never become ready, the old ones
 * keep serving.
 */

import { Failure } from '../../node/diagnostics/errors.ts'
import type { WorkloadView } from '../../node/dialects/native/schema/api.ts'
import type { Call, CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { isForPeople } from '../output/format.ts'
import { report, type Written, waitForAll } from '../output/report.ts'
import type { FileWorkload } from '../workload-yaml.ts'
import { findBlockers, reserves, stopAll } from './orphans.ts'
import type { Desired, Steps } from './port-handover.ts'

const ROLLBACK_TIMEOUT_MS = 30_000

export type Change = {
  readonly workloads: readonly FileWorkload[]
  readonly desired: ReadonlyMap<string, Desired>
  readonly steps: ReadonlyMap<string, Steps>
  readonly existing: readonly WorkloadView[]
  /** The existing workloads that this apply removes. */
  readonly leaving: readonly WorkloadView[]
  /**
   * Earlier results, such as written configs, to report together with the workloads. Each is removed from the array
   * once it is reported.
   */
  readonly unreported: Written[]
  /** Applies the workloads one by one, in order. */
  write(workloads: readonly FileWorkload[], session: CommandContext): Promise<readonly Written[]>
}

export const applyChange = async (change: Change, call: Call, session: CommandContext): Promise<number> => {
  const { workloads, desired, steps, existing, leaving, unreported, write } = change
  const at = (step: 'before' | 'between' | 'after', matches: (steps: Steps) => boolean) =>
    workloads.flatMap(workload => {
      const own = steps.get(workload.name)
      return own !== undefined && matches(own) ? [{ ...workload, value: own[step] }] : []
    })
  const known = new Set(existing.map(({ name }) => name))
  const created = workloads.filter(({ name }) => !known.has(name))
  let stopped = findBlockers(
    leaving,
    created.flatMap(({ name }) => desired.get(name)?.spec.pod ?? []),
  )
  // Machine-readable formats get a single document, at the end.
  let isHandingOver = false
  const removed: WorkloadView[] = []
  try {
    await stopAll(stopped, session)
    const first = workloads.map(workload => ({
      ...workload,
      value: steps.get(workload.name)?.before ?? workload.value,
    }))
    const written = await write(first, session)
    unreported.push(...written)
    if (isForPeople(session.format)) await report(unreported.splice(0), session)
    if (!call.flags.is('detach')) {
      const code = await waitForAll(written, session).catch(async thrown => {
        const rest = leaving.filter(each => !stopped.includes(each))
        const isFull = thrown instanceof Failure && thrown.code === 'E_PLACEMENT' && rest.some(reserves)
        if (!isFull) throw thrown
        stopped = leaving
        await stopAll(rest, session)
        return waitForAll(written, session)
      })
      if (code !== 0) {
        await report(unreported.splice(0), session)
        return code
      }
    }
    isHandingOver = true
    await write(
      at('between', ({ gives }) => gives),
      session,
    )
    const removals: Written[] = []
    for (const workload of leaving) {
      removals.push({ name: workload.name, result: await session.client.remove(workload.name) })
      removed.push(workload)
    }
    const taken = await write(
      at('after', ({ takes }) => takes),
      session,
    )
    await report([...unreported.splice(0), ...taken, ...removals], session)
    return 0
  } catch (thrown) {
    if (unreported.length > 0) await report(unreported, session)
    // The rollback gets its own deadline, because the command's timeout may have expired.
    const client = session.client.with({ signal: AbortSignal.timeout(ROLLBACK_TIMEOUT_MS) })
    const rollback = { ...session, client }
    if (isHandingOver)
      await write(
        at('between', ({ takes }) => takes),
        rollback,
      )
    // The new workloads need the volumes or ports of the stopped ones, so they must stop before those restart.
    if (stopped.length > 0) for (const { name } of created) await client.stop(name).catch(() => {})
    for (const { spec } of removed) await client.apply({ spec })
    for (const workload of stopped) if (!removed.includes(workload)) await client.restart(workload.name)
    if (isHandingOver)
      await write(
        at('before', ({ gives }) => gives),
        rollback,
      )
    for (const { name } of leaving) session.terminal.note(`${escapeLine(name)} keeps running\n`)
    throw thrown
  }
}
