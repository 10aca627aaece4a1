/** The first screen of `tutti start`. */
import type { Terminal } from './terminal.ts'

/**
 * A person sees the introduction at once, because the advice may take seconds. A file or pipe gets both in one write: the node's log often goes
 * to the same place, and would come between the sentences.
 */
export const writeBanner = async (
  terminal: Pick<Terminal, 'isOutputTTY' | 'write'>,
  introduction: readonly string[],
  fetchAdvice: () => Promise<readonly string[]>,
): Promise<void> => {
  const write = (lines: readonly string[]): Promise<void> => terminal.write(`${lines.join('\n')}\n`)
  if (!terminal.isOutputTTY) return write([...introduction, ...(await fetchAdvice())])
  await write(introduction)
  await write(await fetchAdvice())
}
