/** `tutti runs`: lists the runs of a scheduled or parameterized batch, with their results. */

import { Failure } from '../../../node/diagnostics/errors.ts'
import type { RunView } from '../../../node/dialects/native/schema/schedules.ts'
import { argument, type CommandContext } from '../../command.ts'
import { type Column, listCommand } from '../../output/list.ts'
import { age, day, hasSeconds } from '../../output/time.ts'

const parametersText = ({ parameters }: RunView): string | null =>
  parameters &&
  Object.entries(parameters)
    .map(([key, value]) => `${key}=${value}`)
    .join(' ')

const tookText = ({ at, endedAt }: RunView): string | null =>
  endedAt === null ? null : age(Date.parse(endedAt) - Date.parse(at))

const columnsOf = (runs: readonly RunView[]): readonly Column<RunView>[] => {
  const withSeconds = runs.some(({ dueAt }) => dueAt !== null && hasSeconds(dueAt))
  return [
    { title: 'RUN', cell: run => run.name },
    {
      title: 'STATE',
      cell: run => (run.times === 1 ? run.state : `${run.state} ×${run.times}`),
      as: 'state',
    },
    { title: 'DUE', cell: run => run.dueAt && day(run.dueAt, withSeconds) },
    { title: 'BEGAN', cell: run => (run.name === null ? null : day(run.at, withSeconds)) },
    { title: 'TOOK', cell: tookText },
    { title: 'PARAMETERS', cell: parametersText, as: 'text', isWide: true },
    { title: 'REASON', cell: run => run.reason ?? ' ', as: 'text' },
  ]
}

/** Throws E_INVALID if the workload has neither a schedule nor parameters. */
const fetchRuns = async (name: string, { client }: CommandContext): Promise<readonly RunView[]> => {
  const runs = await client.runs(name)
  if (runs.length > 0 || (await client.workload(name)).template) return runs
  throw new Failure('E_INVALID', {
    message: `${name} has no runs, because it has neither a schedule nor parameters`,
    try: `tutti ps -a ${name}`,
  })
}

export const command = listCommand(
  argument('workload', 'batch name', 'one', { completes: 'workload' }),
  ['tutti runs backup', 'tutti logs backup-7'],
  ([name = ''], session) => ({
    columns: columnsOf,
    name: (run: RunView) => run.name ?? run.at,
    empty: `no runs yet. Start one: tutti dispatch ${name}`,
    fetch: () => fetchRuns(name, session),
  }),
)
