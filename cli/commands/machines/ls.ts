/** `tutti machines`: what the cluster asks its operator for, why, and which machines are idle. */
import type { MachinesView } from '../../../node/dialects/native/machines/schema.ts'
import type { Command } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { printOne } from '../../output/list.ts'
import type { Style } from '../../output/style.ts'
import { factLines } from '../../output/table.ts'
import { clock, span } from '../../output/time.ts'

type Request = MachinesView['requests'][number]

const STATES = {
  draining: 'its pods move away',
  called: 'asked for',
  ended: 'done',
  failed: 'failed',
} as const

const requestText = ({ at, action, count, node, region, reason, state, problem }: Request): string => {
  const what = action === 'add' ? `${count} more${region === null ? '' : ` in ${region}`}` : `${node} back`
  return escapeLine(
    `${clock(at)}  ${what}: ${STATES[state]}${problem === null ? '' : `: ${problem}`} (${reason})`,
  )
}

const factsOf = (view: MachinesView): readonly (readonly [string, string])[] => {
  const { settings, waiting, comingCount, isFull, idle, requests } = view
  if (settings === null) return [['machines', 'the cluster asks for none: tutti machines set --help']]
  const limit = isFull ? `; there may be no more than ${settings.max}` : ''
  return [
    ['limits', `${settings.min} to ${settings.max}`],
    ['hook', escapeLine(settings.hook)],
    [
      'pauses',
      `idle ones go after ${span(settings.idleMs)}, and ${span(settings.coolDownMs)} after the last request`,
    ],
    ['waiting', waiting === null ? 'no pod waits for a machine' : escapeLine(`${waiting}${limit}`)],
    ['coming', String(comingCount)],
    ['idle', idle.map(escapeLine).join(', ') || 'none'],
    ...requests.map((request, at) => [at === 0 ? 'requests' : '', requestText(request)] as const),
  ]
}

export const command: Command = {
  examples: ['tutti machines', 'tutti machines -o json'],
  async run(_call, session) {
    const view = await session.client.machines()
    const lines = async (): Promise<readonly string[]> => factLines(factsOf(view), session.style as Style)
    await printOne(view, 'machines', lines, session)
  },
}
