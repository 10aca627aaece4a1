/** `tutti recover`: recovers the cluster after a permanent loss of quorum, from the most advanced log that is left. */

import { Failure } from '../../../node/diagnostics/errors.ts'
import type { RecoveryView, SurvivorView } from '../../../node/dialects/native/schema.ts'
import { type Command, type CommandContext, option } from '../../command.ts'
import { confirm, YES_OPTION } from '../../confirm.ts'
import { escapeLine, escapeText } from '../../output/escape.ts'
import { type Column, print } from '../../output/list.ts'
import { age } from '../../output/time.ts'

const stateOf = ({ raft, trouble, isMostAdvanced }: SurvivorView): string => {
  if (raft === null) return 'no answer'
  if (trouble !== null) return 'failed'
  return isMostAdvanced ? 'most advanced' : 'alive'
}

const heard = (ageMs: number | null): string => (ageMs === null ? 'never' : `${age(ageMs)} ago`)

const columns: readonly Column<SurvivorView>[] = [
  { title: 'NODE', cell: one => one.node },
  { title: 'STATE', cell: one => stateOf(one), as: 'state' },
  { title: 'ROLE', cell: one => (one.isVoter ? 'voter' : 'learner') },
  { title: 'TERM', cell: one => one.raft?.lastTerm ?? null },
  { title: 'LAST', cell: one => one.raft?.lastIndex ?? null },
  { title: 'COMMIT', cell: one => one.raft?.commitIndex ?? null },
  { title: 'APPLIED', cell: one => one.raft?.appliedIndex ?? null },
  { title: 'SNAPSHOT', cell: one => one.raft?.snapshotIndex ?? null },
  { title: 'EPOCH', cell: one => one.raft?.epoch ?? null },
  { title: 'LAST LEADER CONTACT', cell: one => (one.raft === null ? null : heard(one.raft.ageMs)) },
  { title: 'ERROR', cell: one => one.error ?? one.trouble, as: 'text' },
]

/** In plain words: what is kept, and what may not be. */
const prospect = ({ survivors, best }: RecoveryView): readonly string[] => {
  const chosen = survivors.find(one => one.node === best)?.raft
  if (best === null || chosen === null || chosen === undefined) return []
  const silent = survivors.filter(one => one.isVoter && one.raft === null).map(one => one.node)
  const { lastIndex, lastTerm, commitIndex } = chosen
  const first = commitIndex + 1
  const unknown =
    lastIndex === commitIndex
      ? []
      : [
          `  kept too     ${first === lastIndex ? `entry ${first}` : `entries ${first} to ${lastIndex}`}, which may or may not have been committed`,
        ]
  return [
    `${best} has the most advanced log: it ends with entry ${lastIndex} of term ${lastTerm}, and had a leader ${heard(chosen.ageMs)}.`,
    `  kept         names, tokens, workloads, and every container that runs`,
    ...unknown,
    `  may be lost  changes that ${silent.length === 0 ? 'the other voters' : silent.join(' and ')} acknowledged and ${best} never received`,
    `  discarded    what nodes that come back hold beyond this: they rejoin by themselves, and keep a copy of it beside`,
    `If the other voters are only cut off and still work, do not recover: repair the network. Otherwise you get two clusters.`,
  ]
}

const show = async (view: RecoveryView, session: CommandContext): Promise<void> => {
  if (session.format !== 'table' && session.format !== 'wide') {
    await print({ items: [view], columns: [], name: each => each.best ?? '', empty: '' }, session)
    return
  }
  await print({ items: view.survivors, columns, name: each => each.node, empty: 'no node answers' }, session)
  if (view.refusal !== null) return
  for (const line of prospect(view)) session.terminal.note(`${escapeText(line)}\n`)
}

export const command: Command = {
  options: [option('--dry-run', 'show what is left and what would be lost, and change nothing'), YES_OPTION],
  examples: ['tutti recover --dry-run', 'tutti recover', 'tutti recover --yes'],
  timeoutMs: 120_000,
  async run(call, session) {
    const view = await session.client.recovery()
    await show(view, session)
    if (view.refusal !== null) throw new Failure('E_CONFLICT', view.refusal)
    if (call.flags.is('dryRun') || view.best === null) return
    const text = `the voters that do not answer are removed permanently; the cluster is recovered from ${view.best}`
    await confirm({ name: view.best, text }, call, session)
    const result = await session.client.with({ node: view.best }).recover()
    const backupPath = result.backupPath ?? result.keptIn
    const kept = backupPath === null ? '' : `; what was there before: ${backupPath}`
    session.terminal.note(`${session.errorStyle.done} ${escapeLine(result.message + kept)}\n`)
    session.terminal.note(
      `   nodes that come back rejoin by themselves; see them with ${session.ownName} nodes\n`,
    )
  },
}
