/**
 * Restores volumes to this node. The backups are downloaded and verified into side directories while pods keep running.
 * One command then commits the restore of all volumes: it stops their pods, and the volume loop (node/volumes/) activates
 * the sides and sets the previous files aside. So an interruption before that command changes nothing, and one after it
 * delays only the completion.
 */
import {
  findWriters,
  type State,
  slotKey,
  VOLUME_KIND,
  type VolumeObject,
  type VolumeRef,
  volumeRefOf,
} from '../../../scheduler/index.ts'
import { pause } from '../../async/stream.ts'
import { conflict, Failure, messageOf } from '../../diagnostics/errors.ts'
import { download, partialLabelOf } from './download.ts'
import { type JobDeps, SUBMIT_TIMEOUT_MS } from './job-deps.ts'
import type { Cleanup } from './journal.ts'
import { type Report, type RestoreOrder, shortIdOf } from './volume-backups.ts'

const POLL_MS = 100
/** How long a restore waits for the leases of pods on an unreachable node to expire. */
const FENCING_MS_MAX = 600_000
/** A command whose outcome is unknown may still be committed for this long, so its sides must stay. */
const UNDECIDED_MS = 600_000

const labelOf = (id: string): string => `restore-${id}`

const findRows = (state: State, names: readonly string[]): readonly VolumeObject[] =>
  names.flatMap(name => VOLUME_KIND.get(state, name) ?? [])

const isPending = ({ status }: VolumeObject, id: string): boolean =>
  status?.pending?.type === 'restore' && status.pending.id === id

/** Returns the guards for the commit. It rejects what the commit would, so that no download is in vain. */
const planRestore = (state: State, { volumes, isInPlace, isForced }: RestoreOrder): readonly VolumeRef[] => {
  const names = volumes.map(({ name }) => name)
  const rows = findRows(state, names)
  if (!isInPlace && rows.length > 0)
    throw new Failure('E_NAME_TAKEN', `there is a volume ${rows[0]!.spec.name} already`)
  const [writer] = findWriters(state, rows).unleased
  if (writer !== undefined && !isForced)
    throw conflict({
      message: `${slotKey(writer.workload, writer.slot)} may still write to volume ${names.join(', ')}`,
      why: `its node ${state.nodes.get(writer.node)?.name} is unreachable, and the pod has no lease that would stop it`,
      try: 'make sure that the machine is off, and add --force; or restore into a new volume with --as',
    })
  return names.map(name => {
    const row = VOLUME_KIND.get(state, name)
    return row === undefined ? { name, createdIndex: 0, owner: null, epoch: 0 } : volumeRefOf(row)
  })
}

export const restore = async (deps: JobDeps, order: RestoreOrder, report: Report): Promise<void> => {
  const { self, consensus, journal, clock, log } = deps
  const { isForced, by } = order
  const signal = AbortSignal.any([order.signal, deps.stopped])
  signal.throwIfAborted()
  const names = order.volumes.map(({ name }) => name)
  const volumes = planRestore(consensus.state(), order)
  const id = deps.randomId().replaceAll('-', '').slice(0, 12)
  let cleanup: Cleanup = { type: 'restore', names, keepUntilMs: 0 }
  try {
    await journal.put(id, cleanup)
    for (const { name, from } of order.volumes)
      await download(deps, { name, from, label: labelOf(id), signal, report })
    await waitForFencing(deps, names, signal)
    signal.throwIfAborted()
    report({ volume: names.join(', '), phase: 'activate' })
    const decided = cleanup
    cleanup = { ...decided, keepUntilMs: clock.wallMs() + UNDECIDED_MS }
    await journal.put(id, cleanup)
    const outcome = await consensus.submit(
      { type: 'volume/Restore', id, node: self, volumes, isForced, atMs: clock.wallMs() },
      { timeoutMs: SUBMIT_TIMEOUT_MS, ...(by === undefined ? {} : { by }) },
    )
    cleanup = decided
    if (!outcome.ok)
      throw new Failure(outcome.refusal.code, {
        message: `the restore of ${names.join(', ')} was rejected, and has changed nothing`,
        why: outcome.refusal.message,
        try: 'check tutti volume ls, and restore again',
      })
    for (const { name, from } of order.volumes)
      log.info('restoring a volume', { volume: name, backup: shortIdOf(from) })
    await waitForActivation(deps, { id, refs: volumes }, signal)
  } finally {
    await cleanUpRestore(deps, id, cleanup).catch(thrown =>
      log.warn('failed to clean up after a restore', { error: messageOf(thrown) }),
    )
    journal.abandon(id)
  }
}

const waitForFencing = async (
  { consensus, clock }: JobDeps,
  names: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const deadlineMs = clock.monotonicMs() + FENCING_MS_MAX
  const isLeased = (state: State): boolean => findWriters(state, findRows(state, names)).leased.length > 0
  while (isLeased(consensus.state()) && !signal.aborted && clock.monotonicMs() < deadlineMs)
    await pause(clock, POLL_MS, signal)
}

const waitForActivation = async (
  { consensus, clock }: JobDeps,
  { id, refs }: { readonly id: string; readonly refs: readonly VolumeRef[] },
  signal: AbortSignal,
): Promise<void> => {
  for (const { name, epoch } of refs)
    for (;;) {
      const status = VOLUME_KIND.get(consensus.state(), name)?.status
      if (status?.epoch !== epoch + 1)
        throw conflict({
          message: `another command has replaced the restore of volume ${name}`,
          try: 'tutti events',
        })
      if (status.pending === undefined) break
      if (status.pending.error !== undefined)
        throw conflict({
          message: `the restored files of volume ${name} are not active yet`,
          why: status.pending.error,
          try: `its node retries, and has kept both the previous files and those of restore ${id}: tutti volume ls`,
        })
      signal.throwIfAborted()
      await pause(clock, POLL_MS, signal)
    }
}

/** Deletes the sides of a restore, and then its journal entry. Does nothing while the sides may still be activated. */
export const cleanUpRestore = async (
  deps: JobDeps,
  id: string,
  { names, keepUntilMs }: Extract<Cleanup, { readonly type: 'restore' }>,
): Promise<void> => {
  const { consensus, clock, journal } = deps
  if (clock.wallMs() < keepUntilMs) return
  // After a restart, the local state may predate the command.
  if (keepUntilMs > 0) await consensus.barrier({ timeoutMs: SUBMIT_TIMEOUT_MS })
  if (findRows(consensus.state(), names).some(row => isPending(row, id))) return
  const files = await deps.files()
  for (const name of names)
    for (const label of [partialLabelOf(labelOf(id)), labelOf(id)]) await files.removeSide(name, label)
  await journal.remove(id)
}
