/** The startup banner of `tutti start`. */
import type { Terminal } from './terminal.ts'

/**
 * On a terminal, prints the introduction immediately, because the advice may take seconds. A file or pipe gets both in
 * one write, because the node's log often goes to the same destination and would be interleaved.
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
