/**
 * Sets a standby copy aside if it may be all that is left of a volume's earlier files. Call it, with the volume's lock
 * and after a read barrier, before a copy is overwritten or deleted.
 */
import type { State } from '../../../scheduler/index.ts'
import { type Context, findVolume, requireFiles } from './context.ts'
import { chooseAsideLabel } from './labels.ts'
import type { Entry } from './ledger.ts'
import { listLabels } from './live-files.ts'

export const logEpochOf = ({ consensus }: Pick<Context, 'consensus'>): string => {
  const { number, mark } = consensus.status().epoch
  return `${number} ${mark}`
}

const isOrphaned = (context: Context, state: State, name: string, entry: Entry): boolean => {
  const volume = findVolume(state, name)
  // No user has removed the volume if the cluster has forgotten it in a recovery.
  if (volume?.createdIndex !== entry.createdIndex) return entry.logEpoch !== logEpochOf(context)
  const { origin } = entry
  if (origin === undefined || origin.epoch === volume.epoch || volume.pending !== undefined) return false
  if (volume.standbys.some(({ node, copy }) => node === context.self && copy !== undefined)) return false
  // A restore has replaced the files. Their node sets them aside, but only if it ever returns.
  return state.nodes.get(origin.node)?.state !== 'alive'
}

export const preserveLastCopy = async (context: Context, state: State, name: string): Promise<void> => {
  const { ledger, clock, log } = context
  const entry = ledger.find(name)
  const newest = entry?.newest
  if (newest === undefined || entry?.copies?.[newest] === undefined) return
  if (!isOrphaned(context, state, name, entry)) return
  const files = await requireFiles(context)
  const labels = await listLabels(files, name)
  if (labels.has(newest)) {
    const label = chooseAsideLabel(clock.wallMs(), labels)
    await files.renameSide(name, newest, label)
    log.warn('the last standby copy of a volume was set aside', { volume: name, label })
  }
  await ledger.update({ name, createdIndex: entry.createdIndex }, { copies: {}, unconfirmed: null })
}
