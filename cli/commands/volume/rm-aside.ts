/** `tutti volume rm-aside`: deletes files that a promotion or restore has replaced. */
import { notFound } from '../../../node/diagnostics/errors.ts'
import { argument, type Command } from '../../command.ts'
import { confirm, YES_OPTION } from '../../confirm.ts'
import { DEPLOY_TIMEOUT_MS, report } from '../../output/report.ts'
import { qualifyNames } from '../../target.ts'

export const command: Command = {
  arguments: [
    argument('volume', 'volume name', 'one'),
    argument('label', 'label of the set-aside data', 'one'),
  ],
  options: [YES_OPTION],
  examples: ['tutti volume rm-aside data aside-20260314T091500Z'],
  timeoutMs: DEPLOY_TIMEOUT_MS,
  async run(call, session) {
    const [name = '', label = ''] = call.args
    const [volume] = await qualifyNames([name], session.client)
    const found = (await session.client.setAsideData()).filter(
      data => data.volume === volume && data.label === label,
    )
    if (found.length === 0)
      throw notFound({ message: `volume ${name} has no set-aside data ${label}`, try: 'tutti volume aside' })
    const nodes = found.map(({ node }) => node).join(' and ')
    const text = `${label} on ${nodes} is deleted; it may have writes that volume ${name} lacks`
    await confirm({ name, text }, call, session)
    for (const data of found)
      await report([{ name, result: await session.client.removeSetAsideData(data) }], session)
  },
}
