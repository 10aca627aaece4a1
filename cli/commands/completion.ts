/** `tutti completion`: prints a shell completion script, which calls `tutti complete` for its candidates. */
import { argument, type Command, usage } from '../command.ts'
import { BASH_SCRIPT, FISH_SCRIPT, POWERSHELL_SCRIPT, ZSH_SCRIPT } from '../shell/scripts.ts'

const SCRIPTS: ReadonlyMap<string, string> = new Map([
  ['bash', BASH_SCRIPT],
  ['zsh', ZSH_SCRIPT],
  ['fish', FISH_SCRIPT],
  ['powershell', POWERSHELL_SCRIPT],
])
const SHELLS = [...SCRIPTS.keys()]

export const command: Command = {
  arguments: [argument('shell', SHELLS.join(', '), 'one', { choices: SHELLS })],
  examples: [
    'source <(tutti completion bash)',
    'tutti completion zsh > ~/.zfunc/_tutti',
    'tutti completion fish > ~/.config/fish/completions/tutti.fish',
  ],
  async run({ args: [shell = ''] }, session) {
    const script = SCRIPTS.get(shell)
    if (script === undefined)
      throw usage(`there is no completion for ${shell}`, { try: 'tutti completion bash' })
    await session.terminal.write(script)
  },
}
