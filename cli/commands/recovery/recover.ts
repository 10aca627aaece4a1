/** `tutti recover`: recovers the cluster after a permanent loss of quorum, from the most advanced log that is left. */

import { Failure } from '../../../node/diagnostics/errors.ts'
import type { RecoveryView, SurvivorView } from '../../../node/dialects/native/schema/api.ts'
import { type Command, type CommandContext, option } from '../../command.ts'
import { confirm, YES_OPTION } from '../../confirm.ts'
import { escapeLine, escapeText } from '../../output/escape.ts'
import { type Column, print } from '../../output/list.ts'
import { age } from '../../output/time.ts'

const stateOf = ({ raft, trouble, isMostAdvanced }: SurvivorView): string => {
  if (raft === null) return 'unreachable'
  if (trouble !== null) return 'failed'
  return isMostAdvanced ? 'most advanced' : 'alive'
}

const ago = (ageMs: number | null): string => (ageMs === null ? 'never' : `${age(ageMs)} ago`)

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
  { title: 'LAST LEADER CONTACT', cell: one => (one.raft === null ? null : ago(one.raft.ageMs)) },
  { title: 'ERROR', cell: one => one.error ?? one.trouble, as: 'text' },
]

/** Describes what the recovery keeps, and what it may lose. */
const describeOutcome = ({ survivors, best }: RecoveryView): readonly string[] => {
  const chosen = survivors.find(one => one.node === best)?.raft
  if (best === null || chosen === null || chosen === undefined) return []
  const unreachable = survivors.filter(one => one.isVoter && one.raft === null).map(one => one.node)
  const { lastIndex, lastTerm, commitIndex } = chosen
  const first = commitIndex + 1
  const unknown =
    lastIndex === commitIndex
      ? []
      : [
          `  kept too     ${first === lastIndex ? `entry ${first}` : `entries ${first} to ${lastIndex}`}, which may or may not have been committed`,
        ]
  return [
    `${best} has the most advanced log: it ends with entry ${lastIndex} of term ${lastTerm}, and had a leader ${ago(chosen.ageMs)}.`,
    `  kept         names, tokens, workloads, and every container that runs`,
    ...unknown,
    `  may be lost  changes that ${unreachable.length === 0 ? 'the other voters' : unreachable.join(' and ')} acknowledged and ${best} never received`,
    `  discarded    later entries on nodes that come back: these nodes rejoin automatically, and save a copy first`,
    `If the other voters are only partitioned and still running, do not recover: repair the network. Otherwise you get two clusters (split brain).`,
  ]
}

const show = async (view: RecoveryView, session: CommandContext): Promise<void> => {
  if (session.format !== 'table' && session.format !== 'wide')
    return print({ items: [view], columns: [], name: each => each.best ?? '', empty: '' }, session)
  await print(
    { items: view.survivors, columns, name: each => each.node, empty: 'no node is reachable' },
    session,
  )
  if (view.refusal !== null) return
  for (const line of describeOutcome(view)) session.terminal.note(`${escapeText(line)}\n`)
}

export const command: Command = {
  options: [
    option('--dry-run', 'show the surviving nodes and possible data loss, and change nothing'),
    YES_OPTION,
  ],
  examples: ['tutti recover --dry-run', 'tutti recover', 'tutti recover --yes'],
  timeoutMs: 120_000,
  async run(call, session) {
    const view = await session.client.recovery()
    await show(view, session)
    if (view.refusal !== null) throw new Failure('E_CONFLICT', view.refusal)
    if (call.flags.is('dryRun') || view.best === null) return
    const text = `the unreachable voters are removed permanently; the cluster is recovered from ${view.best}`
    await confirm({ name: view.best, text }, call, session)
    const result = await session.client.with({ node: view.best }).recover()
    const backupPath = result.backupPath ?? result.keptIn
    const saved = backupPath === null ? '' : `; previous state saved in ${backupPath}`
    session.terminal.note(`${session.errorStyle.done} ${escapeLine(result.message + saved)}\n`)
    session.terminal.note(
      `   nodes that come back rejoin automatically; see them with ${session.ownName} nodes\n`,
    )
  },
}
