/**
 * Confirmation for commands that put quorum or data at risk. On a terminal the user types a name. Scripts must pass
 * `--yes`, and never block on a prompt.
 */
import { type Call, type CommandContext, type OptionSpec, option, usage } from './command.ts'

export const YES_OPTION: OptionSpec = option(
  '-y, --yes',
  'skip confirmation, even if quorum or data is at risk',
)

/** Resolves if the user confirms. Throws E_USAGE if the user declines, or if stdin is not a terminal. */
export const confirm = async (
  risk: { readonly name: string; readonly text: string },
  call: Call,
  session: CommandContext,
): Promise<void> => {
  if (call.flags.is('yes')) return
  const warning = `${session.errorStyle.paint('bad', 'warning:')} ${risk.text}`
  const answer = await session.terminal.ask(`${warning}\ntype ${risk.name} to continue: `, session.signal)
  if (answer === null)
    throw usage(risk.text, { why: 'confirmation requires a terminal', try: 'add --yes to confirm' })
  if (answer.trim() !== risk.name) throw usage('not confirmed; nothing was done')
}
