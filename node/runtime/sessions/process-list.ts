/** The answer to a session that asks for the processes of a container. */
import type { Frame, ProcessList } from '../session.ts'
import { dataFrames } from './frames.ts'

export async function* listFrames(list: ProcessList): AsyncGenerator<Frame> {
  yield* dataFrames('stdout', Buffer.from(JSON.stringify(list)))
  yield { type: 'exit', code: 0 }
}

/** From what `ps` has printed: the rows of these processes. Null: no column has their ids. */
export const listOf = (output: string, pids: ReadonlySet<number>): ProcessList | null => {
  const [head = '', ...lines] = output.trimEnd().split('\n')
  const titles = wordsOf(head)
  const idAt = titles.indexOf('PID')
  if (idAt < 0) return null
  const last = titles.length - 1
  const rows = lines
    .map(wordsOf)
    .filter(words => pids.has(Number(words[idAt])))
    // The command comes last, and has spaces.
    .map(words => [...words.slice(0, last), words.slice(last).join(' ')])
  return { titles, rows }
}

const wordsOf = (line: string): readonly string[] => line.trim().split(/\s+/)
