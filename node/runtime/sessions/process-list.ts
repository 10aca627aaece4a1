/** Builds the response to a session that lists a container's processes. */
import type { Frame, ProcessList } from '../session.ts'
import { dataFrames } from './frames.ts'

export async function* listFrames(list: ProcessList): AsyncGenerator<Frame> {
  yield* dataFrames('stdout', Buffer.from(JSON.stringify(list)))
  yield { type: 'exit', code: 0 }
}

/** Parses the output of `ps`, and keeps the rows of `pids`. Returns null if there is no PID column. */
export const listOf = (output: string, pids: ReadonlySet<number>): ProcessList | null => {
  const [head = '', ...lines] = output.trimEnd().split('\n')
  const titles = splitFields(head)
  const idAt = titles.indexOf('PID')
  if (idAt < 0) return null
  const last = titles.length - 1
  const rows = lines
    .map(splitFields)
    .filter(fields => pids.has(Number(fields[idAt])))
    // The last column is the command, which may contain spaces.
    .map(fields => [...fields.slice(0, last), fields.slice(last).join(' ')])
  return { titles, rows }
}

const splitFields = (line: string): readonly string[] => line.trim().split(/\s+/)
