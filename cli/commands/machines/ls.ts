/**
 * `tutti machines`: shows the state of the cluster autoscaler: its settings, its requests and their reasons, and idle
 * machines.
 */
import type { MachinesView } from '../../../node/dialects/native/schema/machines.ts'
import type { Command } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { printOne } from '../../output/list.ts'
import { factLines } from '../../output/table.ts'
import { clock, span } from '../../output/time.ts'

type Request = MachinesView['requests'][number]

const STATES = {
  draining: 'draining',
  called: 'requested',
  ended: 'done',
  failed: 'failed',
} as const

const requestText = ({ at, action, count, node, region, reason, state, problem }: Request): string => {
  const what = action === 'add' ? `add ${count}${region === null ? '' : ` in ${region}`}` : `remove ${node}`
  return escapeLine(
    `${clock(at)}  ${what}: ${STATES[state]}${problem === null ? '' : `: ${problem}`} (${reason})`,
  )
}

const factsOf = (view: MachinesView): readonly (readonly [string, string])[] => {
  const { settings, waiting, comingCount, isFull, idle, requests } = view
  if (settings === null) return [['machines', 'cluster autoscaling is off: tutti machines set --help']]
  const limit = isFull ? `; the maximum of ${settings.max} is reached` : ''
  return [
    ['limits', `${settings.min} to ${settings.max}`],
    ['hook', escapeLine(settings.hook)],
    [
      'pauses',
      `scale down after ${span(settings.idleMs)} idle, and ${span(settings.coolDownMs)} after the last request`,
    ],
    ['waiting', waiting === null ? 'no pod is waiting for a machine' : escapeLine(`${waiting}${limit}`)],
    ['coming', String(comingCount)],
    ['idle', idle.map(escapeLine).join(', ') || 'none'],
    ...requests.map((request, at) => [at === 0 ? 'requests' : '', requestText(request)] as const),
  ]
}

export const command: Command = {
  examples: ['tutti machines', 'tutti machines -o json'],
  async run(_call, session) {
    const view = await session.client.machines()
    await printOne(view, 'machines', () => factLines(factsOf(view), session.style), session)
  },
}
