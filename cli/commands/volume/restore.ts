/** `tutti volume restore`: restores a backup in place or into a new volume. */
import type { VolumeRestoreRequest } from '../../../node/dialects/native/schema/volume-backups.ts'
import { argument, type Command, option } from '../../command.ts'
import { confirm, YES_OPTION } from '../../confirm.ts'
import { escapeLine } from '../../output/escape.ts'
import { isForPeople } from '../../output/format.ts'
import { print } from '../../output/list.ts'
import { day } from '../../output/time.ts'
import { nodeName } from '../../target.ts'
import { followJob, JOB_TIMEOUT_MS } from './follow-job.ts'

const whenCut = (phase: string) => ({
  why:
    phase === 'activate'
      ? 'the files were verified, and the node completes a restore that it has committed'
      : 'the restore is cancelled unless its download was complete; a cancelled restore changes nothing',
  try: 'tutti events',
})

export const command: Command = {
  arguments: [
    argument('volume', 'volume name, also of a removed volume', 'one'),
    argument('backup', 'backup id (default: the newest)', 'optional'),
  ],
  options: [
    option('--as <name>', 'restore into a new volume'),
    option('--on <node>', "node that receives the files (default: the volume's node)", { completes: 'node' }),
    option('--force', 'confirm that no pod writes to the volume on its unreachable node'),
    option('--group', 'also restore the volumes that were backed up with it'),
    option('--only', 'restore only this volume of a group'),
    option('--target <name>', 'search only this backup target'),
    YES_OPTION,
  ],
  examples: [
    'tutti volume restore data',
    'tutti volume restore data 4f2a9c1e --as data-monday',
    'tutti volume restore data --on birch --force',
  ],
  timeoutMs: JOB_TIMEOUT_MS,
  async run(call, session) {
    const { args, flags } = call
    const [name = '', backup] = args
    const [as, on, target] = [flags.text('as'), flags.text('on'), flags.text('target')]
    const request: VolumeRestoreRequest = {
      ...(backup === undefined ? {} : { backup }),
      ...(as === null ? {} : { as }),
      ...(on === null ? {} : { on: nodeName(on) }),
      ...(target === null ? {} : { target }),
      force: flags.is('force'),
      group: flags.is('group'),
      only: flags.is('only'),
    }
    if (as === null) {
      const volumes = request.group ? `volume ${name} and its group` : `volume ${name}`
      const text = `the backup replaces the files of ${volumes}: pods restart, and the current files are set aside`
      await confirm({ name, text }, call, session)
    }
    const items = await followJob(session.client.restoreVolume(name, request), whenCut, session)
    if (!isForPeople(session.format))
      return print({ items, columns: [], name: ({ volume }) => volume, empty: '' }, session)
    for (const {
      volume,
      node,
      backup: { id, at },
    } of items) {
      const text = `${volume} is restored on ${node} from backup ${id} of ${day(at, true)}`
      session.terminal.note(`${session.errorStyle.done} ${escapeLine(text)}\n`)
    }
  },
}
