/**
 * Replaces a volume's live files without losing any: activation after a promotion or restore, and setting diverged files
 * aside. The caller holds the volume's lock.
 */
import type { PendingActivation } from '../../../scheduler/index.ts'
import { conflict, hasCode } from '../../diagnostics/errors.ts'
import type { VolumeFiles } from '../files/volume-files.ts'
import { userOnNode } from '../responder.ts'
import {
  type Context,
  commit,
  findVolume,
  formatError,
  type KnownVolume,
  propose,
  readState,
  reportOn,
  requireFiles,
} from './context.ts'
import { BLANK_LABEL, chooseAsideLabel, DISCARD_LABEL, labelOfCopy } from './labels.ts'

export const listLabels = async (files: VolumeFiles, name: string): Promise<ReadonlySet<string>> =>
  new Set((await files.sides()).filter(side => side.name === name).map(({ label }) => label))

/** Whether the live files here, if there are any, predate a promotion or restore. */
export const hasDiverged = ({ ledger }: Context, volume: KnownVolume): boolean =>
  (ledger.entryOf(volume).epoch ?? 0) !== volume.epoch

/** Makes a side the live files. The previous files are set aside, unless they are empty or `isSuperseded`. */
export const replaceLive = async (
  context: Context,
  name: string,
  { label, isSuperseded = false }: { readonly label: string; readonly isSuperseded?: boolean },
): Promise<void> => {
  const files = await requireFiles(context)
  const labels = await listLabels(files, name)
  const isWorthKeeping = !isSuperseded && (await context.inspect(name))?.isEmpty === false
  if (labels.has(DISCARD_LABEL)) await files.removeSide(name, DISCARD_LABEL)
  const previous = isWorthKeeping ? chooseAsideLabel(context.clock.wallMs(), labels) : DISCARD_LABEL
  await files.activate(name, label, { label: previous })
  if (isWorthKeeping && labels.has(label))
    context.log.warn('the previous files of a volume were set aside', { volume: name, label: previous })
}

/** Sets the live files aside, and leaves this node without the volume. */
export const setAside = async (context: Context, { name }: KnownVolume): Promise<void> => {
  const live = await context.inspect(name)
  if (live === null) return
  if (!live.isEmpty) {
    await (await requireFiles(context)).side(name, BLANK_LABEL)
    await replaceLive(context, name, { label: BLANK_LABEL })
  }
  await context.copies.forget(name)
  // A stopped container may still refer to the volume. It is empty now, so it may stay.
  await context.store.remove(name).catch(thrown => {
    if (!hasCode(thrown, 'E_CONFLICT')) throw thrown
  })
}

/** Records that the live files are the volume's current data. */
export const adoptLive = async (context: Context, volume: KnownVolume): Promise<void> => {
  const live = await context.inspect(volume.name)
  const directory = live?.isEmpty === false ? live.id : null
  await context.ledger.update(volume, { epoch: volume.epoch, directory })
}

const labelOf = (pending: PendingActivation): string =>
  pending.type === 'promote' ? labelOfCopy(pending.copyId) : `restore-${pending.id}`

/** Throws unless the side is the one that the log names. It is recorded, because activation removes the side. */
const verifySide = async (
  context: Context,
  volume: KnownVolume,
  pending: PendingActivation,
): Promise<void> => {
  const label = labelOf(pending)
  const activation = `${label} ${volume.epoch}`
  const entry = context.ledger.entryOf(volume)
  if (entry.activation !== activation) {
    const isPresent = (await listLabels(await requireFiles(context), volume.name)).has(label)
    if (!isPresent || (pending.type === 'promote' && entry.copies?.[label] !== pending.copyId))
      throw conflict({
        message: `the new files of volume ${volume.name} cannot be activated`,
        why: 'they are no longer on the disk of this node',
      })
  }
  await context.ledger.update(volume, { activation, copies: {} })
}

/** Carries out a group's pending promotion or restore, and reports that. Resumes after a crash at any point. */
export const activatePending = async (context: Context, names: readonly string[]): Promise<void> => {
  const { self } = context
  const state = await readState(context)
  const volumes = names.flatMap(name => {
    const volume = findVolume(state, name)
    return volume?.node === self && volume.pending !== undefined
      ? [{ ...volume, pending: volume.pending }]
      : []
  })
  if (volumes.length === 0) return
  if (names.some(name => userOnNode(state, name, self) !== null))
    throw conflict('a pod still uses the volume')
  const report = { type: 'volume/Activated', ...reportOn(context, volumes) } as const
  try {
    for (const volume of volumes) await verifySide(context, volume, volume.pending)
    for (const volume of volumes) {
      await replaceLive(context, volume.name, { label: labelOf(volume.pending) })
      // These files lack the last writes of every earlier owner, so none may delete its own on their account.
      await context.copies.forget(volume.name)
      await adoptLive(context, volume)
    }
  } catch (thrown) {
    const error = formatError(thrown)
    if (volumes.some(({ pending }) => pending.error !== error))
      await propose(context, { ...report, error }).catch(() => undefined)
    throw thrown
  }
  await commit(context, report)
  context.log.info('the files of volumes were activated', { volumes: names.join(' ') })
}
