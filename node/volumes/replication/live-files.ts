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
import {
  BLANK_LABEL,
  chooseAsideLabel,
  DISCARD_LABEL,
  isCopyLabel,
  labelOfCopy,
  timeOfCopy,
} from './labels.ts'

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

type Activating = KnownVolume & { readonly pending: PendingActivation }

const activationOf = ({ pending, epoch }: Activating): string =>
  `${pending.type === 'promote' ? pending.copyId : labelOf(pending)} ${epoch}`

/**
 * A cluster that was restored from a backup names a copy that the standby has since replaced. The newest copy then
 * takes its place, if the whole group has it.
 */
const withAvailableCopy = (
  { ledger }: Context,
  volume: Activating,
  group: readonly Activating[],
): Activating => {
  const { pending, epoch } = volume
  if (pending.type !== 'promote') return volume
  const { activation, copies = {}, newest = '' } = ledger.entryOf(volume)
  const isComplete = (id: string): boolean =>
    group.every(
      each => each.pending.type !== 'promote' || ledger.entryOf(each).copies?.[labelOfCopy(id)] === id,
    )
  const [verified, verifiedEpoch] = activation?.split(' ') ?? []
  const candidates = [pending.copyId, copies[newest] ?? pending.copyId]
  const copyId =
    verifiedEpoch === String(epoch) && isCopyLabel(verified ?? '')
      ? verified
      : candidates.find(id => timeOfCopy(id) >= pending.asOfMs && isComplete(id))
  return { ...volume, pending: { ...pending, copyId: copyId ?? pending.copyId } }
}

/** Throws unless the side is the one that the log names, or was verified before. */
const verifySide = async (context: Context, volume: Activating): Promise<void> => {
  const { name, pending } = volume
  const label = labelOf(pending)
  const entry = context.ledger.entryOf(volume)
  if (entry.activation === activationOf(volume)) return
  const isPresent = (await listLabels(await requireFiles(context), name)).has(label)
  if (!isPresent || (pending.type === 'promote' && entry.copies?.[label] !== pending.copyId))
    throw conflict({
      message: `the new files of volume ${name} cannot be activated`,
      why: 'they are no longer on the disk of this node',
    })
}

/** Records the verified sides in one write, because activation removes them. A restore leaves the standby copies. */
const recordActivation = ({ ledger }: Context, volumes: readonly Activating[]): Promise<unknown> =>
  Promise.all(
    volumes.map(volume =>
      ledger.update(volume, {
        activation: activationOf(volume),
        ...(volume.pending.type === 'promote' && { copies: {} }),
      }),
    ),
  )

/** Carries out a group's pending promotion or restore, and reports that. Resumes after a crash at any point. */
export const activatePending = async (context: Context, names: readonly string[]): Promise<void> => {
  const { self } = context
  const state = await readState(context)
  const group = names.flatMap(name => {
    const volume = findVolume(state, name)
    return volume?.node === self && volume.pending !== undefined
      ? [{ ...volume, pending: volume.pending }]
      : []
  })
  const volumes = group.map(volume => withAvailableCopy(context, volume, group))
  if (volumes.length === 0) return
  if (names.some(name => userOnNode(state, name, self) !== null))
    throw conflict('a pod still uses the volume')
  const report = { type: 'volume/Activated', ...reportOn(context, volumes) } as const
  try {
    for (const volume of volumes) await verifySide(context, volume)
    await recordActivation(context, volumes)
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
