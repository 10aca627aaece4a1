/** The flags of `tutti volume create` and `tutti volume set` for backups and standby copies. */
import type { JsonMap } from '../../../node/api/manifests/json.ts'
import { nestPolicyFields } from '../../../node/api/manifests/volume-policy-text.ts'
import { type Flags, type OptionSpec, option, usage } from '../../command.ts'

/** The value that removes a setting. */
const NONE = 'none'

/** Each flag, its description, and the path of its field. */
const FLAGS = [
  ['--replicas <count>', 'number of copies, including the live one', 'replicas'],
  ['--max-data-loss <duration>', 'fail over automatically if at most this much is lost', 'maxDataLoss'],
  ['--copy-every <duration>', 'time between standby copies (default: 15s)', 'copyEvery'],
  ['--backup <schedule>', 'hourly, daily, weekly, monthly or a cron expression', 'backup.schedule'],
  ['--time-zone <zone>', 'time zone of the backup schedule (default: UTC)', 'backup.timeZone'],
  ['--keep <retention>', 'backups to retain, such as 10 or daily=7,weekly=4', 'backup.keep'],
  ['--target <name>', "backup target (default: the cluster's default)", 'backup.target'],
  ['--before <command>', 'command to run in the pod before each backup', 'backup.before'],
  ['--after <command>', 'command to run in the pod after each backup', 'backup.after'],
  ['--container <name>', 'container that runs --before and --after', 'backup.container'],
  ['--pause <boolean>', 'false backs up without pausing the pod, not crash-consistently', 'backup.pause'],
] as const

export const POLICY_OPTIONS: readonly OptionSpec[] = FLAGS.map(([flags, description]) =>
  option(flags, description),
)

const keyOf = (flags: string): string =>
  flags.slice(2, flags.indexOf(' ')).replace(/-(\w)/g, (_, letter: string) => letter.toUpperCase())

/** Returns the given fields, in which null removes a setting. Null if no flag was given. The API validates them. */
export const readPolicyFlags = (flags: Flags): JsonMap | null => {
  const given = FLAGS.flatMap(([flag, , path]) => {
    const text = flags.text(keyOf(flag))
    return text === null ? [] : [[path, text === NONE ? null : text] as const]
  })
  if (given.length === 0) return null
  const fields = nestPolicyFields(Object.fromEntries(given))
  if (flags.text('backup') !== NONE) return fields
  if (given.filter(([path]) => path.startsWith('backup.')).length > 1)
    throw usage(`--backup ${NONE} cannot be combined with other backup flags`)
  return { ...fields, backup: null }
}
