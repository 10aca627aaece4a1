/** `tutti debug`: starts a container with debugging tools next to a running container, which may have no shell. */
import { DEBUG_IMAGE } from '../../../node/dialects/native/schema/sessions.ts'
import { type Command, option, usage } from '../../command.ts'
import { runSession } from '../../session/run-session.ts'
import { ONE_POD } from '../../target.ts'

/** After this delay, the user is told that the image is probably being pulled. */
const SLOW_MS = 2_000

export const command: Command = {
  arguments: [ONE_POD],
  options: [
    option('--image <image>', `debug image; default: ${DEBUG_IMAGE}`),
    option('-i, --interactive', 'attach standard input; default in a terminal'),
    option('-t, --tty', 'allocate a TTY; default in a terminal'),
    option('-c, --container <name>', 'container to debug; default: the first'),
    option('-e, --env <pair>', 'set an environment variable: KEY=VALUE', { isRepeatable: true }),
  ],
  examples: [
    'tutti debug web.2',
    'tutti debug web.2 -- netstat -tln',
    'tutti debug db.1 --image nicolaka/netshoot -- tcpdump -i eth0',
  ],
  takesCommand: true,
  isEndless: () => true,
  async run({ args: [target = ''], flags, rest }, session) {
    const { terminal, client } = session
    const isAtTerminal = terminal.isInputTTY && terminal.isOutputTTY
    const isTerminal = flags.is('tty') || isAtTerminal
    const hasInput = flags.is('interactive') || isAtTerminal
    if (flags.is('tty') && hasInput && !terminal.isInputTTY)
      throw usage('-t requires standard input to be a terminal', { try: `tutti debug -i ${target}` })
    const image = flags.text('image') ?? DEBUG_IMAGE
    const note = setTimeout(() => terminal.note(`pulling ${image}, if it is not on the node …\n`), SLOW_MS)
    const connection = await client
      .debug(target, {
        image,
        command: rest ?? [],
        container: flags.text('container'),
        env: flags.pairs('env'),
        tty: isTerminal,
      })
      .finally(() => clearTimeout(note))
    const code = await runSession(connection, terminal.streams, { hasInput, isTerminal })
    return code ?? 0
  },
}
