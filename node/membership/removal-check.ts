/**
 * A node without a leader asks its peers whether it is still a member. A node that was removed while it was away would never learn of it
 * otherwise, because the members refuse its connections. The answer needs the cluster's signature, because the node ends its pods then.
 */
import type { State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { isSignedBy } from './cluster-proof.ts'
import { askAt, freshNonce, type ProvenCaller } from './join.ts'
import { standingReply } from './join-messages.ts'
import type { PeerAddresses } from './roster.ts'

/** Longer than elections and restarts take. */
const NO_LEADER_MS = 3_000
const ASK_EVERY_MS = 2_000
const ASK_TIMEOUT_MS = 3_000

export type RemovalAnswer = 'left' | 'unknown'

/** Throws E_UNREACHABLE and E_TIMEOUT. Answers without a valid signature are `unknown`. */
export const askIfRemoved = async (
  transport: ProvenCaller,
  address: string,
  clusterPublicKey: string,
): Promise<RemovalAnswer> => {
  const nonce = freshNonce()
  const { member, answer } = await askAt(transport, address, { type: 'standing', nonce }, ASK_TIMEOUT_MS)
  const reply = standingReply(answer)
  const statement = { says: 'left', nonce, asker: transport.self, member } as const
  return reply?.isLeft === true && isSignedBy(clusterPublicKey, statement, reply.signature)
    ? 'left'
    : 'unknown'
}

export type RemovalWatch = { stop(): void }

/** Asks one peer after the other while there is no leader. Calls `onLeft` at most once. */
export const watchForRemoval = (options: {
  readonly transport: ProvenCaller
  readonly consensus: Pick<Consensus, 'state' | 'status'>
  /** Known addresses of the peers. */
  readonly peers: () => PeerAddresses
  readonly clock: Clock
  readonly log: Log
  readonly onLeft: () => void
}): RemovalWatch => {
  const { transport, consensus, clock, log } = options
  let isStopped = false
  let noLeaderSinceMs = clock.monotonicMs()
  let turn = 0
  let cancel = () => {}

  const check = async (): Promise<void> => {
    const nowMs = clock.monotonicMs()
    if (consensus.status().leader !== null) noLeaderSinceMs = nowMs
    if (nowMs - noLeaderSinceMs < NO_LEADER_MS) return
    const key = clusterKeyOf(consensus.state())
    const addresses = [...options.peers().values()].flatMap(list => list.slice(0, 1))
    const address = addresses[turn++ % Math.max(1, addresses.length)]
    if (key === null || address === undefined) return
    const answer = await askIfRemoved(transport, address, key).catch((thrown: unknown) => {
      log.debug('no answer about the membership of this node', { address, error: messageOf(thrown) })
      return 'unknown'
    })
    if (answer !== 'left' || isStopped) return
    isStopped = true
    log.error('this node was removed from its cluster while it was away', { told: address })
    options.onLeft()
  }

  const again = (): void => {
    if (isStopped) return
    cancel = clock.after(ASK_EVERY_MS, () => void check().then(again))
  }
  again()
  return {
    stop() {
      isStopped = true
      cancel()
    },
  }
}

/** Null: the own log does not have the key, so no answer can be checked. */
const clusterKeyOf = ({ cluster }: State): string | null => cluster?.publicKey ?? null
