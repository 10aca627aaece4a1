/** `tutti restore TARGET`: restores a cluster whose machines are all gone, from a backup target and the recovery key. */
import { resolve } from 'node:path'
import { systemClock } from '../../../node/async/clock.ts'
import { nameOfMachine } from '../../../node/config.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { defaultDataDirectory } from '../../../node/files/paths.ts'
import { type FetchedBackup, fetchBackup } from '../../../node/recovery/targets/fetch-backup.ts'
import { type Rebuilt, rebuildCluster } from '../../../node/recovery/targets/rebuild.ts'
import { type Call, type CommandContext, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { readSecret } from '../../settings.ts'
import { readTargetFlags } from './target-flags.ts'

type Fetched = FetchedBackup & { readonly recoveryKey: string }

const KEY_BYTES_MAX = 4_096

const readRecoveryKey = async ({ flags }: Call, { terminal, signal }: CommandContext): Promise<string> => {
  const source = flags.text('recoveryKey')
  let key: string | null = null
  if (source === '-') key = await terminal.readAll(KEY_BYTES_MAX)
  else if (source?.startsWith('file:')) key = readSecret(source)
  else if (source === null && terminal.isInputTTY)
    key = await terminal.ask('recovery key: ', signal, { isHidden: true })
  if (key?.trim()) return key.trim()
  throw usage('a restore from a backup target requires the recovery key, from a file or standard input', {
    try: '--recovery-key file:secrets.key',
  })
}

export const fetchFromTarget = async (
  target: string,
  call: Call,
  session: CommandContext,
): Promise<Fetched> => {
  const url = /^(s3|sftp):/.test(target) ? target : resolve(target)
  const recoveryKey = await readRecoveryKey(call, session)
  const request = readTargetFlags(url, call.flags, session.settings)
  const snapshot = call.flags.text('snapshot')
  const fetched = await fetchBackup({
    request,
    recoveryKey,
    snapshot,
    clock: systemClock(),
    signal: session.signal,
  })
  return { ...fetched, recoveryKey }
}

const formatVolumes = ({ volumes }: Rebuilt, self: string): readonly string[] => {
  const byNode = Map.groupBy(
    volumes.filter(volume => volume.hasBackup),
    volume => volume.node,
  )
  const lost = volumes.filter(volume => !volume.hasBackup).map(volume => volume.name)
  return [
    ...[...byNode].map(
      ([node, own]) => `   a node named ${node} will restore ${own.map(each => each.name).join(', ')}`,
    ),
    ...(lost.length === 0
      ? []
      : [`!  no backup is known of ${lost.join(', ')}; their pods wait: ${self} help recovery`]),
  ]
}

export const restoreCluster = async (
  fetched: Fetched,
  { flags }: Call,
  session: CommandContext,
): Promise<number> => {
  const directory = resolve(flags.text('data') ?? defaultDataDirectory())
  const name = flags.text('name') ?? nameOfMachine()
  const { recoveryKey } = fetched
  const isReadOnly = flags.is('readOnly')
  const parts = { clock: systemClock(), log: silentLog }
  const rebuilt = await rebuildCluster({ fetched, recoveryKey, directory, name, isReadOnly, ...parts })
  const self = session.ownName
  const start = directory === '/var/lib/tutti' ? `sudo ${self} setup` : `${self} start --data ${directory}`
  const lines = [
    `${rebuilt.clusterName} as of ${new Date(rebuilt.takenAtMs).toISOString()} is in ${directory}, with its secrets`,
    ...formatVolumes(rebuilt, self),
    `   start this node, ${name}, and then join the others: ${start}`,
    '   the backup does not have the flags of the old nodes, such as --advertise and --api: give them again',
  ]
  session.terminal.note(`${session.errorStyle.done} ${lines.map(escapeLine).join('\n')}\n`)
  return 0
}
