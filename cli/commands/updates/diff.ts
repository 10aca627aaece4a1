/** `tutti diff`: compares two versions of a workload, or a file with the running version. */

import { Failure } from '../../../node/diagnostics/errors.ts'
import type { HistoryView } from '../../../node/dialects/native/schema/updates.ts'
import { argument, type Call, type Command, type CommandContext, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { print } from '../../output/list.ts'
import { applyOpen } from '../../run/publish.ts'
import { COMPOSE_OPTIONS, FILE_OPTION, readFiles } from '../../workload-files.ts'
import { readVersionName, type VersionName } from './version-name.ts'

type Difference = {
  readonly from: string
  readonly to: string
  /** One line per changed field. */
  readonly differences: readonly string[]
}

const named = ({ workload, version }: HistoryView): string => `${workload}@${version}`

/** Finds the named version, or the current one if no version is named. Throws E_NOT_FOUND. */
const findVersion = ({ name, version }: VersionName, history: readonly HistoryView[]): HistoryView => {
  const found = version === null ? history[0] : history.find(each => each.version === version)
  if (found !== undefined) return found
  throw new Failure('E_NOT_FOUND', {
    message: `${name} has no version ${version}`,
    why: `the known versions are ${history.map(each => each.version).join(', ')}`,
    try: `tutti history ${name}`,
  })
}

/**
 * With one argument, `web@3` compares that version with the current one, and `web` compares the previous version with
 * the current one.
 */
const diffVersions = async (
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
    return compare(findVersion(from, history), findVersion(to, others))
  }
  const current = findVersion({ ...from, version: null }, history)
  if (from.version !== null) return compare(findVersion(from, history), current)
  const before = history[1]
  if (before !== undefined) return compare(before, current)
  throw new Failure('E_NOT_FOUND', {
    message: `${from.name} has no earlier version`,
    try: `to compare with a file: tutti diff -f ${from.name}.yaml`,
  })
}

/** Compares files with the cluster through a server-side dry run. */
const diffFiles = async (call: Call, session: CommandContext): Promise<readonly Difference[]> => {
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
  arguments: [
    argument('version', 'such as web@3, or web for the current version', 'any', { completes: 'workload' }),
  ],
  options: [
    { ...FILE_OPTION, description: 'file to compare with the cluster, or - for standard input' },
    ...COMPOSE_OPTIONS.filter(({ flags }) => !/orphans|push/.test(flags)),
  ],
  examples: ['tutti diff web', 'tutti diff web@3 web@5', 'tutti diff web@3', 'tutti diff -f web.yaml'],
  async run(call, session) {
    const { args, flags } = call
    const isFile = flags.list('file').length > 0
    if (args.length > 2 || isFile === args.length > 0)
      throw usage('diff requires one or two versions, or files', {
        try: 'tutti diff web@3 web@5    or: tutti diff -f web.yaml',
      })
    const all = isFile ? await diffFiles(call, session) : [await diffVersions(args, session)]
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
