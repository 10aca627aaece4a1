/**
 * The target's side of a move with pre-copy, as in the live migration of virtual machines. It pulls the files and the
 * images while the pods run. When the pods have stopped, it pulls only the difference.
 */
import { conflict } from '../../diagnostics/errors.ts'
import type { Peer } from '../../peers/peer.ts'
import type { IncomingMove } from '../mover.ts'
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
  requireOwner,
  requireVolume,
} from './context.ts'
import { MOVE_LABEL } from './labels.ts'
import { adoptLive, hasDiverged, replaceLive, setAside } from './live-files.ts'

/** Each pass sends what changed during the previous one. Under a fast writer, more passes would not get shorter. */
const PASSES_MAX = 5
/** After a pass this short, few changes are left for the final one. */
const SHORT_PASS_MS = 2_000

/** What this node has done for an incoming move, by volume name. */
export type MoveProgress = Map<string, { bytes: number; isFetchingImages: boolean }>

/** The side `move` has its own lock, so that a long pre-copy does not hold up standby copies or a promotion. */
export const moveLockOf = (name: string): string => `${name} ${MOVE_LABEL}`

/** Returns why this node cannot transfer files with rsync, or null if it can. */
export const findTransferProblem = async (context: Context): Promise<string | null> => {
  try {
    await (await requireFiles(context)).check()
    return null
  } catch (thrown) {
    return formatError(thrown)
  }
}

/** Returns the volume's previous owners if both nodes can use rsync, and null otherwise. */
const negotiate = async (
  context: Context,
  { name, isDirectory }: KnownVolume,
  { source, signal }: Pick<IncomingMove, 'source' | 'signal'>,
): Promise<readonly string[] | null> => {
  if (!isDirectory || (await findTransferProblem(context)) !== null) return null
  for await (const response of context.peers.volume(source, { action: 'offer', name }, signal))
    if (response.type === 'volumeOffer') return response.problem === null ? response.history : null
  return null
}

const pullUntilShort = async (
  context: Context,
  volumes: readonly KnownVolume[],
  {
    from,
    progress,
    signal,
  }: { readonly from: Peer; readonly progress: MoveProgress; readonly signal: AbortSignal },
): Promise<void> => {
  const { clock } = context
  for (let pass = 0; pass < PASSES_MAX; pass++) {
    const beganMs = clock.monotonicMs()
    for (const volume of volumes)
      await pullLive(context, volume, { from, type: 'pre-copy', progress, signal })
    if (clock.monotonicMs() - beganMs <= SHORT_PASS_MS) return
  }
}

type LivePull = {
  readonly from: Peer
  readonly type: 'pre-copy' | 'move'
  readonly progress: MoveProgress
  readonly signal: AbortSignal
}

const pullLive = async (context: Context, volume: KnownVolume, pull: LivePull): Promise<void> => {
  const { from, type, progress, signal } = pull
  const counter = progress.get(volume.name) ?? { bytes: 0, isFetchingImages: false }
  progress.set(volume.name, counter)
  const before = counter.bytes
  // The entry makes a later run remove the side, if the move is cancelled while this node is down.
  await context.ledger.update(volume, {})
  await (await requireFiles(context)).pull(volume.name, {
    from,
    source: { type: 'live' },
    purpose: { type },
    into: MOVE_LABEL,
    isUrgent: type === 'move',
    progress: bytes => {
      counter.bytes = before + bytes
    },
    signal,
  })
}

/** Ends by asking the cluster to stop the pods. After a failure they keep running, and the status has the error. */
export const preCopy = async (
  context: Context,
  names: readonly string[],
  {
    id,
    progress,
    signal,
  }: { readonly id: number; readonly progress: MoveProgress; readonly signal: AbortSignal },
): Promise<void> => {
  const { consensus, locks } = context
  const listMoving = (): readonly KnownVolume[] =>
    names.flatMap(name => findVolume(consensus.state(), name) ?? []).filter(({ move }) => move?.id === id)
  const report = () => ({ type: 'volume/ReportMove', ...reportOn(context, listMoving()), id }) as const
  try {
    const state = await readState(context)
    const volumes = listMoving()
    if (volumes[0] === undefined) return
    const from = requireOwner(state, volumes[0])
    // The images come first: they do not go out of date while the files are copied, but the files would.
    for (const name of names) progress.set(name, { bytes: 0, isFetchingImages: true })
    await context.fetchImages(names, signal)
    for (const name of names) progress.set(name, { bytes: 0, isFetchingImages: false })
    const pulled: KnownVolume[] = []
    for (const volume of volumes)
      if ((await negotiate(context, volume, { source: from, signal })) !== null) pulled.push(volume)
    await locks.hold(names.map(moveLockOf), () => pullUntilShort(context, pulled, { from, progress, signal }))
    signal.throwIfAborted()
    await commit(context, { ...report(), step: 'ready' })
  } catch (thrown) {
    if (signal.aborted) return
    const error = formatError(thrown)
    if (listMoving().some(({ move }) => move?.error !== error))
      await propose(context, { ...report(), step: 'failed', error }).catch(() => undefined)
    throw thrown
  }
}

/**
 * The final transfer, which makes the source's files the live files here. Resolves with the volume's previous owners.
 * The mover holds the volume's lock, and commits the new owner afterwards.
 */
export const receiveMove = async (
  context: Context,
  move: IncomingMove,
  { progress, byTar }: { readonly progress: MoveProgress; byTar(): Promise<readonly string[]> },
): Promise<readonly string[]> => {
  const { name, source, signal } = move
  const volume = requireVolume(context.consensus.state(), name)
  if (hasDiverged(context, volume)) {
    await setAside(context, volume)
    await context.ledger.update(volume, { epoch: volume.epoch })
  }
  const history = await negotiate(context, volume, move)
  if (history === null) {
    context.log.warn('a volume moves as a tar archive, which drops extended attributes', { volume: name })
    const sent = await byTar()
    if (volume.standbys.length > 0 || context.ledger.find(name) !== undefined)
      await adoptLive(context, volume)
    return sent
  }
  await context.locks.hold([moveLockOf(name)], async () => {
    await pullLive(context, volume, { from: source, type: 'move', progress, signal })
    if (!move.isCurrent()) throw conflict(`the move of volume ${name} has changed`)
    // Files from an interrupted attempt, or from before the volume moved away, are older states of what has arrived.
    const { copies, self } = context
    const isSuperseded = copies.isReceived(name)
      ? copies.historyOf(name)[0] === source.id
      : history.includes(self)
    await replaceLive(context, name, { label: MOVE_LABEL, isSuperseded })
  })
  await adoptLive(context, volume)
  return history
}
