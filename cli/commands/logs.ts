/** `tutti logs`: what pods print, merged by time, each line behind the name of its pod and node. */
import type { LogView } from '../../node/dialects/native/schema.ts'
import { pointToRuns } from '../batch/runs-text.ts'
import { argument, type Command, type CommandContext, type Flags, option, usage } from '../command.ts'
import { escapeJson, escapeLine, escapeLog } from '../output/escape.ts'
import type { Style, Tint } from '../output/style.ts'
import { padEnd, widthOf } from '../output/table.ts'
import { clock, parseInstant } from '../output/time.ts'
import { expandProjects, podFilter, resolveTargets } from '../target.ts'

const PALETTE: readonly Tint[] = ['cyan', 'yellow', 'magenta', 'green', 'blue', 'red']

export type GutterOptions = {
  readonly style: Style
  readonly isRaw: boolean
  readonly hasTime: boolean
  /** Names of containers are told only where a pod has several. */
  readonly hasContainer: boolean
  readonly width: number
}

/** The same for a pod at each call, and another for its neighbour. */
const colourOf = (pod: string): Tint => {
  const [, workload = pod, slot = '0'] = /^(.*)\.(\d+)$/s.exec(pod) ?? []
  const start = [...workload].reduce((sum, letter) => (sum * 31 + (letter.codePointAt(0) ?? 0)) % 997, 0)
  return PALETTE[(start + Number(slot)) % PALETTE.length] ?? 'cyan'
}

/** Makes lines for people; the gutter grows when a longer name comes and never shrinks. */
export const lineWriter = (options: GutterOptions): ((log: LogView) => string) => {
  const { style } = options
  let width = options.width
  return log => {
    const container = options.hasContainer ? `/${log.container}` : ''
    const name = escapeLine(`${log.pod}${container}@${log.node}`)
    width = Math.max(width, widthOf(name))
    const time = options.hasTime ? `${clock(log.at)} ` : ''
    const gutter = style.tint(colourOf(log.pod), `${padEnd(name, width)} ${style.gutter}`)
    if (log.stream === 'gap') return `${gutter} ${style.paint('dim', `${time}— ${escapeLine(log.line)} —`)}\n`
    const text = options.isRaw ? log.line : escapeLog(log.line, style.hasColour)
    return `${gutter} ${time}${text}\n`
  }
}

/** What stands before the lines. `isBare`: nothing, because one container of one pod is meant for good. */
const gutterOf = async (
  targets: readonly string[],
  container: string | null,
  session: CommandContext,
): Promise<{ readonly width: number; readonly hasContainer: boolean; readonly isBare: boolean }> => {
  const all = await session.client.pods()
  const pods = all.filter(podFilter(targets, all)).filter(pod => pod.node !== null)
  const hasContainer = container === null && pods.some(pod => pod.containers.length > 1)
  const names = pods.flatMap(pod =>
    hasContainer
      ? pod.containers.map(each => `${pod.name}/${each.name}@${pod.node}`)
      : [`${pod.name}@${pod.node}`],
  )
  const isOnePod = targets.length === 1 && pods.some(pod => pod.name === targets[0] || pod.id === targets[0])
  return {
    hasContainer,
    width: Math.max(0, ...names.map(name => widthOf(escapeLine(name)))),
    isBare: isOnePod && !hasContainer,
  }
}

/** Null: from the beginning. Throws E_USAGE. */
const sinceIn = (flags: Flags): string | null => {
  const text = flags.text('since')
  if (text === null) return null
  const atMs = parseInstant(text, Date.now())
  if (atMs !== null && Number.isFinite(atMs) && Math.abs(atMs) < 8e15) return new Date(atMs).toISOString()
  throw usage(`--since must be a duration or a time, got "${text}"`, {
    try: '--since 10m    or: --since 2026-01-31T12:00:00',
  })
}

/** Null: all lines, as `all` and kubectl's -1 say it. */
const tailIn = (flags: Flags): number | null =>
  ['all', '-1'].includes(flags.text('tail') ?? '') ? null : flags.whole('tail')

export const command: Command = {
  arguments: [
    argument('target', 'web, web.2, a pod id, or a project', 'many', {
      completes: 'target',
      takesProject: true,
    }),
  ],
  options: [
    option('-f, --follow', 'keep running and add new output'),
    option('-n, --tail <lines>', 'number of lines from the end of each pod'),
    option('--since <time>', 'only what is newer: 10m, 1h30m, or 2026-01-31T12:00:00Z'),
    option('-p, --previous', 'only the last run that has ended: before a crash, or before a deploy'),
    option('-c, --container <name>', 'only this container'),
    option('-t, --timestamps', 'the time before each line'),
    option('--raw', 'print the bytes unchanged, control characters included'),
  ],
  examples: [
    'tutti logs -f web',
    'tutti logs -f shop',
    'tutti logs web api.1 --since 10m',
    'tutti logs web.2 -n 20',
    'tutti logs web.2 --previous',
  ],
  isEndless: flags => flags.is('follow'),
  async run({ args, flags }, session) {
    const { terminal, style } = session
    const isRaw = flags.is('raw')
    const hasTime = flags.is('timestamps')
    const container = flags.text('container')
    const options = {
      isPrevious: flags.is('previous'),
      follow: flags.is('follow'),
      tail: tailIn(flags),
      since: sinceIn(flags),
      container,
    }
    const targets = await expandProjects(await resolveTargets(args, session), session)
    const logs = session.client.logs(targets, options)
    if (session.format === 'json' || session.format === 'jsonl' || session.format === 'yaml') {
      for await (const log of logs) await terminal.write(`${escapeJson(JSON.stringify(log))}\n`)
      return
    }
    const isQuiet = session.format === 'name'
    const gutter = isQuiet ? null : await gutterOf(targets, container, session)
    // As other tools expect it from a pipe.
    const isBare = isQuiet || (gutter?.isBare === true && !terminal.isOutputTTY)
    const write = lineWriter({ style, isRaw, hasTime, width: 0, hasContainer: false, ...gutter })
    let isEmpty = true
    for await (const log of logs) {
      isEmpty = false
      if (!isBare) await terminal.write(write(log))
      else if (log.stream === 'gap') terminal.note(`— ${escapeLine(log.line)} —\n`)
      else {
        const time = hasTime ? `${escapeLine(log.at)} ` : ''
        await terminal.write(`${time}${isRaw ? log.line : escapeLog(log.line, style.hasColour)}\n`)
      }
    }
    if (isEmpty) await pointToRuns(targets, session)
  },
}
