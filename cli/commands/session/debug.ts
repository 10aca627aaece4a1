/** `tutti debug`: a container with tools beside a running one, which may have no shell of its own. */
import { DEBUG_IMAGE } from '../../../node/dialects/native/sessions/schema.ts'
import { type Command, option, usage } from '../../command.ts'
import { runSession } from '../../session/run-session.ts'
import { ONE_POD } from '../../target.ts'

/** As it takes an image that must be pulled. */
const SLOW_MS = 2_000

export const command: Command = {
  arguments: [ONE_POD],
  options: [
    option('--image <image>', `the image with the tools; default: ${DEBUG_IMAGE}`),
    option('-i, --interactive', 'connect standard input; always so in a terminal'),
    option('-t, --tty', 'run it in a terminal; always so in a terminal'),
    option('-c, --container <name>', 'the container to look at; default: the first'),
    option('-e, --env <pair>', 'KEY=VALUE, a further variable', { isRepeatable: true }),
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
      throw usage('-t needs a terminal, and standard input is none', { try: `tutti debug -i ${target}` })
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
