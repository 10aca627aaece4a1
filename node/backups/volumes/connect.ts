/** Wires up backups of volumes. Their code is loaded only when a request, a schedule or an interrupted job needs it. */
import { randomUUID } from 'node:crypto'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { managedVolumes, type VolumeObject } from '../../../scheduler/index.ts'
import { Failure, invalid, messageOf } from '../../diagnostics/errors.ts'
import type { VolumeFiles } from '../../volumes/files/volume-files.ts'
import type { JobDeps } from './job-deps.ts'
import type { VolumeBackupService } from './service.ts'
import type { VolumeBackups } from './volume-backups.ts'

/** The file name within the data directory. */
const JOURNAL_FILE = 'volume-backups.json'

export type VolumeBackupParts = Pick<JobDeps, 'self' | 'consensus' | 'runtime' | 'clock' | 'log'> & {
  readonly dataDirectory: string
  readonly volumes: Pick<JobDeps, 'checkSource'> & { files(): Promise<VolumeFiles | null> }
  targets(): Promise<JobDeps['targets']>
}

export const connectVolumeBackups = ({
  dataDirectory,
  volumes,
  targets,
  ...parts
}: VolumeBackupParts): { load(): Promise<VolumeBackups>; stop(): Promise<void> } => {
  const { self, consensus, log } = parts
  const stopping = new AbortController()
  let loading: Promise<VolumeBackupService> | undefined

  const files = async (): Promise<VolumeFiles> => {
    const found = await volumes.files()
    if (found !== null) return found
    throw invalid({
      message: 'this node cannot back up or restore volumes',
      why: 'the daemon cannot reach their files',
    })
  }

  const create = async (): Promise<VolumeBackupService> => {
    const [{ createVolumeBackups }, { openJournal }] = await Promise.all([
      import('./service.ts'),
      import('./journal.ts'),
    ])
    return createVolumeBackups({
      ...parts,
      files,
      checkSource: volumes.checkSource,
      targets: await targets(),
      journal: await openJournal(dataDirectory, JOURNAL_FILE),
      stopped: stopping.signal,
      randomId: randomUUID,
    })
  }

  const load = (): Promise<VolumeBackupService> =>
    (loading ??= create().catch((thrown: unknown) => {
      loading = undefined
      throw thrown
    }))

  const wake = (): void =>
    void load().then(
      service => service.wake(),
      thrown => log.warn('failed to start backups of volumes', { error: messageOf(thrown) }),
    )

  // Rows are immutable, so an unseen row is a change.
  const seen = new WeakSet<VolumeObject>()
  const check = (): void => {
    for (const row of managedVolumes(consensus.state()))
      if (row.spec.policy?.backup !== undefined && row.spec.node === self && !seen.has(row)) {
        seen.add(row)
        wake()
      }
  }
  const unsubscribe = consensus.subscribe(check)
  check()
  if (existsSync(join(dataDirectory, JOURNAL_FILE))) wake()

  return {
    load,
    async stop() {
      unsubscribe()
      stopping.abort(
        new Failure('E_UNREACHABLE', { message: 'the node is stopping', try: 'repeat the command' }),
      )
      await loading?.then(service => service.idle())
    },
  }
}
