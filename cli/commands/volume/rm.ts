/** `tutti volume rm`: removes volumes and their data. */
import { argument, type Command, option } from '../../command.ts'
import { confirm, YES_OPTION } from '../../confirm.ts'
import { report, type Written } from '../../output/report.ts'

export const command: Command = {
  arguments: [argument('volume', 'volume name', 'many')],
  options: [YES_OPTION, option('--force', 'remove even if its node is down; the data stays on that node')],
  examples: ['tutti volume rm data', 'tutti volume rm --yes data'],
  async run(call, session) {
    const volumes = await session.client.volumes()
    const written: Written[] = []
    for (const name of call.args) {
      const volume = volumes.find(each => each.name === name)
      const isEmpty = volume === undefined || volume.node === null || volume.bytes === 0
      if (!isEmpty && volume.users.length === 0)
        await confirm({ name, text: `the files of volume ${name} are deleted` }, call, session)
      const result = await session.client.removeVolume(name, { force: call.flags.is('force') })
      written.push({ name, result })
    }
    await report(written, session)
  },
}
