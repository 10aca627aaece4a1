/** `tutti volume set`: changes the backup schedule and the standby copies of volumes. */
import { argument, type Command, usage } from '../../command.ts'
import { report, type Written } from '../../output/report.ts'
import { POLICY_OPTIONS, readPolicyFlags } from './policy-flags.ts'

export const command: Command = {
  arguments: [argument('volume', 'volume name', 'many')],
  options: POLICY_OPTIONS,
  examples: [
    'tutti volume set data --backup daily --keep daily=7,weekly=4',
    'tutti volume set data --replicas 2 --max-data-loss 1m',
    'tutti volume set data --backup none --replicas 1',
  ],
  async run({ args, flags }, session) {
    const policy = readPolicyFlags(flags)
    if (policy === null)
      throw usage('no setting was given', { try: `tutti volume set ${args.join(' ')} --backup daily` })
    const written: Written[] = []
    for (const name of args)
      written.push({ name, result: await session.client.setVolumePolicy(name, policy) })
    await report(written, session)
  },
}
