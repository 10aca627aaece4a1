/** Reports the results of writes: on stderr in the table formats, and on stdout in the machine-readable formats. */
import type { WriteResult } from '../../node/dialects/native/schema/api.ts'
import { FINISH_MS_MAX } from '../../scheduler/index.ts'
import { type Call, type CommandContext, type OptionSpec, option } from '../command.ts'
import { waitForRollout } from '../rollout.ts'
import { escapeText } from './escape.ts'
import { print } from './list.ts'

export const DETACH_OPTION: OptionSpec = option('-d, --detach', 'do not wait for completion')

/** The default timeout of commands that wait for pods. */
export const DEPLOY_TIMEOUT_MS = 300_000

/** The default timeout of commands that drain a node. It is longer, because batches may finish first. */
export const DRAIN_TIMEOUT_MS = DEPLOY_TIMEOUT_MS + FINISH_MS_MAX

export type Written = {
  readonly name: string
  readonly result: WriteResult
  /** Set if other workloads of the same command start only after this one succeeds. */
  readonly mustSucceed?: boolean
}

/** Prints the results in the chosen output format. */
export const report = async (written: readonly Written[], session: CommandContext): Promise<void> => {
  if (session.format === 'table' || session.format === 'wide') {
    for (const { result } of written) {
      const [first = '', ...details] = escapeText(result.message).split('\n')
      const lines = [`${session.errorStyle.done} ${first} · index ${result.index}`, ...details]
      session.terminal.note(`${lines.join('\n    ')}\n`)
    }
    return
  }
  const items = written.map(({ name, result }) => ({
    name,
    index: result.index,
    changed: result.changed,
    message: result.message,
  }))
  await print({ items, columns: [], name: item => item.name, empty: '' }, session)
}

/**
 * Prints the results, then waits for each workload unless `--detach` was given. `others` are printed but not waited
 * for.
 */
export const reportAndWait = async (
  written: readonly Written[],
  call: Call,
  session: CommandContext,
  others: readonly Written[] = [],
): Promise<number> => {
  await report([...others, ...written], session)
  return call.flags.is('detach') ? 0 : waitForAll(written, session)
}

export const waitForAll = async (written: readonly Written[], session: CommandContext): Promise<number> => {
  for (const { name, result, mustSucceed = false } of written) {
    const code = await waitForRollout({ workload: name, index: result.index, mustSucceed }, session)
    if (code !== 0) return code
  }
  return 0
}
