/**
 * A node without a leader polls its peers to check whether it is still a member. A node that was removed while it was
 * down could not learn that otherwise, because members reject its connections. The response must be signed with the
 * cluster key, because the node then stops its pods.
 */
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { isSignedBy } from './cluster-proof.ts'
import { callAt, freshNonce, type ProvenCaller } from './join.ts'
import { standingReply } from './join-messages.ts'
import type { PeerAddresses } from './roster.ts'

/** Polling starts after this long without a leader, which is longer than an election or a restart. */
const NO_LEADER_MS = 3_000
const POLL_MS = 2_000
const TIMEOUT_MS = 3_000

export type RemovalStatus = 'left' | 'unknown'

/** Throws E_UNREACHABLE or E_TIMEOUT. A response without a valid signature counts as `unknown`. */
export const checkRemoval = async (
  transport: ProvenCaller,
  address: string,
  clusterPublicKey: string,
): Promise<RemovalStatus> => {
  const nonce = freshNonce()
  const { member, answer } = await callAt(transport, address, { type: 'standing', nonce }, TIMEOUT_MS)
  const reply = standingReply(answer)
  const statement = { says: 'left', nonce, asker: transport.self, member } as const
  return reply?.isLeft === true && isSignedBy(clusterPublicKey, statement, reply.signature)
    ? 'left'
    : 'unknown'
}

export type RemovalWatch = { stop(): void }

/** Polls the peers round-robin while there is no leader. Calls `onLeft` at most once. */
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
  let position = 0
  let cancel = () => {}

  const check = async (): Promise<void> => {
    const nowMs = clock.monotonicMs()
    if (consensus.status().leader !== null) noLeaderSinceMs = nowMs
    if (nowMs - noLeaderSinceMs < NO_LEADER_MS) return
    // Without the cluster key in the local replica, no response can be verified.
    const key = consensus.state().cluster?.publicKey
    const addresses = [...options.peers().values()].flatMap(list => list.slice(0, 1))
    const address = addresses[position++ % Math.max(1, addresses.length)]
    if (key === undefined || address === undefined) return
    const answer = await checkRemoval(transport, address, key).catch((thrown: unknown) => {
      log.debug('membership check failed', { address, error: messageOf(thrown) })
      return 'unknown'
    })
    if (answer !== 'left' || isStopped) return
    isStopped = true
    log.error('this node was removed from its cluster while it was offline', { told: address })
    options.onLeft()
  }

  const scheduleCheck = (): void => {
    if (isStopped) return
    cancel = clock.after(POLL_MS, () => void check().then(scheduleCheck))
  }
  scheduleCheck()
  return {
    stop() {
      isStopped = true
      cancel()
    },
  }
}
