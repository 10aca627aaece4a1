/** `tutti chaos break`: breaks one node, once. */
import { FAULTS, type FaultName } from '../../../node/dialects/native/chaos/schema.ts'
import { pick } from '../../chaos/dice.ts'
import { argument, type Call, type Command, type CommandContext, option, usage } from '../../command.ts'
import { nodeName } from '../../target.ts'

const FOR_MS = 10_000
const SLOW_MS = 200

const nodeOf = async ({ args, flags }: Call, { client }: CommandContext): Promise<string> => {
  const [, named] = args
  const choices = [named !== undefined, flags.is('leader'), flags.is('random')].filter(Boolean).length
  if (choices !== 1)
    throw usage('which node?', {
      why: 'one of NODE, --leader and --random',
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

/** Flags that only some faults have. */
const OWN_FLAGS: Readonly<Record<string, readonly FaultName[]>> = {
  by: ['slow', 'clock'],
  back: ['clock'],
  from: ['cut-off'],
  pod: ['kill-container'],
}

const checkFlags = (fault: FaultName, { flags }: Call): void => {
  for (const [flag, faults] of Object.entries(OWN_FLAGS))
    if (flags.has(flag) && !faults.includes(fault))
      throw usage(`${fault} has no --${flag}`, { why: `it is for ${faults.join(' and ')}` })
}

const amountOf = (fault: string, { flags }: Call): { readonly ms?: number } => {
  const ms = flags.duration('by')
  if (fault === 'slow') return { ms: ms ?? SLOW_MS }
  if (fault !== 'clock') return {}
  if (ms === null) throw usage('by how much?', { try: 'tutti chaos break clock ash --by 1m' })
  return { ms: flags.is('back') ? -ms : ms }
}

export const command: Command = {
  arguments: [
    argument('fault', FAULTS.join(', '), 'one', { choices: FAULTS }),
    argument('node', 'such as ash', 'optional', { completes: 'node' }),
  ],
  options: [
    option('--leader', 'the node that leads'),
    option('--random', 'any node'),
    option('--for <duration>', 'how long; default: 10s'),
    option('--by <duration>', 'how late messages are, or how wrong the clock'),
    option('--back', 'the clock is slow, not fast'),
    option('--from <node>', 'cut-off: only from this node', { isRepeatable: true, completes: 'node' }),
    option('--pod <pod>', 'kill-container: of this pod', { completes: 'pod' }),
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
    const amount = amountOf(fault, call)
    const node = await nodeOf(call, session)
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
