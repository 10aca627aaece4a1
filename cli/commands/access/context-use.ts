/** `tutti context use`: sets the current context. */
import { contextsPath, readContexts, writeContexts } from '../../client/context-file.ts'
import { argument, type Command } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { contextNamed } from '../../settings.ts'

export const command: Command = {
  arguments: [argument('name', 'context name, or - for the local sockets', 'one')],
  examples: ['tutti context use prod', 'tutti context use -'],
  async run(call, session) {
    const [name = ''] = call.args
    const path = contextsPath(session.settings.environment)
    const known = readContexts(path)
    const current = name === '-' ? null : contextNamed(name, known).name
    writeContexts(path, { ...known, current })
    const subject = current === null ? 'the local sockets are' : `context ${escapeLine(current)} is`
    session.terminal.note(`${session.errorStyle.done} ${subject} in use\n`)
  },
}
