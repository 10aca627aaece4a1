/** `tutti machines off`: disables cluster autoscaling. */
import type { Command } from '../../command.ts'
import { report } from '../../output/report.ts'

export const command: Command = {
  examples: ['tutti machines off'],
  async run(_call, session) {
    await report([{ name: 'machines', result: await session.client.removeMachines() }], session)
  },
}
