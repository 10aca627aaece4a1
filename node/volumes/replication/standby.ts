/**
 * One round of a standby: pulls a capture of a group from its owner, and reports the copy. Double buffering keeps the
 * copy that the log names intact: a round writes only to a side that the log does not name, and cannot come to name.
 */
import type { NodeId } from '../../../scheduler/index.ts'
import { conflict } from '../../diagnostics/errors.ts'
import {
  type Context,
  findVolume,
  formatError,
  type KnownVolume,
  propose,
  readState,
  reportOn,
  requireFiles,
  requireOwner,
  requireVolume,
} from './context.ts'
import { buildCopyId, chooseCopyLabel, labelOfCopy } from './labels.ts'
import { preserveLastCopy } from './last-copy.ts'

const PURPOSE = { type: 'copy' }

/**
 * Repeats the reports whose outcome is unknown, until the log has decided them. Until then, either side may be the one
 * that a failover activates. A delayed duplicate is harmless, because the log rejects a copy that is older than the recorded one.
 */
const confirmReports = async (context: Context, names: readonly string[]): Promise<string | null> => {
  const { ledger } = context
  const decided = new Set<string>()
  let refusal: string | null = null
  for (const name of names) {
    const { unconfirmed, createdIndex } = ledger.find(name) ?? {}
    if (unconfirmed == null || createdIndex === undefined) continue
    const key = JSON.stringify(unconfirmed)
    if (!decided.has(key)) refusal = await propose(context, unconfirmed)
    decided.add(key)
    await ledger.update({ name, createdIndex }, { unconfirmed: null })
  }
  return refusal
}

/**
 * The side to preserve: the one that the log names, or else the newest complete one. A cluster that was restored from
 * a backup may name a copy that is gone.
 */
const protectedLabel = ({ self, ledger }: Context, volume: KnownVolume): string | undefined => {
  const copy = volume.standbys.find(({ node }) => node === self)?.copy
  const { copies = {}, newest } = ledger.entryOf(volume)
  if (copy === undefined) return newest
  const label = labelOfCopy(copy.id)
  return copies[label] === copy.id ? label : (newest ?? label)
}

const copyGroup = async (context: Context, names: readonly string[], signal: AbortSignal): Promise<void> => {
  const { self, ledger, consensus, clock } = context
  signal.throwIfAborted()
  await confirmReports(context, names)
  const state = await readState(context)
  const volumes = names.map(name => requireVolume(state, name))
  const [first] = volumes
  const isStandby = ({ standbys, pending, node }: KnownVolume): boolean =>
    pending === undefined && node === first?.node && standbys.some(each => each.node === self)
  if (first === undefined || !volumes.every(isStandby)) return
  const from = requireOwner(state, first)
  const files = await requireFiles(context)
  await files.check()
  for (const name of names) await preserveLastCopy(context, state, name)
  const label = chooseCopyLabel(new Set(volumes.map(volume => protectedLabel(context, volume))))
  const capture = await files.captureOn(from, names, { purpose: PURPOSE, signal })
  // If the owner's clock is ahead, a failover would underestimate its loss.
  const asOfMs = Math.min(capture.asOfMs, clock.wallMs())
  try {
    for (const volume of volumes) {
      const { [label]: _, ...copies } = ledger.entryOf(volume).copies ?? {}
      await ledger.update(volume, { copies, activation: undefined })
      const source = { type: 'capture', id: capture.id } as const
      const basis = Object.keys(copies)[0]
      await files.pull(volume.name, { from, source, purpose: PURPOSE, into: label, basis, signal })
    }
  } finally {
    // Not awaited: the owner may be dead, and a promotion waits for this round's locks.
    capture.release().catch(() => undefined)
  }
  signal.throwIfAborted()
  const copy = { id: buildCopyId(label, asOfMs), asOfMs }
  const unconfirmed = { type: 'volume/ReportCopy', ...reportOn(context, volumes), copy } as const
  await Promise.all(
    volumes.map(volume => {
      const copies = { ...ledger.entryOf(volume).copies, [label]: copy.id }
      const origin = { node: from.id as NodeId, epoch: volume.epoch }
      return ledger.update(volume, { copies, newest: label, origin, unconfirmed })
    }),
  )
  const refusal = await confirmReports(context, names)
  if (refusal !== null && findVolume(consensus.state(), first.name)?.epoch === first.epoch)
    throw conflict(refusal)
}

/** Throws if the round fails, after it has recorded the error in the volumes' status. */
export const runCopyRound = async (
  context: Context,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const { self, consensus, locks } = context
  try {
    await locks.hold(names, () => copyGroup(context, names, signal))
  } catch (thrown) {
    if (signal.aborted) return
    const error = formatError(thrown)
    const volumes = names.flatMap(name => findVolume(consensus.state(), name) ?? [])
    const isNew = volumes.some(({ standbys }) =>
      standbys.some(each => each.node === self && each.error !== error),
    )
    const report = { type: 'volume/ReportCopy', ...reportOn(context, volumes), error } as const
    if (isNew) await propose(context, report).catch(() => undefined)
    throw thrown
  }
}
