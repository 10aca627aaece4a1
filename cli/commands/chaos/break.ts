/** `tutti chaos break`: injects one fault into one node. */
import { FAULTS, type FaultName } from '../../../node/dialects/native/schema/chaos.ts'
import { pick } from '../../chaos/random.ts'
import { argument, type Call, type Command, type CommandContext, option, usage } from '../../command.ts'
import { nodeName } from '../../target.ts'

const FOR_MS = 10_000
const SLOW_MS = 200

const chooseNode = async ({ args, flags }: Call, { client }: CommandContext): Promise<string> => {
  const [, named] = args
  const choices = [named !== undefined, flags.is('leader'), flags.is('random')].filter(Boolean).length
  if (choices !== 1)
    throw usage('exactly one node is required', {
      why: 'give NODE, --leader or --random',
      try: 'tutti chaos break kill --leader',
    })
  if (named !== undefined) return nodeName(named)
  if (flags.is('leader')) {
    const { leader } = await client.status()
    if (leader !== null) return leader
    throw usage('there is no leader now')
  }
  const alive = (await client.nodes()).filter(({ state }) => state === 'alive')
  return pick(alive, Math.random)?.name ?? ''
}

/** The flags that apply only to certain faults. */
const FAULT_FLAGS: Readonly<Record<string, readonly FaultName[]>> = {
  by: ['slow', 'clock'],
  back: ['clock'],
  from: ['cut-off'],
  pod: ['kill-container'],
}

const checkFlags = (fault: FaultName, { flags }: Call): void => {
  for (const [flag, faults] of Object.entries(FAULT_FLAGS))
    if (flags.has(flag) && !faults.includes(fault))
      throw usage(`${fault} does not accept --${flag}`, { why: `it is for ${faults.join(' and ')}` })
}

const parseAmount = (fault: string, { flags }: Call): { readonly ms?: number } => {
  const ms = flags.duration('by')
  if (fault === 'slow') return { ms: ms ?? SLOW_MS }
  if (fault !== 'clock') return {}
  if (ms === null) throw usage('clock requires --by', { try: 'tutti chaos break clock ash --by 1m' })
  return { ms: flags.is('back') ? -ms : ms }
}

export const command: Command = {
  arguments: [
    argument('fault', FAULTS.join(', '), 'one', { choices: FAULTS }),
    argument('node', 'node name', 'optional', { completes: 'node' }),
  ],
  options: [
    option('--leader', 'target the leader'),
    option('--random', 'target a random node'),
    option('--for <duration>', 'duration of the fault; default: 10s'),
    option('--by <duration>', 'slow: message delay; clock: clock offset'),
    option('--back', 'clock: set the clock back instead of forward'),
    option('--from <node>', 'cut-off: partition only from this node', {
      isRepeatable: true,
      completes: 'node',
    }),
    option('--pod <pod>', 'kill-container: target this pod', { completes: 'pod' }),
  ],
  examples: [
    'tutti chaos break kill --leader',
    'tutti chaos break cut-off ash --from birch --for 30s',
    'tutti chaos break clock cedar --by 5m --back',
  ],
  async run(call, session) {
    const { args, flags } = call
    const fault = args[0] as FaultName
    checkFlags(fault, call)
    const [from, pod] = [flags.list('from').map(nodeName), flags.text('pod')]
    const amount = parseAmount(fault, call)
    const node = await chooseNode(call, session)
    const { message } = await session.client.with({ node }).breakNode({
      fault,
      forMs: flags.duration('for') ?? FOR_MS,
      ...amount,
      ...(from.length === 0 ? {} : { from }),
      ...(pod === null ? {} : { pod }),
    })
    session.terminal.note(`${message}\n`)
  },
}
