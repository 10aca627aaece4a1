/** `tutti drain`: marks nodes as unschedulable, and moves their pods to other nodes. */

import { setTimeout as pause } from 'node:timers/promises'
import type { NodeView, PodView } from '../../../node/dialects/native/schema/api.ts'
import { ENDED, podCondition } from '../../../node/dialects/native/schema/conditions.ts'
import { argument, type Command, type CommandContext, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { DETACH_OPTION, DRAIN_TIMEOUT_MS, report, type Written } from '../../output/report.ts'
import { nodeName } from '../../target.ts'
import { MOVE_VOLUMES_OPTION, waitForVolumes } from './move-volumes.ts'

const POLL_MS = 250

const waitUntilEmpty = async (names: readonly string[], session: CommandContext): Promise<void> => {
  let printed = ''
  for (;;) {
    const nodes = (await session.client.nodes()).filter(node => names.includes(node.name))
    const left = nodes.filter(node => node.pods > 0)
    if (left.length === 0) return
    const pods = await session.client.pods()
    const text = left.map(node => describeRemaining(node, pods)).join(', ')
    if (text !== printed) session.terminal.note(`${session.errorStyle.state('draining')} ${text}\n`)
    printed = text
    await pause(POLL_MS, undefined, { signal: session.signal })
  }
}

export const command: Command = {
  arguments: [argument('node', 'node name', 'many', { completes: 'node' })],
  options: [
    option('--within <duration>', 'time until the machine terminates; pods still on it then count as lost'),
    MOVE_VOLUMES_OPTION,
    DETACH_OPTION,
  ],
  examples: [
    'tutti drain ash',
    'tutti drain ash --within 2m     (on a spot interruption notice)',
    'tutti drain ash --move-volumes',
    'tutti activate ash     (makes it schedulable again)',
  ],
  timeoutMs: DRAIN_TIMEOUT_MS,
  async run(call, session) {
    const names = call.args.map(nodeName)
    const written: Written[] = []
    const withinMs = call.flags.duration('within')
    const movesVolumes = call.flags.is('moveVolumes')
    const request = {
      ...(withinMs === null ? {} : { withinMs }),
      ...(movesVolumes ? { moveVolumes: true as const } : {}),
    }
    for (const name of names) written.push({ name, result: await session.client.drain(name, request) })
    await report(written, session)
    if (call.flags.is('detach')) return
    if (movesVolumes) await waitForVolumes(names, session)
    await waitUntilEmpty(names, session)
    session.terminal.note(`${session.errorStyle.done} ${names.join(', ')} empty\n`)
  },
}

/** The number of pods that are described individually. The others usually wait for the same reason. */
const LISTED_MAX = 3

/**
 * Describes what blocks a drain: `ash: 2 pods left (web.2: its replacement on birch is starting; db.1 is stopping)`.
 */
const describeRemaining = (node: Pick<NodeView, 'name' | 'pods'>, pods: readonly PodView[]): string => {
  const own = pods.filter(pod => pod.node === node.name && !ENDED.has(pod.state))
  const listed = own.slice(0, LISTED_MAX).map(pod => reasonOf(pod, pods))
  const more = own.length > listed.length ? [`and ${own.length - listed.length} more`] : []
  const reasons = listed.length === 0 ? '' : ` (${[...listed, ...more].join('; ')})`
  return `${escapeLine(node.name)}: ${node.pods} ${node.pods === 1 ? 'pod' : 'pods'} left${reasons}`
}

const reasonOf = (pod: PodView, pods: readonly PodView[]): string => {
  const name = escapeLine(pod.name)
  if (pod.state === 'stopping') return `${name} is stopping`
  const others = pods.filter(
    other => other.name === pod.name && other.id !== pod.id && !ENDED.has(other.state),
  )
  const pending = others.find(({ state }) => state === 'pending')
  if (pending !== undefined) return `${name}: ${escapeLine(pending.reason ?? 'no other node fits')}`
  const [replacement] = others
  if (replacement === undefined) return `${name} is about to move`
  const condition = podCondition(replacement)
  const state = condition.endsWith(' failed') ? `not starting: ${condition}` : condition
  return `${name}: its replacement on ${escapeLine(replacement.node ?? 'another node')} is ${state}`
}
