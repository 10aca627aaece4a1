/** `tutti drain`: nodes take nothing new and what they run moves away. */
import { setTimeout as pause } from 'node:timers/promises'
import type { NodeView, PodView } from '../../../node/dialects/native/schema.ts'
import { argument, type Command, type CommandContext, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { ENDED, podHealth } from '../../output/pod-state.ts'
import { DETACH_OPTION, DRAIN_TIMEOUT_MS, report, type Written } from '../../output/report.ts'
import { nodeName } from '../../target.ts'

const POLL_MS = 250

const untilEmpty = async (names: readonly string[], session: CommandContext): Promise<void> => {
  let shown = ''
  for (;;) {
    const nodes = (await session.client.nodes()).filter(node => names.includes(node.name))
    const left = nodes.filter(node => node.pods > 0)
    if (left.length === 0) return
    const pods = await session.client.pods()
    const text = left.map(node => holdingText(node, pods)).join(', ')
    if (text !== shown) session.terminal.note(`${session.errorStyle.state('draining')} ${text}\n`)
    shown = text
    await pause(POLL_MS, undefined, { signal: session.signal })
  }
}

export const command: Command = {
  arguments: [argument('node', 'which', 'many', { completes: 'node' })],
  options: [
    option('--within <duration>', 'its machine vanishes then: what still runs there counts as lost at once'),
    DETACH_OPTION,
  ],
  examples: [
    'tutti drain ash',
    'tutti drain ash --within 2m     (a spot machine that its cloud takes back)',
    'tutti activate ash     (gives it work again)',
  ],
  timeoutMs: DRAIN_TIMEOUT_MS,
  async run(call, session) {
    const names = call.args.map(nodeName)
    const written: Written[] = []
    const withinMs = call.flags.duration('within')
    const request = withinMs === null ? {} : { withinMs }
    for (const name of names) written.push({ name, result: await session.client.drain(name, request) })
    await report(written, session)
    if (call.flags.is('detach')) return
    await untilEmpty(names, session)
    session.terminal.note(`${session.errorStyle.done} ${names.join(', ')} empty\n`)
  },
}

/** Pods told of one by one; the others wait for much the same. */
const TOLD_MAX = 3

/** `ash: 2 pods left (web.2: its successor on birch is starting; db.1 is stopping)`. */
const holdingText = (node: Pick<NodeView, 'name' | 'pods'>, pods: readonly PodView[]): string => {
  const own = pods.filter(pod => pod.node === node.name && !ENDED.has(pod.state))
  const told = own.slice(0, TOLD_MAX).map(pod => reasonOf(pod, pods))
  const more = own.length > told.length ? [`and ${own.length - told.length} more`] : []
  const reasons = told.length === 0 ? '' : ` (${[...told, ...more].join('; ')})`
  return `${escapeLine(node.name)}: ${node.pods} ${node.pods === 1 ? 'pod' : 'pods'} left${reasons}`
}

const reasonOf = (pod: PodView, pods: readonly PodView[]): string => {
  const name = escapeLine(pod.name)
  if (pod.state === 'stopping') return `${name} is stopping`
  const others = pods.filter(
    other => other.name === pod.name && other.id !== pod.id && !ENDED.has(other.state),
  )
  const pending = others.find(({ state }) => state === 'pending')
  if (pending !== undefined) return `${name}: ${escapeLine(pending.reason ?? 'it has no other place')}`
  const [successor] = others
  if (successor === undefined) return `${name} is about to move`
  const state = successor.state === 'running' ? (podHealth(successor) ?? 'running') : successor.state
  return `${name}: its successor on ${escapeLine(successor.node ?? 'another node')} is ${state}`
}
