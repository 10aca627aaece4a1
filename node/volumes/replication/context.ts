/** The injected parts of volume replication, and what its steps share. */
import {
  type Command,
  isPlainVolume,
  type NodeId,
  type State,
  VOLUME_KIND,
  type VolumeRef,
  type VolumeStatus,
  volumeStatusOf,
} from '../../../scheduler/index.ts'
import type { Clock } from '../../async/clock.ts'
import type { Consensus } from '../../consensus/consensus.ts'
import { conflict, Failure, failureOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { Peer } from '../../peers/peer.ts'
import type { PeerApi } from '../../peers/peer-api.ts'
import type { VolumeStore } from '../../runtime/pod-sandbox.ts'
import type { Copies } from '../copies.ts'
import type { VolumeFiles } from '../files/volume-files.ts'
import { isGuarded } from '../guard.ts'
import type { VolumeLocks } from '../locks.ts'
import type { Ledger, LedgerFile } from './ledger.ts'

/** `id` identifies the directory itself: it changes when the directory is created again, as on a replaced disk. */
export type LiveDirectory = { readonly id: string; readonly isEmpty: boolean }

export type ReplicationDeps = {
  readonly self: NodeId
  readonly store: VolumeStore
  /** Resolves with null if the runtime has no real files. */
  files(): Promise<VolumeFiles | null>
  /** Returns null if the volume does not exist on this node, and does not create it. */
  inspect(name: string): Promise<LiveDirectory | null>
  /** Fetches the images of the pods that use these volumes. */
  fetchImages(names: readonly string[], signal: AbortSignal): Promise<void>
  readonly copies: Copies
  readonly ledgerFile: LedgerFile
  readonly locks: VolumeLocks
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'barrier' | 'subscribe' | 'status'>
  readonly peers: Pick<PeerApi, 'volume'>
  readonly clock: Clock
  readonly log: Log
}

export type Context = ReplicationDeps & { readonly ledger: Ledger }

/** A volume's row, with a status even if it has none yet. */
export type KnownVolume = VolumeStatus & {
  readonly name: string
  readonly createdIndex: number
  readonly node: NodeId | null
  readonly movingTo: NodeId | null
  /** False if the engine mounts something else in place of a directory, so that only the engine can read the files. */
  readonly isDirectory: boolean
  readonly hasBackups: boolean
  readonly isGuarded: boolean
}

const TIMEOUT_MS = 10_000

export const findVolume = (state: State, name: string): KnownVolume | null => {
  const object = VOLUME_KIND.get(state, name)
  if (object === undefined || object.spec.shared === true) return null
  const { spec, createdIndex } = object
  return {
    ...volumeStatusOf(object),
    name,
    createdIndex,
    node: spec.node,
    movingTo: spec.movingTo ?? null,
    isDirectory: isPlainVolume(spec),
    hasBackups: spec.policy?.backup !== undefined,
    isGuarded: isGuarded(object),
  }
}

/** The common fields of this node's reports about a group. */
export const reportOn = ({ self, clock }: Context, volumes: readonly KnownVolume[]) => ({
  node: self,
  atMs: clock.wallMs(),
  volumes: volumes.map(
    ({ name, createdIndex, node, epoch }): VolumeRef => ({ name, createdIndex, owner: node, epoch }),
  ),
})

/** A linearizable read. */
export const readState = async ({ consensus }: Context): Promise<State> => {
  await consensus.barrier({ timeoutMs: TIMEOUT_MS })
  return consensus.state()
}

export const requireVolume = (state: State, name: string): KnownVolume => {
  const volume = findVolume(state, name)
  if (volume === null) throw conflict(`there is no volume ${name}`)
  return volume
}

/** Returns the refusal's message, or null on success. Throws if the outcome is unknown. */
export const propose = async ({ consensus }: Context, command: Command): Promise<string | null> => {
  const outcome = await consensus.submit(command, { timeoutMs: TIMEOUT_MS })
  return outcome.ok ? null : outcome.refusal.message
}

export const commit = async (context: Context, command: Command): Promise<void> => {
  const refusal = await propose(context, command)
  if (refusal !== null) throw conflict(refusal)
}

export const requireOwner = (state: State, { name, node: id }: KnownVolume): Peer => {
  const node = id === null ? undefined : state.nodes.get(id)
  if (node?.state === 'alive') return { id: node.id, name: node.name }
  throw new Failure('E_UNREACHABLE', `the node of volume ${name} is unreachable`)
}

export const requireFiles = async ({ files }: Context): Promise<VolumeFiles> => {
  const found = await files()
  if (found === null)
    throw new Failure('E_INVALID', "this node cannot reach the files of its engine's volumes")
  return found
}

export const formatError = (thrown: unknown): string => {
  const { message, why } = failureOf(thrown)
  return why === undefined ? message : `${message}: ${why}`
}
