/** `tutti zone-loss`: sets how long to wait before rescheduling the pods of a zone that is lost as a whole. */
import { argument, type Command, usage } from '../../command.ts'
import { report } from '../../output/report.ts'
import { parseDuration } from '../../output/time.ts'

export const command: Command = {
  arguments: [argument('wait', 'a duration, or never', 'one')],
  examples: [
    'tutti zone-loss 5m       (no failover while a switch reboots)',
    'tutti zone-loss 0s       (fail over immediately)',
    'tutti zone-loss never    (wait until the zone is back)',
  ],
  async run(call, session) {
    const [wait = ''] = call.args
    const waitMs = wait === 'never' ? null : parseDuration(wait)
    if (waitMs === null && wait !== 'never')
      throw usage(`"${wait}" is not a valid duration`, { try: 'tutti zone-loss 30s · tutti zone-loss never' })
    await report([{ name: 'zone-loss', result: await session.client.setZoneLoss(waitMs) }], session)
  },
}
