/** `tutti volume rm-backup`: removes backups of a volume from their repository. */
import { argument, type Command } from '../../command.ts'
import { confirm, YES_OPTION } from '../../confirm.ts'
import { report } from '../../output/report.ts'
import { JOB_TIMEOUT_MS } from './follow-job.ts'

export const command: Command = {
  arguments: [argument('volume', 'volume name', 'one'), argument('backup', 'backup id', 'many')],
  options: [YES_OPTION],
  examples: ['tutti volume rm-backup data 4f2a9c1e'],
  timeoutMs: JOB_TIMEOUT_MS,
  async run(call, session) {
    const [name = '', ...ids] = call.args
    await confirm(
      { name, text: `these backups of volume ${name} are deleted: ${ids.join(', ')}` },
      call,
      session,
    )
    for (const id of ids)
      await report([{ name: id, result: await session.client.removeVolumeBackup(name, id) }], session)
  },
}
