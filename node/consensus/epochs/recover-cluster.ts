/**
 * Moves the on-disk Raft state to a newer epoch while the core is stopped. Either this node recovers the cluster from
 * its own log after a permanent loss of quorum, or it discards its log because another node did so. Both cases back up
 * the old files first.
 */
import {
  type Epoch,
  emptyConfiguration,
  recoveredState,
  rejoiningState,
  type Status,
} from '../../../raft/index.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { RaftDeps, RecoverReply } from '../raft-protocol.ts'
import { loadStartup } from '../startup.ts'
import type { LogWrite } from '../storage.ts'
import { createStore, decodeState } from '../store.ts'

type Disk = Pick<RaftDeps, 'id' | 'logStore' | 'snapshotStore' | 'keepCopy'>

/**
 * Treats all entries of the log as committed, because a client may have got an acknowledgement for any of them. The
 * resulting state becomes the first snapshot of the new epoch, with this node as the only voter. One write to the log
 * completes the recovery. If a crash comes before it, `chooseStart` finishes the recovery.
 */
export const recoverCluster = async (disk: Disk, epoch: Epoch, log: Log): Promise<RecoverReply> => {
  const keptIn = await disk.keepCopy(`before-recovery-${epoch.number}-${epoch.mark}`)
  const { id, logStore, snapshotStore } = disk
  const { saved, snapshot } = await loadStartup({
    id,
    bootstrap: false,
    logStore,
    snapshotStore,
    mustWrite: false,
  })
  const store = createStore(log)
  if (snapshot !== null) store.replace(decodeState(snapshot.data))
  store.applyAll(saved.entries)
  const { index, term } = store.state()
  const meta = { index, term, configuration: { ...emptyConfiguration, voters: [id], epoch } }
  await snapshotStore.save({ meta, data: store.encoded() })
  await logStore.write(resetWrite(recoveredState(meta, saved.hardState.term)))
  log.warn('cluster recovered from this node', { epoch: epoch.number, index, term, keptIn })
  return { type: 'done', keptIn, index, term }
}

/**
 * Discards the log of a node that missed a recovery. The node keeps its identity and its pods, and gets the state from
 * the new leader.
 */
export const enterEpoch = async (
  disk: Disk,
  epoch: Epoch,
  left: Pick<Status, 'term' | 'lastIndex' | 'commitIndex'>,
  log: Log,
): Promise<void> => {
  const { term, lastIndex, commitIndex } = left
  // A new node has no data to copy.
  if (lastIndex > 0) {
    const name = `left-behind-by-recovery-${epoch.number}-${epoch.mark}`
    const keptIn = await tryBackup(disk, name, log)
    log.warn('the cluster was recovered without this node: it discards its log and rejoins', {
      epoch: epoch.number,
      term,
      lastIndex,
      commitIndex,
      keptIn,
    })
  }
  await disk.logStore.write(resetWrite(rejoiningState(epoch)))
}

/** The backup is best effort, because a full disk must not prevent the node from rejoining. */
const tryBackup = async (disk: Disk, name: string, log: Log): Promise<string | null> => {
  try {
    return await disk.keepCopy(name)
  } catch (thrown) {
    log.warn('the discarded log could not be copied', { error: messageOf(thrown) })
    return null
  }
}

/** Builds a write that replaces the whole stored log. */
const resetWrite = ({ hardState, snapshot }: ReturnType<typeof rejoiningState>): LogWrite => ({
  hardState,
  snapshot,
  truncateFrom: null,
  entries: [],
  compact: null,
})
