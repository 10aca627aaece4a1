/** `tutti demo`: runs three nodes and a sample web workload on this machine. Ctrl-C removes them all. */
import { type Command, option } from '../command.ts'

export const command: Command = {
  options: [
    option('--runtime <runtime>', 'runtime for the pods', { choices: ['auto', 'docker', 'process'] }),
    option('--keep', 'keep the data directory on exit'),
  ],
  examples: ['tutti demo'],
  isEndless: () => true,
  async run({ flags }, session) {
    const { runDemo } = await import('../demo/demo.ts')
    return runDemo({
      terminal: session.terminal,
      style: session.errorStyle,
      signal: session.signal,
      runtime: (flags.text('runtime') ?? 'auto') as 'auto' | 'docker' | 'process',
      version: session.settings.version,
      ownName: session.ownName,
      isKept: flags.is('keep'),
    })
  },
}
