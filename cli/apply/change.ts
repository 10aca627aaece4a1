/**
 * `tutti apply` where some services come in place of others: they get the ports of these when they are ready, and then the others end. When
 * they do not get ready, the others serve on.
 */

import { Failure } from '../../node/diagnostics/errors.ts'
import type { WorkloadView } from '../../node/dialects/native/schema.ts'
import type { Call, CommandContext } from '../command.ts'
import { escapeLine } from '../output/escape.ts'
import { report, type Written, waitForAll } from '../output/report.ts'
import type { FileWorkload } from '../workload-yaml.ts'
import { inTheWay, reserves, stopAll } from './leaving.ts'
import type { Steps, Wanted } from './passing-ports.ts'

const PUT_BACK_WITHIN_MS = 30_000

export type Change = {
  readonly workloads: readonly FileWorkload[]
  readonly wanted: ReadonlyMap<string, Wanted>
  readonly steps: ReadonlyMap<string, Steps>
  readonly present: readonly WorkloadView[]
  /** Those of `present` that are to be removed. */
  readonly leaving: readonly WorkloadView[]
  /** Results to tell with those of the workloads. They are taken out once they are told. */
  readonly untold: Written[]
  /** Writes all of them, in order. */
  write(workloads: readonly FileWorkload[], session: CommandContext): Promise<readonly Written[]>
}

export const applyChange = async (change: Change, call: Call, session: CommandContext): Promise<number> => {
  const { workloads, wanted, steps, present, leaving, untold, write } = change
  const at = (step: 'before' | 'between' | 'after', isOne: (steps: Steps) => boolean) =>
    workloads.flatMap(workload => {
      const own = steps.get(workload.name)
      return own !== undefined && isOne(own) ? [{ ...workload, value: own[step] }] : []
    })
  const known = new Set(present.map(({ name }) => name))
  const created = workloads.filter(({ name }) => !known.has(name))
  let stopped = inTheWay(
    leaving,
    created.flatMap(({ name }) => wanted.get(name)?.spec.pod ?? []),
  )
  // Programs get one document, at the end.
  const isForPeople = session.format === 'table' || session.format === 'wide'
  let isPassing = false
  const removed: WorkloadView[] = []
  try {
    await stopAll(stopped, session)
    const first = workloads.map(workload => ({
      ...workload,
      value: steps.get(workload.name)?.before ?? workload.value,
    }))
    const written = await write(first, session)
    untold.push(...written)
    if (isForPeople) await report(untold.splice(0), session)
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
        await report(untold.splice(0), session)
        return code
      }
    }
    isPassing = true
    await write(
      at('between', ({ gives }) => gives),
      session,
    )
    const ended: Written[] = []
    for (const workload of leaving) {
      ended.push({ name: workload.name, result: await session.client.remove(workload.name) })
      removed.push(workload)
    }
    const taken = await write(
      at('after', ({ takes }) => takes),
      session,
    )
    await report([...untold.splice(0), ...taken, ...ended], session)
    return 0
  } catch (thrown) {
    if (untold.length > 0) await report(untold, session)
    // The time of the command itself may be over.
    const client = session.client.with({ signal: AbortSignal.timeout(PUT_BACK_WITHIN_MS) })
    const within = { ...session, client }
    if (isPassing)
      await write(
        at('between', ({ takes }) => takes),
        within,
      )
    // They would use what the others have, too.
    if (stopped.length > 0) for (const { name } of created) await client.stop(name).catch(() => {})
    for (const { spec } of removed) await client.apply({ spec })
    for (const workload of stopped) if (!removed.includes(workload)) await client.restart(workload.name)
    if (isPassing)
      await write(
        at('before', ({ gives }) => gives),
        within,
      )
    for (const { name } of leaving) session.terminal.note(`${escapeLine(name)} serves on\n`)
    throw thrown
  }
}
