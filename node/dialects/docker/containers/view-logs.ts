/** The response to `docker logs` and `docker service logs`: filters the lines and adds their prefixes. */
import type { LogsInput } from '../../../api/operations/logs.ts'
import type { PodLogLine } from '../../../api/operations/pod-logs.ts'
import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { frameOf, streamTypeFor } from '../protocol/hijack.ts'
import { boolOf, countOf, instantOf } from '../protocol/parameters.ts'

export type LogLine = Omit<PodLogLine, 'container'>

export type LogForm = {
  /** Whether to use Docker's multiplexed stream format. False for a container with a TTY. */
  readonly hasFrames: boolean
  readonly stdout: boolean
  readonly stderr: boolean
  readonly timestamps: boolean
  /** Returns a line's prefix for `--details`. Null without that flag. */
  readonly details: ((line: LogLine) => string) | null
  readonly sinceMs: number | null
  /** The first line after this time ends the output. */
  readonly untilMs: number | null
}

export async function* framedLines(lines: AsyncIterable<LogLine>, form: LogForm): AsyncGenerator<Uint8Array> {
  for await (const line of lines) {
    const atMs = Date.parse(line.at)
    if (form.untilMs !== null && atMs > form.untilMs) return
    if (form.sinceMs !== null && atMs < form.sinceMs) continue
    const stream = line.stream === 'stdout' ? 'stdout' : 'stderr'
    if (!form[stream]) continue
    const bytes = Buffer.from(`${formatLine(line, form)}\n`)
    yield form.hasFrames ? frameOf(stream, bytes) : bytes
  }
}

const formatLine = (line: LogLine, { timestamps, details }: LogForm): string => {
  const text = line.stream === 'gap' ? `tutti: lines are missing: ${line.line}` : line.line
  const parts = [timestamps ? nanoTime(line.at) : null, details?.(line) ?? null, text]
  return parts.filter(part => part !== null).join(' ')
}

/** Pads the fraction to nine digits, so that lines align: `2026-01-31T12:00:00.123000000Z`. */
const nanoTime = (iso: string): string => iso.replace(/(\.\d{3})Z$/, '$1000000Z')

type LogsSource = Pick<LogsInput, 'target' | 'container'> & {
  /** The output of a TTY is not multiplexed. */
  readonly isTerminal: boolean
  /** Returns a line's prefix for `--details`. */
  details(line: LogLine): string
}

export const createLogsReply =
  ({ operations }: DockerDeps): ((request: ApiRequest, source: LogsSource) => Promise<Reply>) =>
  async (request, { target, container, isTerminal, details }) => {
    const follow = boolOf(request, 'follow')
    const tail = request.query.tail === 'all' ? null : countOf(request, 'tail')
    const sinceMs = instantOf(request, 'since')
    const input = { target, container, follow, tail, ...(sinceMs === null ? {} : { sinceMs }) }
    const lines = await operations.logs.read.run(request, input)
    return {
      status: 200,
      headers: { 'content-type': streamTypeFor(request, isTerminal) },
      body: framedLines(lines, {
        hasFrames: !isTerminal,
        stdout: boolOf(request, 'stdout'),
        stderr: boolOf(request, 'stderr'),
        timestamps: boolOf(request, 'timestamps'),
        details: boolOf(request, 'details') ? details : null,
        sinceMs,
        untilMs: instantOf(request, 'until'),
      }),
    }
  }
