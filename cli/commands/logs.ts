/** `tutti logs`: prints the output of pods, merged by timestamp. Each line is prefixed with its pod and node. */
import type { LogView } from '../../node/dialects/native/schema/api.ts'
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
  /** Whether the prefix includes the container name. Set if a pod has several containers. */
  readonly hasContainer: boolean
  readonly width: number
}

/** A stable colour for a pod. Consecutive slots of a workload get different colours. */
const colourOf = (pod: string): Tint => {
  const [, workload = pod, slot = '0'] = /^(.*)\.(\d+)$/s.exec(pod) ?? []
  const start = [...workload].reduce((sum, letter) => (sum * 31 + (letter.codePointAt(0) ?? 0)) % 997, 0)
  return PALETTE[(start + Number(slot)) % PALETTE.length] ?? 'cyan'
}

/** Returns a formatter for log lines. The prefix column (gutter) grows for longer names, and never shrinks. */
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

/**
 * Computes the layout of the prefix column. `isBare` means that no prefix is needed, because the target is a single
 * container.
 */
const measureGutter = async (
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

/** Parses `--since` into an ISO timestamp. Null if the flag is absent. Throws E_USAGE. */
const parseSince = (flags: Flags): string | null => {
  const text = flags.text('since')
  if (text === null) return null
  const atMs = parseInstant(text, Date.now())
  if (atMs !== null && Number.isFinite(atMs) && Math.abs(atMs) < 8e15) return new Date(atMs).toISOString()
  throw usage(`--since must be a duration or a time, got "${text}"`, {
    try: '--since 10m    or: --since 2026-01-31T12:00:00',
  })
}

/** Parses `--tail`. Null means all lines, which `all` (docker) and `-1` (kubectl) also select. */
const parseTail = (flags: Flags): number | null =>
  ['all', '-1'].includes(flags.text('tail') ?? '') ? null : flags.whole('tail')

export const command: Command = {
  arguments: [
    argument('target', 'web, web.2, a pod id, or a project', 'many', {
      completes: 'target',
      takesProject: true,
    }),
  ],
  options: [
    option('-f, --follow', 'stream new output'),
    option('-n, --tail <lines>', 'number of recent lines per pod'),
    option('--since <time>', 'show logs since a duration or time: 10m, 1h30m, 2026-01-31T12:00:00Z'),
    option('-p, --previous', 'show the previous run, from before a crash or a deploy'),
    option('-c, --container <name>', 'show only this container'),
    option('-t, --timestamps', 'show timestamps'),
    option('--raw', 'do not escape control characters'),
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
      tail: parseTail(flags),
      since: parseSince(flags),
      container,
    }
    const targets = await expandProjects(await resolveTargets(args, session), session)
    const logs = session.client.logs(targets, options)
    if (session.format === 'json' || session.format === 'jsonl' || session.format === 'yaml') {
      for await (const log of logs) await terminal.write(`${escapeJson(JSON.stringify(log))}\n`)
      return
    }
    const isQuiet = session.format === 'name'
    const gutter = isQuiet ? null : await measureGutter(targets, container, session)
    // A single container's output has no prefix in a pipe, as other tools expect.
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
