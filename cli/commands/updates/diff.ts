/** `tutti diff`: what differs between two versions of a workload, or between a file and what runs. */

import { Failure } from '../../../node/diagnostics/errors.ts'
import type { HistoryView } from '../../../node/dialects/native/updates/schema.ts'
import { argument, type Call, type Command, type CommandContext, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { print } from '../../output/list.ts'
import { applyOpen } from '../../run/publish.ts'
import { COMPOSE_OPTIONS, FILE_OPTION, readFiles } from '../../workload-files.ts'
import { readVersionName, type VersionName } from './version-name.ts'

type Difference = {
  readonly from: string
  readonly to: string
  /** A line for each field. */
  readonly differences: readonly string[]
}

const named = ({ workload, version }: HistoryView): string => `${workload}@${version}`

/** The present version when none is named. Throws E_NOT_FOUND. */
const versionOf = ({ name, version }: VersionName, history: readonly HistoryView[]): HistoryView => {
  const found = version === null ? history[0] : history.find(each => each.version === version)
  if (found !== undefined) return found
  throw new Failure('E_NOT_FOUND', {
    message: `${name} has no version ${version}`,
    why: `it knows ${history.map(each => each.version).join(', ')}`,
    try: `tutti history ${name}`,
  })
}

/** One name alone: from that version to the present one, or from the one before. */
const betweenVersions = async (
  [first = '', second]: readonly string[],
  session: CommandContext,
): Promise<Difference> => {
  const from = await readVersionName(first, session)
  const history = await session.client.history(from.name)
  const { changesOf, IN_FULL } = await import('../../../node/dialects/native/workload-file.ts')
  const compare = (before: HistoryView, after: HistoryView): Difference => ({
    from: named(before),
    to: named(after),
    differences: changesOf(before.spec, after.spec, IN_FULL),
  })
  if (second !== undefined) {
    const to = await readVersionName(second, session)
    const others = to.name === from.name ? history : await session.client.history(to.name)
    return compare(versionOf(from, history), versionOf(to, others))
  }
  const present = versionOf({ ...from, version: null }, history)
  if (from.version !== null) return compare(versionOf(from, history), present)
  const before = history[1]
  if (before !== undefined) return compare(before, present)
  throw new Failure('E_NOT_FOUND', {
    message: `${from.name} has no earlier version`,
    try: `a file with what runs: tutti diff -f ${from.name}.yaml`,
  })
}

/** As the cluster would apply them. */
const withFiles = async (call: Call, session: CommandContext): Promise<readonly Difference[]> => {
  const { workloads } = await readFiles(call, session, 'diff')
  const found: Difference[] = []
  for (const { name, value, at, opensEverywhere } of workloads) {
    const request = { spec: value, dryRun: true }
    const result = await (opensEverywhere ? applyOpen(request, session) : session.client.apply(request))
    const [summary = '', ...details] = result.message.split('\n')
    const lines = result.differences ?? details
    found.push({
      from: name,
      to: at,
      differences: result.changed ? (lines.length > 0 ? lines : [summary]) : [],
    })
  }
  return found
}

export const command: Command = {
  arguments: [argument('version', 'such as web@3; web: the present one', 'any', { completes: 'workload' })],
  options: [
    { ...FILE_OPTION, description: 'compare a file, or - for standard input, with what runs' },
    ...COMPOSE_OPTIONS.filter(({ flags }) => !/orphans|push/.test(flags)),
  ],
  examples: ['tutti diff web', 'tutti diff web@3 web@5', 'tutti diff web@3', 'tutti diff -f web.yaml'],
  async run(call, session) {
    const { args, flags } = call
    const isFile = flags.list('file').length > 0
    if (args.length > 2 || isFile === args.length > 0)
      throw usage('diff needs one or two versions, or files', {
        try: 'tutti diff web@3 web@5    or: tutti diff -f web.yaml',
      })
    const all = isFile ? await withFiles(call, session) : [await betweenVersions(args, session)]
    const items = all.filter(({ differences }) => differences.length > 0)
    if (session.format === 'table' || session.format === 'wide') {
      const lines = items.flatMap(({ from, to, differences }) => [
        session.style.paint('bold', `${escapeLine(from)} → ${escapeLine(to)}`),
        ...differences.map(line => `  ${escapeLine(line)}`),
      ])
      if (lines.length > 0) await session.terminal.write(`${lines.join('\n')}\n`)
      else session.terminal.note('no differences\n')
    } else await print({ items, columns: [], name: ({ from }) => from, empty: '' }, session)
    return items.length > 0 ? 1 : 0
  },
}
