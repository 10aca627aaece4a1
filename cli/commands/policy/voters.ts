/** `tutti voters`: sets the maximum number of Raft voters. The cluster chooses which nodes vote. */
import { argument, type Command, usage } from '../../command.ts'
import { report } from '../../output/report.ts'

export const command: Command = {
  arguments: [argument('count', '3, 5 or 7', 'one')],
  examples: [
    'tutti voters 7     (tolerates three failures; each write waits for four disks)',
    'tutti voters 5',
  ],
  async run(call, session) {
    const [count = ''] = call.args
    if (!/^\d{1,2}$/.test(count))
      throw usage(`"${count}" is not a valid number of voters`, { try: 'tutti voters 5' })
    await report([{ name: 'voters', result: await session.client.setVoters(Number(count)) }], session)
  },
}
