/** `tutti stall-timeout`: sets how long to wait for a node whose machine responds while its daemon does not. */
import { argument, type Command, usage } from '../../command.ts'
import { report } from '../../output/report.ts'
import { parseDuration } from '../../output/time.ts'

export const command: Command = {
  arguments: [argument('wait', 'a duration of up to 10m', 'one')],
  examples: [
    'tutti stall-timeout 5m    (for machines that swap or build images)',
    'tutti stall-timeout 1m    (the default)',
    'tutti stall-timeout 0s    (fail over as quickly as for an unplugged machine)',
  ],
  async run(call, session) {
    const [wait = ''] = call.args
    const waitMs = parseDuration(wait)
    if (waitMs === null) throw usage(`"${wait}" is not a valid duration`, { try: 'tutti stall-timeout 2m' })
    await report([{ name: 'stall-timeout', result: await session.client.setStallTimeout(waitMs) }], session)
  },
}
