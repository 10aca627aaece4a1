/** `tutti backup-target set`: verifies a backup target, and stores it for the whole cluster. */
import { argument, type Command, option } from '../../command.ts'
import { report } from '../../output/report.ts'
import { readTargetFlags, TARGET_OPTIONS } from './target-flags.ts'

export const command: Command = {
  arguments: [
    argument('url', 's3:https://HOST/BUCKET, sftp:USER@HOST:/PATH, or a directory of each node', 'one'),
  ],
  options: [
    option('--name <name>', 'name for schedules to refer to; default: "default", for those that name none'),
    ...TARGET_OPTIONS,
  ],
  examples: [
    'tutti backup-target set s3:https://s3.example.com/backups --credentials s3.env',
    'tutti backup-target set sftp:backup@nas.example.com:/srv/tutti --ssh-key id_ed25519 --host-key nas.pub',
    'tutti backup-target set /mnt/backups --name disk',
  ],
  timeoutMs: 90_000,
  async run({ args: [url = ''], flags }, session) {
    const name = flags.text('name') ?? 'default'
    const result = await session.client.setBackupTarget({
      name,
      ...readTargetFlags(url, flags, session.settings),
    })
    await report([{ name, result }], session)
  },
}
