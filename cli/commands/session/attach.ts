/** `tutti attach`: streams the raw output of a container's main process, and exits with its exit code. */
import { argument, type Command, option } from '../../command.ts'

export const command: Command = {
  arguments: [argument('target', 'web.2 or a pod id', 'one', { completes: 'target' })],
  options: [
    option('-c, --container <name>', 'container name; default: the first'),
    option('--from-start', 'include earlier output'),
  ],
  examples: ['tutti attach once.1 --from-start > result'],
  isEndless: () => true,
  async run(call, session) {
    const [target = ''] = call.args
    const { flags } = call
    const connection = await session.client.attach(target, {
      container: flags.text('container'),
      fromStart: flags.is('fromStart'),
    })
    const { runSession } = await import('../../session/run-session.ts')
    const code = await runSession(connection, session.terminal.streams, {
      hasInput: false,
      isTerminal: false,
    })
    return code ?? 0
  },
}
