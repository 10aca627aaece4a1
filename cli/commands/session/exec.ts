/** `tutti exec`: runs a command in a container on any node. */
import { argument, type Command, option, usage } from '../../command.ts'
import { ONE_POD } from '../../target.ts'

export const command: Command = {
  arguments: [ONE_POD, argument('command', 'command and its arguments', 'any')],
  options: [
    option('-i, --interactive', 'attach standard input'),
    option('-t, --tty', 'allocate a TTY'),
    option('-c, --container <name>', 'container name; default: the first'),
    option('-e, --env <pair>', 'set an environment variable: KEY=VALUE', { isRepeatable: true }),
    option('-u, --user <user>', 'run as this user: NAME or UID:GID'),
    option('-w, --workdir <path>', 'working directory in the container'),
  ],
  examples: ['tutti exec -it web.2 sh', 'tutti exec web.2 ls -l /tmp', 'tutti exec -i db.1 psql < dump.sql'],
  takesCommand: true,
  passesFlags: true,
  isEndless: () => true,
  async run(call, session) {
    const { flags, rest } = call
    const [target = '', ...words] = call.args
    const argv = [...words, ...(words.length > 0 && rest !== null ? ['--'] : []), ...(rest ?? [])]
    if (argv.length === 0)
      throw usage('tutti exec requires a command', {
        why: 'it runs in the container',
        try: `tutti exec -it ${target} sh`,
      })
    const { terminal } = session
    const isTerminal = flags.is('tty')
    if (isTerminal && flags.is('interactive') && !terminal.isInputTTY)
      throw usage('-t requires standard input to be a terminal', { try: `tutti exec -i ${target} …` })
    const connection = await session.client.exec(target, {
      container: flags.text('container'),
      command: argv,
      env: flags.pairs('env'),
      user: flags.text('user'),
      workingDir: flags.text('workdir'),
      tty: isTerminal,
    })
    const { runSession } = await import('../../session/run-session.ts')
    const code = await runSession(connection, terminal.streams, {
      hasInput: flags.is('interactive'),
      isTerminal,
    })
    return code ?? 0
  },
}
