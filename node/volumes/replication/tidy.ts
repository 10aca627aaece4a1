/**
 * Brings this node's directories of one volume in line with its role: sets diverged files aside, deletes sides that are
 * no longer needed, and reports set-aside data. It never deletes set-aside data.
 */
import type { State } from '../../../scheduler/index.ts'
import { conflict, notFound } from '../../diagnostics/errors.ts'
import type { VolumeFiles } from '../files/volume-files.ts'
import { userOnNode } from '../responder.ts'
import {
  type Context,
  commit,
  findVolume,
  type KnownVolume,
  readState,
  requireFiles,
  requireOwner,
} from './context.ts'
import {
  BLANK_LABEL,
  DISCARD_LABEL,
  isAsideLabel,
  isCaptureLabel,
  isCopyLabel,
  MOVE_LABEL,
} from './labels.ts'
import { logEpochOf, preserveLastCopy } from './last-copy.ts'
import { hasDiverged, listLabels, setAside } from './live-files.ts'
import { moveLockOf } from './move.ts'
import { checkFiles } from './source.ts'

const reportAside = (
  context: Context,
  { name, createdIndex }: KnownVolume,
  change: { readonly added?: string; readonly removed?: string; readonly clearedEpoch?: number },
): Promise<void> => {
  const { self: node, clock } = context
  return commit(context, {
    type: 'volume/ReportAside',
    name,
    createdIndex,
    node,
    atMs: clock.wallMs(),
    ...change,
  })
}

/** Makes the volume's status list the set-aside data that is on this disk. */
const reportSetAside = async (context: Context, name: string, files: VolumeFiles): Promise<void> => {
  const labels = [...(await listLabels(files, name))].filter(isAsideLabel)
  const volume = findVolume(context.consensus.state(), name)
  if (volume === null) return
  const reported = (volume.setAside ?? [])
    .filter(({ node }) => node === context.self)
    .map(({ label }) => label)
  for (const label of reported.filter(each => !labels.includes(each)))
    await reportAside(context, volume, { removed: label })
  // The status holds a limited number, and drops the oldest. Those must not be reported again.
  const newest =
    reported
      .filter(each => labels.includes(each))
      .sort()
      .at(-1) ?? ''
  for (const label of labels.filter(each => each > newest).sort())
    await reportAside(context, volume, { added: label })
}

/** Throws unless the owner confirms that it has the volume's current files. */
const confirmOwner = async (context: Context, volume: KnownVolume, signal: AbortSignal): Promise<void> => {
  const { name } = volume
  if (volume.node === context.self) return void (await checkFiles(context, volume))
  const owner = requireOwner(context.consensus.state(), volume)
  for await (const response of context.peers.volume(owner, { action: 'verify', name }, signal))
    if (response.type === 'volume' && response.isDone) return
  throw conflict(`${owner.name} has not confirmed that it has the files of volume ${name}`)
}

/** False while a promotion may still be reversed in favour of this node. */
const isFormerOwner = ({ self }: Context, { node, pending, formerOwners = [] }: KnownVolume): boolean =>
  formerOwners.includes(self) && node !== self && pending?.from !== self

const tidyLive = async (context: Context, state: State, volume: KnownVolume): Promise<void> => {
  const { self, ledger } = context
  const { directory, activation } = ledger.entryOf(volume)
  // These records describe the owner's files. A forced move or a restored cluster may make this node the owner again.
  if ([volume.node, volume.movingTo, volume.pending?.from].every(node => node !== self))
    if (directory !== undefined || activation !== undefined)
      await ledger.update(volume, { directory: undefined, activation: undefined })
  if (volume.node === self) {
    // The owner's files are the volume's by definition, as after a restore of the cluster or a forced move.
    if (volume.pending === undefined && hasDiverged(context, volume))
      await ledger.update(volume, { epoch: volume.epoch })
  } else if (
    isFormerOwner(context, volume) ||
    // Files that an earlier move has left here may be newer than a promoted copy.
    (volume.pending === undefined && volume.movingTo !== self && hasDiverged(context, volume))
  ) {
    if (userOnNode(state, volume.name, self) !== null)
      throw conflict(`a pod still uses volume ${volume.name}`)
    await setAside(context, volume)
  }
}

/** A removed volume takes its copies with it, unless the cluster has only forgotten it in a recovery. */
const tidyRemoved = async (context: Context, name: string, files: VolumeFiles): Promise<void> => {
  const { ledger, log } = context
  const isForgotten = ledger.find(name)?.logEpoch !== logEpochOf(context)
  await files.discardCaptures(name)
  for (const label of await listLabels(files, name)) {
    if (label === DISCARD_LABEL || label === BLANK_LABEL) await files.removeSide(name, label)
    if (!isCopyLabel(label) && label !== MOVE_LABEL) continue
    if (isForgotten) log.warn('a copy of an unknown volume remains on this node', { volume: name, label })
    else await files.removeSide(name, label)
  }
  await ledger.forget(name)
}

const tidyLocked = async (context: Context, name: string, signal: AbortSignal): Promise<void> => {
  const { self, ledger } = context
  const files = await context.files()
  if (files === null) return
  const state = await readState(context)
  const volume = findVolume(state, name)
  await preserveLastCopy(context, state, name)
  if (volume === null) return tidyRemoved(context, name, files)
  await tidyLive(context, state, volume)
  await reportSetAside(context, name, files)
  if (isFormerOwner(context, volume)) await reportAside(context, volume, { clearedEpoch: volume.epoch })
  // An activation may be halfway, and until it is complete the owner cannot vouch for its files.
  if (volume.pending !== undefined) return
  const labels = [...(await listLabels(files, name))]
  const isOwner = volume.node === self
  const isTarget = volume.movingTo === self || volume.move?.to === self
  const isStandby = volume.standbys.some(({ node }) => node === self)
  const isCaptured = isOwner && (volume.hasBackups || volume.standbys.length > 0)
  if (!isCaptured && labels.some(isCaptureLabel)) await files.discardCaptures(name)
  for (const label of [DISCARD_LABEL, BLANK_LABEL])
    if (labels.includes(label)) await files.removeSide(name, label)
  if (!isTarget && labels.includes(MOVE_LABEL))
    await context.locks.hold([moveLockOf(name)], () => files.removeSide(name, MOVE_LABEL))
  if (!isStandby && labels.some(isCopyLabel)) {
    await confirmOwner(context, volume, signal)
    await ledger.update(volume, { copies: {}, unconfirmed: null })
    for (const label of labels.filter(isCopyLabel)) await files.removeSide(name, label)
  }
  if (ledger.find(name) === undefined) return
  const isInvolved = isOwner || isTarget || isStandby || (await context.inspect(name)) !== null
  await (isInvolved ? ledger.update(volume, {}) : ledger.forget(name))
}

export const tidyVolume = (context: Context, name: string, signal: AbortSignal): Promise<void> =>
  context.locks.hold([name], async () => (signal.aborted ? undefined : tidyLocked(context, name, signal)))

/** Deletes set-aside data at a user's request. */
export const removeSetAside = async (context: Context, name: string, label: string): Promise<void> => {
  const files = await requireFiles(context)
  if (!isAsideLabel(label) || !(await listLabels(files, name)).has(label))
    throw notFound({ message: `volume ${name} has no set-aside data ${label}`, try: 'tutti volume aside' })
  await files.removeSide(name, label)
  await reportSetAside(context, name, files)
}
