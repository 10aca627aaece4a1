/** `tutti restore`: creates a data directory from a backup file or target, or verifies the backup with a trial restore. */
import { readFile, stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { defaultDataDirectory } from '../../../node/files/paths.ts'
import { argument, type Call, type Command, type CommandContext, option, usage } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { factLines } from '../../output/table.ts'
import { bytes, elapsed } from '../../output/time.ts'
import { TARGET_OPTIONS } from './target-flags.ts'

const TARGET_FLAGS = [
  'recoveryKey',
  'snapshot',
  'readOnly',
  'credentials',
  'region',
  'caCertificate',
  'sshKey',
  'hostKey',
]

const isTarget = async (source: string): Promise<boolean> =>
  /^(s3|sftp):/.test(source) || (await stat(source).catch(() => null))?.isDirectory() === true

const read = (path: string): Promise<Buffer> =>
  readFile(path).catch((thrown: NodeJS.ErrnoException) => {
    throw new Failure('E_NOT_FOUND', {
      message: `the backup ${path} cannot be read`,
      why: thrown.message,
      try: 'create one with tutti backup FILE',
    })
  })

const verify = async (path: string, file: Buffer, session: CommandContext): Promise<number> => {
  const [{ verifyBackup }, { systemClock }, { silentLog }] = await Promise.all([
    import('../../../node/recovery/verify-backup.ts'),
    import('../../../node/async/clock.ts'),
    import('../../../node/diagnostics/log.ts'),
  ])
  const startedMs = performance.now()
  const verified = await verifyBackup(path, file, {
    clock: systemClock(),
    random: Math.random,
    log: silentLog,
  })
  const { header, nodes, workloads, podCount, tokenCount } = verified
  const list = (names: readonly string[]): string =>
    names.length === 0 ? 'none' : `${names.length}  (${names.map(escapeLine).join(', ')})`
  const rows: readonly (readonly [string, string])[] = [
    ['cluster', `${escapeLine(header.clusterName)}  (${escapeLine(header.clusterId)})`],
    ['as of', `entry ${header.index}, term ${header.term}, epoch ${header.epoch}`],
    [
      'taken',
      `${new Date(header.takenAtMs).toISOString()} by ${escapeLine(header.takenBy)}, version ${escapeLine(header.version)}`,
    ],
    ['nodes', list(nodes)],
    ['workloads', list(workloads)],
    ['pods', String(podCount)],
    ['tokens', `${tokenCount}, and the cluster key`],
    ['state', `${bytes(header.bytes)}, digest ${header.digest}`],
  ]
  await session.terminal.write(`${factLines(rows, session.style, 10).join('\n')}\n`)
  session.terminal.note(
    `${session.errorStyle.done} backup verified: a node started from it and returned the same state  ${elapsed(performance.now() - startedMs)}\n`,
  )
  return 0
}

const restore = async (path: string, file: Buffer, call: Call, session: CommandContext): Promise<number> => {
  const [{ decodeBackup }, { restoreInto }, { nameOfMachine }, { silentLog }] = await Promise.all([
    import('../../../node/recovery/backup-file.ts'),
    import('../../../node/recovery/restore.ts'),
    import('../../../node/config.ts'),
    import('../../../node/diagnostics/log.ts'),
  ])
  const directory = resolve(call.flags.text('data') ?? defaultDataDirectory())
  const backup = decodeBackup(path, file)
  const restored = await restoreInto({
    directory,
    backup,
    name: call.flags.text('name'),
    nameOfMachine: nameOfMachine(),
    nowMs: Date.now(),
    log: silentLog,
  })
  const { clusterName, index } = backup.header
  const self = session.ownName
  const lines = [
    `${session.errorStyle.done} ${escapeLine(clusterName)} as of entry ${index} is in ${escapeLine(directory)}, with node ${escapeLine(restored.name)} as its only voter`,
    `   start it: ${self} start --data ${escapeLine(directory)}`,
    '   workloads are rescheduled once it is the leader; nodes that do not come back are declared dead after some seconds',
    restored.isKnown
      ? '   the other nodes know this one: they rejoin automatically, and discard changes made after the backup'
      : `   the other nodes do not know this one: on each, ${self} repair --force --join HOST:PORT --token TOKEN`,
  ]
  if (!restored.readsSecrets)
    lines.push(
      `   its secrets stay locked until another old node joins, or you use the recovery key: ${self} secret unlock file:secrets.key`,
    )
  session.terminal.note(`${lines.join('\n')}\n`)
  return 0
}

export const command: Command = {
  arguments: [
    argument('file', 'file written by tutti backup, or the URL of a backup target', 'one', {
      completes: 'file',
    }),
  ],
  options: [
    option('--verify', 'test the backup in a temporary directory, and change nothing'),
    option('--data <directory>', 'new data directory; may contain the identity.key of a node in the backup', {
      completes: 'file',
    }),
    option('--name <name>', 'node name, if this node is not in the backup'),
    option('--recovery-key <source>', 'for a target: file:PATH, or - for standard input; default: prompt'),
    option('--snapshot <id>', 'for a target: restic snapshot of the state; default: the newest'),
    option('--read-only', 'for a target: a restore drill, whose cluster never writes backups'),
    ...TARGET_OPTIONS,
  ],
  examples: [
    'tutti restore --verify tutti.backup',
    'tutti restore tutti.backup --data /var/lib/tutti-restored',
    'tutti restore s3:https://s3.example.com/backups --credentials s3.env --recovery-key file:secrets.key',
  ],
  timeoutMs: 120_000,
  async run(call, session) {
    const [source = ''] = call.args
    if (await isTarget(source)) {
      const { fetchFromTarget, restoreCluster } = await import('./restore-cluster.ts')
      const fetched = await fetchFromTarget(source, call, session)
      return call.flags.is('verify')
        ? verify(source, fetched.file, session)
        : restoreCluster(fetched, call, session)
    }
    const path = resolve(source)
    const file = await read(path)
    if (TARGET_FLAGS.some(name => call.flags.has(name)))
      throw usage(`${source} is a file, and these flags are for backup targets`, {
        try: 'after the restore: tutti secret unlock file:secrets.key',
      })
    return call.flags.is('verify') ? verify(path, file, session) : restore(path, file, call, session)
  },
}
