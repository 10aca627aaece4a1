/** `tutti shell`: an interactive prompt for all commands, with completion and history. */
import type { Command } from '../command.ts'

export const command: Command = {
  examples: ['tutti shell', 'echo ps | tutti shell'],
  isEndless: () => true,
  async run(_call, session) {
    const { runShell } = await import('../shell/shell.ts')
    return runShell(session)
  },
}
