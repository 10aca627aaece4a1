/**
 * Sets a standby copy aside if it may be all that is left of a volume's earlier files. Call it, with the volume's lock
 * and after a read barrier, before a copy is overwritten or deleted.
 */
import type { NodeId, State } from '../../../scheduler/index.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import { type Context, findVolume, readState, requireFiles, requireVolume } from './context.ts'
import { chooseAsideLabel, isAsideLabel, parseAsideLabel, timeOfCopy } from './labels.ts'
import type { Entry } from './ledger.ts'
import { hasDiverged, listLabels } from './live-files.ts'

export const logEpochOf = ({ consensus }: Pick<Context, 'consensus'>): string => {
  const { number, mark } = consensus.status().epoch
  return `${number} ${mark}`
}

/** The previous owner's side: whether it has set files aside since `sinceMs`, or is about to. */
export const hasReplacedFiles = async (context: Context, name: string, sinceMs: number): Promise<boolean> => {
  const volume = requireVolume(await readState(context), name)
  // The live files come first, because they may be set aside meanwhile.
  const isDue = volume.node !== context.self && hasDiverged(context, volume)
  if (isDue && (await context.inspect(name))?.isEmpty === false) return true
  const labels = [...(await listLabels(await requireFiles(context), name))].filter(isAsideLabel)
  // A label has whole seconds.
  return labels.some(label => parseAsideLabel(label) > sinceMs - 1_000)
}

/** Without a response, the files count as lost. */
const confirmReplaced = async (
  { peers, log }: Context,
  { nodes }: State,
  { id, name, sinceMs }: { readonly id: NodeId; readonly name: string; readonly sinceMs: number },
): Promise<boolean> => {
  const node = nodes.get(id)
  if (node?.state !== 'alive') return false
  const call = { action: 'confirmReplaced', name, sinceMs } as const
  try {
    for await (const response of peers.volume({ id, name: node.name }, call, new AbortController().signal))
      if (response.type === 'volume') return response.isDone
  } catch (thrown) {
    log.warn('failed to ask for the replaced files of a volume', { volume: name, error: messageOf(thrown) })
  }
  return false
}

const isOrphaned = async (context: Context, state: State, name: string, entry: Entry): Promise<boolean> => {
  const volume = findVolume(state, name)
  // No user has removed the volume if the cluster has forgotten it in a recovery.
  if (volume?.createdIndex !== entry.createdIndex) return entry.logEpoch !== logEpochOf(context)
  const { origin, copies = {}, newest = '' } = entry
  if (origin === undefined || origin.epoch === volume.epoch || volume.pending !== undefined) return false
  if (volume.standbys.some(({ node, copy }) => node === context.self && copy !== undefined)) return false
  // A restore has replaced the files. Their node sets them aside, unless it is gone or has lost its disk.
  const sinceMs = timeOfCopy(copies[newest] ?? '')
  return !(await confirmReplaced(context, state, { id: origin.node, name, sinceMs }))
}

export const preserveLastCopy = async (context: Context, state: State, name: string): Promise<void> => {
  const { ledger, clock, log } = context
  const entry = ledger.find(name)
  const newest = entry?.newest
  if (newest === undefined || entry?.copies?.[newest] === undefined) return
  if (!(await isOrphaned(context, state, name, entry))) return
  const files = await requireFiles(context)
  const labels = await listLabels(files, name)
  if (labels.has(newest)) {
    const label = chooseAsideLabel(clock.wallMs(), labels)
    await files.renameSide(name, newest, label)
    log.warn('the last standby copy of a volume was set aside', { volume: name, label })
  }
  await ledger.update({ name, createdIndex: entry.createdIndex }, { copies: {}, unconfirmed: null })
}
