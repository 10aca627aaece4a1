/**
 * Verifies a backup by a trial restore: checks the file, restores it into a temporary directory, starts Raft there and
 * compares the resulting state. There is no real network or runtime, so no pod starts. The directory is removed
 * afterwards.
 */
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { digestOf } from '../../scheduler/index.ts'
import { createActorSystem } from '../actor/system.ts'
import type { Clock } from '../async/clock.ts'
import { createConsensus } from '../consensus/create.ts'
import { openSqliteLog } from '../consensus/disk/sqlite-log.ts'
import { openSnapshots } from '../consensus/snapshots.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { memoryNetwork } from '../transport/memory/memory.ts'
import type { BackupHeader } from './backup-file.ts'
import { decodeBackup } from './backup-file.ts'
import { writeRestoredLog } from './restore.ts'

export type VerifiedBackup = {
  readonly header: BackupHeader
  readonly nodes: readonly string[]
  readonly workloads: readonly string[]
  readonly podCount: number
  readonly tokenCount: number
}

const NODE_ID = 'drill'
const READY_WITHIN_MS = 20_000

/** Throws E_DISK_DAMAGED or E_INVALID for a bad file, and any error that a real restore would throw. */
export const verifyBackup = async (
  path: string,
  file: Buffer,
  deps: { readonly clock: Clock; readonly random: () => number; readonly log: Log },
): Promise<VerifiedBackup> => {
  const backup = decodeBackup(path, file)
  const directory = await mkdtemp(join(tmpdir(), 'tutti-drill-'))
  try {
    const { clock, log } = deps
    await writeRestoredLog({
      directory,
      nodeId: NODE_ID,
      backup,
      admission: null,
      nowMs: clock.wallMs(),
      log,
    })
    const digest = await startAndDigest(directory, backup.header, deps)
    if (digest !== backup.header.digest)
      throw new Failure('E_DISK_DAMAGED', {
        message: `the state restored from ${path} differs from the state that was backed up`,
        why: `its digest is ${digest}, and should be ${backup.header.digest}`,
        try: 'take another backup: tutti backup FILE',
      })
  } finally {
    await rm(directory, { recursive: true, force: true })
  }
  const { nodes, workloads, pods, tokens } = backup.restored
  return {
    header: backup.header,
    nodes: [...nodes.values()].filter(node => node.state !== 'left').map(node => node.name),
    workloads: [...workloads.keys()],
    podCount: pods.size,
    tokenCount: tokens.size,
  }
}

/**
 * Starts Raft on the restored directory. Returns the digest of its state after a linearizable read, with the backup's
 * index and term.
 */
const startAndDigest = async (
  directory: string,
  { index, term }: BackupHeader,
  { clock, random, log }: { readonly clock: Clock; readonly random: () => number; readonly log: Log },
): Promise<string> => {
  const logStore = openSqliteLog({ directory, log })
  const system = createActorSystem({ clock, random, log })
  const transport = memoryNetwork({ clock, random }).transport({ self: NODE_ID, listen: '10.0.0.1:1', log })
  try {
    const consensus = await createConsensus({
      system,
      transport,
      clock,
      random,
      log,
      logStore,
      snapshotStore: openSnapshots({ directory: join(directory, 'snapshots'), log }),
      id: NODE_ID,
      bootstrap: false,
    })
    await consensus.barrier({ timeoutMs: READY_WITHIN_MS })
    // The no-op entry of the new term has changed only the index and the term.
    const digest = digestOf({ ...consensus.state(), index, term })
    await consensus.stop()
    return digest
  } finally {
    system.stop()
    await transport.stop()
    await logStore.close()
  }
}
