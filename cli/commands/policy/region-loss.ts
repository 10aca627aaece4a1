/** `tutti region-loss`: sets how long to wait before rescheduling the pods of a region that is lost as a whole. */
import { argument, type Command, usage } from '../../command.ts'
import { report } from '../../output/report.ts'
import { parseDuration } from '../../output/time.ts'

export const command: Command = {
  arguments: [argument('wait', 'a duration, or never', 'one')],
  examples: [
    'tutti region-loss 1m       (no failover during a short link outage)',
    'tutti region-loss 0s       (fail over immediately)',
    'tutti region-loss never    (wait until the region is back)',
  ],
  async run(call, session) {
    const [wait = ''] = call.args
    const waitMs = wait === 'never' ? null : parseDuration(wait)
    if (waitMs === null && wait !== 'never')
      throw usage(`"${wait}" is not a valid duration`, {
        try: 'tutti region-loss 30s · tutti region-loss never',
      })
    await report([{ name: 'region-loss', result: await session.client.setRegionLoss(waitMs) }], session)
  },
}
