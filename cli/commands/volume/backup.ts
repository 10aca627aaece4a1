/** `tutti volume backup`: backs up a volume now, together with the other volumes of its pod. */
import { argument, type Command, option } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { isForPeople } from '../../output/format.ts'
import { print } from '../../output/list.ts'
import { bytes } from '../../output/time.ts'
import { followJob, JOB_TIMEOUT_MS } from './follow-job.ts'

export const command: Command = {
  arguments: [argument('volume', 'volume name', 'one')],
  options: [
    option('--target <name>', "backup target (default: that of the volume's schedule, or the cluster's)"),
    option('--only', 'leave out the other volumes of its pod'),
    option('--verify', 'read the whole repository afterwards, to detect damage'),
  ],
  examples: ['tutti volume backup data', 'tutti volume backup data --target offsite --verify'],
  timeoutMs: JOB_TIMEOUT_MS,
  async run({ args: [name = ''], flags }, session) {
    const target = flags.text('target')
    const request = {
      ...(target === null ? {} : { target }),
      only: flags.is('only'),
      verify: flags.is('verify'),
    }
    const whenCut = () => ({
      why: "the backup continues, unless the volume's node has stopped",
      try: `tutti volume backups ${name}`,
    })
    const items = await followJob(session.client.backUpVolume(name, request), whenCut, session)
    for (const warning of new Set(items.flatMap(({ warnings }) => warnings)))
      session.terminal.note(`${session.errorStyle.paint('bad', 'warning:')} ${escapeLine(warning)}\n`)
    if (!isForPeople(session.format))
      return print({ items, columns: [], name: ({ id }) => id, empty: '' }, session)
    for (const backup of items) {
      const size = backup.bytes === null ? '' : `${bytes(backup.bytes)}, `
      const where = backup.node === null ? backup.target : `${backup.target} (${backup.node})`
      const text = `backup ${backup.id} of ${backup.volume} is in target ${where}: ${size}${bytes(backup.addedBytes)} new`
      session.terminal.note(`${session.errorStyle.done} ${escapeLine(text)}\n`)
    }
  },
}
