/**
 * Node registration, the first step of a node's membership; the other files of this folder report its health and handle
 * its departure. A starting node writes its properties to the Raft log, which also marks it alive. This doubles as a
 * read barrier: once the entry is applied locally, the replica is fresh enough to act on.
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
  /** The cluster to create, if this is its first node. Otherwise null. */
  readonly founded: Cluster | null
  /** The details to join with, for a node that was restored from a backup that has no row for it. */
  readonly admission: NodeRecord['admission'] | null
  readonly clock: Clock
  readonly log: Log
  /** Returns true once the node is stopping, which ends the retries. */
  readonly isOver: () => boolean
}

/**
 * `known`: registered. `left`: the log says that this node has left permanently. `over`: the node is stopping. A
 * `Refusal` is final, so it is not retried.
 */
export type RegistrationResult = 'known' | 'left' | 'over' | Refusal

const SUBMIT_TIMEOUT_MS = 10_000
const RETRY_MS = 500
/** A warning is logged after this time without a leader. One or two elections take less. */
const WARN_AFTER_MS = 15_000
/** The error codes with which a leader rejects a command that it does not know. */
const UNKNOWN: ReadonlySet<string> = new Set<ErrorCode>(['E_INVALID', 'E_FORBIDDEN'])

/** Retries until the cluster responds, however long it has no quorum. */
export const registerNode = async (deps: RegistrationDeps): Promise<RegistrationResult> => {
  const { consensus, clock, log, isOver } = deps
  const sinceMs = clock.monotonicMs()
  let hasWarned = false
  let isAnnounced = false
  while (!isOver()) {
    const command = buildCommand(deps)
    const isUpgrade = command.type === 'cluster/Upgrade'
    try {
      const outcome = await consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
      if (outcome.ok && isUpgrade) continue
      if (outcome.ok) return 'known'
      const { refusal } = outcome
      if (refusal.code === 'E_NODE_LEFT') return 'left'
      // E_ALREADY_INITIALISED means that another node has created the cluster meanwhile. The next attempt then sends a
      // different command.
      if (refusal.code !== 'E_ALREADY_INITIALISED') return refusal
    } catch (thrown) {
      if (!(thrown instanceof Failure)) throw thrown
      // If the leader does not know the command, its version is too old to run alongside this one.
      const refusal =
        isUpgrade && UNKNOWN.has(thrown.code) ? checkProtocol(consensus.state(), deps.facts) : null
      if (refusal !== null) return refusal
      log.debug('node not registered yet', { code: thrown.code })
      if (!isAnnounced && isDiskFailure(thrown)) {
        log.warn('this node waits for its disk; its pods keep running', {
          code: thrown.code,
          reason: thrown.message,
        })
        // Register without the local disk. Otherwise the cluster's grace period for a stopped node expires, and its
        // pods are rescheduled.
        isAnnounced = await announce(deps)
      }
      if (!hasWarned && clock.monotonicMs() - sinceMs >= WARN_AFTER_MS) {
        hasWarned = true
        log.warn('no leader has responded since this node started; its pods keep running', {
          code: thrown.code,
          why: 'a majority of the voters cannot be reached, or this node was removed while it was away',
        })
      }
    }
    await new Promise<void>(resolve => void clock.after(RETRY_MS, resolve))
  }
  return 'over'
}

const announce = (deps: RegistrationDeps): Promise<boolean> =>
  deps.consensus.announce(buildCommand(deps), { timeoutMs: SUBMIT_TIMEOUT_MS }).then(
    () => true,
    () => false,
  )

/**
 * Picks the registration command. Only the first node creates the cluster. Every other node updates its row, which also
 * marks it alive again. If the whole cluster was stopped and its nodes skipped a version together, the first node to
 * start raises the protocol level before it registers.
 */
const buildCommand = ({ consensus, facts, founded, admission, clock }: RegistrationDeps): Command => {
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

/**
 * Returns a function that registers the node. It does nothing while a registration is in progress, or if the node is
 * stopping.
 */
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
