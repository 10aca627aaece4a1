/**
 * A starting node writes to the log that it runs, and its properties. Once that entry is applied here, the own replica is fresh
 * enough to act on.
 */
import {
  type Cluster,
  type Command,
  checkProtocol,
  type NodeRegistration,
  PROTOCOL,
  protocolLevel,
  type Refusal,
} from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import { isDiskFailure } from '../consensus/disk-failure.ts'
import type { NodeRecord } from '../data-directory/node-record.ts'
import { type ErrorCode, Failure, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'

export type RegistrationDeps = {
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'announce'>
  readonly facts: NodeRegistration
  /** On the first node: the cluster that it creates. Null on every other node. */
  readonly founded: Cluster | null
  /** Of a node that was restored from a backup without a row for it. */
  readonly admission: NodeRecord['admission'] | null
  readonly clock: Clock
  readonly log: Log
  /** True once the node stops: no further attempt is made. */
  readonly isOver: () => boolean
}

/** `left`: by the log, this node has left for good. A refusal is final: another attempt would get the same. */
export type RegistrationResult = 'known' | 'left' | 'over' | Refusal

const SUBMIT_TIMEOUT_MS = 10_000
const RETRY_MS = 500
/** One or two elections take less. The operator should know about anything longer. */
const SILENCE_MS_MAX = 15_000
/** How a leader refuses a command that it does not know. */
const UNKNOWN: ReadonlySet<string> = new Set<ErrorCode>(['E_INVALID', 'E_FORBIDDEN'])

/** Retries until the cluster answers, even if there is no quorum for a long time. */
export const registerNode = async (deps: RegistrationDeps): Promise<RegistrationResult> => {
  const { consensus, clock, log, isOver } = deps
  const sinceMs = clock.monotonicMs()
  let isSilenceLogged = false
  let isAnnounced = false
  while (!isOver()) {
    const command = commandOf(deps)
    const isUpgrade = command.type === 'cluster/Upgrade'
    try {
      const outcome = await consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
      if (outcome.ok && isUpgrade) continue
      if (outcome.ok) return 'known'
      const { refusal } = outcome
      if (refusal.code === 'E_NODE_LEFT') return 'left'
      // Another node has created the cluster meanwhile. The next attempt sends another command.
      if (refusal.code !== 'E_ALREADY_INITIALISED') return refusal
    } catch (thrown) {
      if (!(thrown instanceof Failure)) throw thrown
      // The leader does not know the command: its program is too old to be a neighbour.
      const refusal =
        isUpgrade && UNKNOWN.has(thrown.code) ? checkProtocol(consensus.state(), deps.facts) : null
      if (refusal !== null) return refusal
      log.debug('node not registered yet', { code: thrown.code })
      if (!isAnnounced && isDiskFailure(thrown)) {
        log.warn('this node waits for its disk; its pods run on as they are', {
          code: thrown.code,
          reason: thrown.message,
        })
        // The others stop waiting for a stopped node after a while, and start its pods elsewhere.
        isAnnounced = await isWrittenByOthers(deps)
      }
      if (!isSilenceLogged && clock.monotonicMs() - sinceMs >= SILENCE_MS_MAX) {
        isSilenceLogged = true
        log.warn('no leader has answered since this node started; its pods run on as they are', {
          code: thrown.code,
          why: 'a majority of the voters cannot be reached, or this node was removed while it was away',
        })
      }
    }
    await new Promise<void>(resolve => {
      clock.after(RETRY_MS, resolve)
    })
  }
  return 'over'
}

const isWrittenByOthers = (deps: RegistrationDeps): Promise<boolean> =>
  deps.consensus.announce(commandOf(deps), { timeoutMs: SUBMIT_TIMEOUT_MS }).then(
    () => true,
    () => false,
  )

/**
 * Only the first node creates the cluster. Every other one updates its row, which also declares it alive again. In a cluster that was
 * stopped, and whose nodes skipped a version together, the first one says so before.
 */
const commandOf = ({ consensus, facts, founded, admission, clock }: RegistrationDeps): Command => {
  const state = consensus.state()
  const { cluster, nodes } = state
  const atMs = clock.wallMs()
  if (cluster !== null && protocolLevel(state) < PROTOCOL - 1)
    return { type: 'cluster/Upgrade', atMs, protocol: PROTOCOL - 1 }
  if (founded !== null && cluster === null)
    return { type: 'cluster/Init', atMs, cluster: founded, node: facts }
  if (admission && !nodes.has(facts.id)) return { type: 'node/Join', atMs, node: facts, ...admission }
  return { type: 'node/Update', atMs, node: facts }
}

export type RegistrationEvents = {
  readonly onRegistered: () => void
  readonly onLeft: () => void
  readonly onFatal: (reason: string) => void
}

/** Returns a function that registers the node, unless an attempt is under way or the node stops. */
export const createRegistration = (
  deps: RegistrationDeps,
  { onRegistered, onLeft, onFatal }: RegistrationEvents,
): (() => void) => {
  let isRegistering = false
  const attempt = async (): Promise<void> => {
    const result = await registerNode(deps)
    if (result === 'left') onLeft()
    else if (result === 'known') onRegistered()
    else if (result !== 'over') onFatal(`the cluster refused this node: ${result.message}`)
  }
  return () => {
    if (isRegistering || deps.isOver()) return
    isRegistering = true
    attempt()
      .catch((thrown: unknown) => onFatal(messageOf(thrown)))
      .finally(() => {
        isRegistering = false
      })
  }
}
