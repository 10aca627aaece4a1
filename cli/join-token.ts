/** Reads the join token from `--token`, standard input or TUTTI_TOKEN. */
import type { Call, CommandContext } from './command.ts'
import { readSecret } from './settings.ts'

export const TOKEN_BYTES_MAX = 4096
/** The token of a new cluster admits the two nodes that it needs to tolerate a failure. */
export const FIRST_TOKEN_USES = 2

/** Null if no token was given. A literal token on the command line is accepted with a warning. Throws E_USAGE. */
export const readJoinToken = async (call: Call, session: CommandContext): Promise<string | null> => {
  const flag = call.flags.text('token')
  if (flag === '-') return (await session.terminal.readAll(TOKEN_BYTES_MAX)).trim()
  if (flag !== null && !flag.startsWith('file:')) session.terminal.note(warning(session))
  const text = flag ?? session.settings.token
  return text === null ? null : readSecret(text)
}

const warning = ({ errorStyle }: CommandContext): string =>
  [
    `${errorStyle.paint('bad', 'warning:')} a token on the command line can be read by other users of this machine`,
    '  and is saved in the shell history; use TUTTI_TOKEN=…, --token file:PATH, or --token - for standard input\n',
  ].join('\n')
