/**
 * Fencing by epoch: only messages of the current epoch reach the Raft core. Each recovery from a lost quorum starts a
 * new epoch. Every Raft message carries its sender's epoch, unless the cluster was never recovered.
 */
import { compareEpochs, type Epoch, isEpoch, type Message } from '../../../raft/index.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { PeerId } from '../consensus.ts'
import type { RaftDeps, RaftRequest } from '../raft-protocol.ts'
import { livingLeader } from '../raft-status.ts'
import type { RunningCore } from '../running-core.ts'
import { enterEpoch, recoverCluster } from './recover-cluster.ts'

/** The response to a message from an older epoch, whose sender missed a recovery. */
type EpochNotice = { readonly type: 'epoch'; readonly term: 0; readonly epoch: Epoch }

/** Adds the epoch to an outgoing message. */
export const withEpoch = (message: Message, own: Epoch): Message | (Message & { readonly epoch: Epoch }) =>
  own.number === 0 ? message : { ...message, epoch: own }

const noticeOf = (own: Epoch): EpochNotice => ({ type: 'epoch', term: 0, epoch: own })

type Ctx = { readonly log: Log }

export class EpochFilter {
  readonly #deps: RaftDeps
  /** Peers of a rival epoch that were already logged. Without this set, each of their messages would log an error. */
  readonly #rivals = new Set<PeerId>()

  constructor(deps: RaftDeps) {
    this.#deps = deps
  }

  /**
   * Returns `accept` if the core may receive the message. Returns a promise if this node missed a recovery: the core
   * must stop until the promise resolves. Returns null if the message is dropped.
   */
  vet(from: PeerId, message: object, running: RunningCore, { log }: Ctx): 'accept' | Promise<void> | null {
    const verdict = classifyMessage(message, running.epoch)
    switch (verdict.type) {
      case 'accept':
        return 'accept'
      case 'isBehind':
        this.#deps.send(from, noticeOf(running.epoch))
        return null
      case 'isAhead':
        return enterEpoch(this.#deps, verdict.epoch, running.core.status(), log)
      case 'ignored':
        if (verdict.rival !== null) this.#noteRival(from, log)
        return null
    }
  }

  /**
   * Handles an operator's recovery request. The core must stop until the promise resolves. Returns null if the request
   * is rejected.
   */
  recover(
    { mark, replyTo }: Extract<RaftRequest, { type: 'raft/Recover' }>,
    running: RunningCore | null,
    { log }: Ctx,
  ): Promise<void> | null {
    const status = running?.core.status()
    const leader =
      status === undefined ? null : livingLeader(status, this.#deps.settings.core.electionTicksMax)
    if (running === null || status === undefined || status.lastIndex === 0 || leader !== null) {
      replyTo({ type: 'refused', leader })
      return null
    }
    const epoch = { number: running.epoch.number + 1, mark }
    return recoverCluster(this.#deps, epoch, log).then(replyTo, thrown => replyTo({ type: 'failed', thrown }))
  }

  #noteRival(from: PeerId, log: Log): void {
    if (this.#rivals.has(from)) return
    this.#rivals.add(from)
    log.error('this cluster was recovered twice, and a peer belongs to the other half', {
      peer: from,
      try: 'choose which half to keep, and on each node of the other: tutti repair --force',
    })
  }
}

type Verdict =
  /** The message is from the current epoch, so the core may receive it. */
  | { readonly type: 'accept' }
  /** The sender is in an older epoch, and must be sent the current one. */
  | { readonly type: 'isBehind' }
  /** The sender is in a newer epoch: this node missed a recovery. */
  | { readonly type: 'isAhead'; readonly epoch: Epoch }
  /**
   * The message is dropped. `rival` is set on split brain: the cluster was recovered twice, and the sender is in the
   * other half.
   */
  | { readonly type: 'ignored'; readonly rival: Epoch | null }

/** Decides what to do with a received message. */
export const classifyMessage = (message: object, own: Epoch): Verdict => {
  const { type, epoch = null } = message as { readonly type?: unknown; readonly epoch?: unknown }
  if (epoch !== null && !isEpoch(epoch)) return { type: 'ignored', rival: null }
  switch (compareEpochs(epoch ?? { number: 0, mark: '' }, own)) {
    case 'same':
      return type === 'epoch' ? { type: 'ignored', rival: null } : { type: 'accept' }
    case 'older':
      return { type: 'isBehind' }
    case 'newer':
      return { type: 'isAhead', epoch: epoch as Epoch }
    case 'rival':
      return { type: 'ignored', rival: epoch }
  }
}
