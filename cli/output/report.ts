/** What a write did, told where it belongs: to people on stderr, to programs on stdout. */
import type { WriteResult } from '../../node/dialects/native/schema.ts'
import { FINISH_MS_MAX } from '../../scheduler/index.ts'
import { type Call, type CommandContext, type OptionSpec, option } from '../command.ts'
import { waitForRollout } from '../rollout.ts'
import { escapeText } from './escape.ts'
import { print } from './list.ts'

export const DETACH_OPTION: OptionSpec = option('-d, --detach', 'do not wait until it is done')

/** How long a verb that waits for pods waits by default. */
export const DEPLOY_TIMEOUT_MS = 300_000

/** The same for verbs that empty a node, where batches may finish their work first. */
export const DRAIN_TIMEOUT_MS = DEPLOY_TIMEOUT_MS + FINISH_MS_MAX

export type Written = {
  readonly name: string
  readonly result: WriteResult
  /** Others of the same command start only after its success. */
  readonly mustSucceed?: boolean
}

/** Tells each result in the session's format. */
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

/** Tells the results, then waits for each workload unless `--detach` was given. `others`: results that are only told. */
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
