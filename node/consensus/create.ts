/** Assembles consensus for one node: the raft actor, the submit actor, the store, and the `Consensus` interface. */
import { defaultOptions } from '../../raft/index.ts'
import { type Author, type Command, type Node, type Outcome, protocolLevel } from '../../scheduler/index.ts'
import type { ActorSystem } from '../actor/system.ts'
import type { Clock } from '../async/clock.ts'
import { Failure } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import type { Transport } from '../transport/transport.ts'
import { createAnnouncements } from './announcement.ts'
import type { Consensus, PeerId, Recovered, SubmitOptions } from './consensus.ts'
import { proposeHandler } from './propose.ts'
import { createProposeOnce } from './propose-once.ts'
import { raftActor } from './raft.actor.ts'
import type {
  ConfigureReply,
  RaftListener,
  RaftSettings,
  RecoverReply,
  TransferReply,
} from './raft-protocol.ts'
import { idleStatus } from './raft-status.ts'
import { encodeRequest, randomRequestId } from './request.ts'
import type { LogStore, SnapshotStore } from './storage.ts'
import { createStore } from './store.ts'
import { submitActor } from './submit.actor.ts'
import { tooLarge, tooLate } from './submit-failures.ts'
import type { SubmitMessage, SubmitSettings } from './submit-protocol.ts'

export type ConsensusOptions = Partial<RaftSettings> & { readonly submit?: Partial<SubmitSettings> }

export type ConsensusParts = {
  readonly system: ActorSystem
  /**
   * The transport must not be started yet, because `createConsensus` registers the handlers for `raft` and `propose`.
   */
  readonly transport: Transport
  readonly clock: Clock
  readonly random: () => number
  readonly log: Log
  readonly logStore: LogStore
  readonly snapshotStore: SnapshotStore
  /** Backs up the Raft files and returns the path of the backup. If absent, no backup is made. */
  readonly keepCopy?: (name: string) => Promise<string>
  readonly id: PeerId
  /**
   * Applies only if the disk is empty. If true, this node creates a cluster with itself as the only voter. If false, it
   * waits to be added to a cluster.
   */
  readonly bootstrap: boolean
  readonly options?: ConsensusOptions
  /** Called for each Raft message from a peer. */
  readonly onHeard?: (from: PeerId) => void
}

export type RunningConsensus = Consensus & {
  /**
   * Calls the listener with true once this node leads and its state has all committed entries, and with false when it
   * no longer leads. Calls it at once if this node leads now. The returned function unsubscribes.
   */
  onLeadership(listener: (isLeading: boolean) => void): () => void
  /** A hash of the state, equal on all nodes at the same index. Computing it reads the whole state. */
  digest(): string
  /** Stops the actors and rejects all pending requests. The caller closes the stores. */
  stop(): Promise<void>
}

const TICK_MS = 25
/**
 * The transport's queues and the submit actor already bound the number of messages, so a full mailbox means that the
 * event loop is blocked.
 */
const RAFT_MAILBOX_MAX = 65_536
const SUBMIT_MAILBOX_MAX = 65_536

const resolveSettings = (
  options: ConsensusOptions,
): { readonly raft: RaftSettings; readonly submit: SubmitSettings } => {
  const { submit, ...overrides } = options
  const tickMs = options.tickMs ?? TICK_MS
  const core = options.core ?? defaultOptions(tickMs)
  const electionMsMax = core.electionTicksMax * tickMs
  return {
    raft: {
      tickMs,
      core,
      snapshotEntries: 10_000,
      snapshotBytes: 8 * 1024 * 1024,
      reluctantMs: 30_000,
      startingMs: 10_000,
      diskRetryMs: 2_000,
      ...overrides,
    },
    submit: {
      pendingMax: 4_096,
      retryMs: 50,
      attemptMs: 2 * electionMsMax,
      leaderlessMs: 1.5 * electionMsMax,
      waitMsMin: electionMsMax,
      ...submit,
    },
  }
}

/** Resolves once the disk is read and its committed entries are applied. Throws the errors of storage.ts. */
export const createConsensus = async (parts: ConsensusParts): Promise<RunningConsensus> => {
  const { system, transport, clock, id } = parts
  const settings = resolveSettings(parts.options ?? {})
  const log = parts.log.child({ part: 'consensus' })
  const store = createStore(log)
  const view = { current: () => idleStatus(id, { appliedIndex: 0, fatal: null }) }
  const leadership = createLeadership()
  const { promise: started, resolve: onStarted, reject: onNotStarted } = Promise.withResolvers<void>()

  const toSubmit = (message: SubmitMessage): void => submit.send(message)
  const listener: RaftListener = {
    started() {
      toSubmit({ type: 'submit/Fatal', failure: null })
      onStarted()
    },
    failed(failure) {
      toSubmit({ type: 'submit/Fatal', failure })
      onNotStarted(failure)
    },
    settled: settled => toSubmit({ type: 'submit/Settled', settled }),
    leaderChanged(leader, term) {
      once.forget()
      toSubmit({ type: 'submit/LeaderChanged', leader, term })
    },
    leading: leadership.set,
  }
  const raft = system.spawn(
    'raft',
    () =>
      raftActor({
        id,
        bootstrap: parts.bootstrap,
        settings: settings.raft,
        logStore: parts.logStore,
        snapshotStore: parts.snapshotStore,
        store,
        listener,
        keepCopy: async name => (await parts.keepCopy?.(name)) ?? null,
        send: (to, message) => transport.send(to, 'raft', message),
        view,
      }),
    { mailboxMax: RAFT_MAILBOX_MAX },
  )
  const once = createProposeOnce(raft, store)
  const submit = system.spawn(
    'submit',
    () =>
      submitActor({
        self: id,
        settings: settings.submit,
        send: (to, request) => transport.send(to, 'propose', request),
        raft,
        once,
        store,
        leader: () => view.current().leader,
        hasConfiguration: () => view.current().voters.length > 0,
      }),
    { mailboxMax: SUBMIT_MAILBOX_MAX },
  )

  const isOtherMember = (node: Node): boolean => node.id !== id && node.state === 'alive'
  const announcements = createAnnouncements({
    clock,
    random: parts.random,
    peers: () => [...store.state().nodes.values()].filter(isOtherMember).map(node => node.id),
    send: (to, request) => transport.send(to, 'propose', request),
  })

  transport.onMessage('raft', (from, message) => {
    parts.onHeard?.(from)
    raft.send({ type: 'raft/Received', from, message })
  })
  transport.onMessage(
    'propose',
    proposeHandler({
      once,
      store,
      entryBytesMax: settings.raft.core.entryBytesMax,
      leader: () => view.current().leader,
      send: (to, response) => transport.send(to, 'propose', response),
      onReported: announcements.reported,
      onRefused: ({ requestId, attempt, reason, detail }) =>
        toSubmit({
          type: 'submit/Answered',
          key: requestId,
          attempt,
          reply: { type: 'refused', reason, detail },
        }),
    }),
  )
  transport.onPeer(event => {
    if (event.type !== 'disconnected' || event.cause === 'idle') return
    toSubmit({ type: 'submit/PeerGone', peer: event.peer })
    if (event.cause !== 'timeout') raft.send({ type: 'raft/PeerGone', peer: event.peer })
  })
  await started.catch(failure => {
    system.stop(submit)
    system.stop(raft)
    throw failure
  })

  const encodeCommand = (requestId: string, command: Command, by?: Author): Uint8Array => {
    const afterIndex = Math.max(store.state().index, view.current().commitIndex)
    const author = by === undefined ? {} : { by: { ...by, node: id } }
    const data = encodeRequest({ requestId, command, afterIndex, ...author }, protocolLevel(store.state()))
    // The log retains the entry. Without a copy it would pin the encoder's buffer, with all messages that were sent.
    return new Uint8Array(data)
  }

  const submitCommand = (command: Command, options: SubmitOptions): Promise<Outcome> =>
    new Promise<Outcome>((resolve, reject) => {
      const requestId = options.requestId ?? randomRequestId(parts.random)
      const data = encodeCommand(requestId, command, options.by)
      if (data.byteLength > settings.raft.core.entryBytesMax) return reject(tooLarge())
      const settle = (outcome: Outcome): void => {
        if (outcome.ok || outcome.refusal.code !== 'E_TIMEOUT') resolve(outcome)
        else reject(tooLate(outcome.refusal.message))
      }
      const { timeoutMs } = options
      submit.send({ type: 'submit/Write', requestId, data, timeoutMs, resolve: settle, reject })
    })

  return {
    submit: submitCommand,
    async announce(command, { timeoutMs }) {
      const requestId = randomRequestId(parts.random)
      const data = encodeCommand(requestId, command)
      await announcements.write({
        requestId,
        data,
        timeoutMs,
        own: submitCommand(command, { requestId, timeoutMs }),
      })
    },
    barrier: ({ timeoutMs }) =>
      new Promise((resolve, reject) => submit.send({ type: 'submit/Read', timeoutMs, resolve, reject })),
    state: store.state,
    subscribe: store.subscribe,
    changes: store.changes,
    digest: store.digest,
    status: () => view.current(),
    ask: peer => raft.send({ type: 'raft/Ask', peer }),
    onLeadership: leadership.subscribe,
    changeConfiguration: ({ voters, learners }) =>
      new Promise((resolve, reject) =>
        raft.send({
          type: 'raft/Configure',
          voters,
          learners,
          replyTo: reply => settleConfigure(reply, resolve, reject),
        }),
      ),
    recover: () =>
      new Promise((resolve, reject) =>
        raft.send({
          type: 'raft/Recover',
          mark: randomRequestId(parts.random),
          replyTo: reply => settleRecover(reply, resolve, reject),
        }),
      ),
    transferLeadership: ({ to, timeoutMs }) =>
      new Promise((resolve, reject) => {
        const cancel = clock.after(timeoutMs, () => reject(transferFailed('timedOut')))
        const replyTo = (reply: TransferReply): void => {
          cancel()
          if (reply.type === 'done') resolve()
          else reject(transferFailed(reply.reason))
        }
        raft.send({ type: 'raft/Transfer', to: to ?? null, replyTo })
      }),
    async stop() {
      system.stop(submit)
      system.stop(raft)
    },
  }
}

const createLeadership = () => {
  const listeners = new Set<(isLeading: boolean) => void>()
  let isLeading = false
  return {
    set(next: boolean): void {
      isLeading = next
      for (const listener of [...listeners]) listener(next)
    },
    subscribe(listener: (isLeading: boolean) => void): () => void {
      listeners.add(listener)
      if (isLeading) listener(true)
      return () => void listeners.delete(listener)
    },
  }
}

const settleConfigure = (
  reply: ConfigureReply,
  resolve: () => void,
  reject: (failure: Failure) => void,
): void => {
  if (reply.type === 'done') return resolve()
  if (reply.reason === 'notLeader')
    return reject(new Failure('E_NO_LEADER', reply.detail || 'this node does not lead'))
  if (reply.reason === 'invalid') return reject(new Failure('E_INVALID', reply.detail))
  if (reply.reason === 'busy') return reject(new Failure('E_BUSY', 'too many uncommitted proposals'))
  reject(new Failure('E_CONFLICT', `the membership cannot be changed now: ${reply.reason}`))
}

const settleRecover = (
  reply: RecoverReply,
  resolve: (recovered: Recovered) => void,
  reject: (thrown: unknown) => void,
): void => {
  switch (reply.type) {
    case 'done':
      return resolve(reply)
    case 'failed':
      return reject(reply.thrown)
    case 'refused':
      return reject(
        new Failure(
          'E_CONFLICT',
          reply.leader === null
            ? { message: 'this node has no log to recover the cluster from', try: 'tutti raft' }
            : { message: 'the cluster has a leader and needs no recovery', try: 'tutti raft' },
        ),
      )
  }
}

const transferFailed = (reason: string): Failure =>
  reason === 'timedOut'
    ? new Failure('E_TIMEOUT', 'no other voter took over leadership in time')
    : new Failure('E_CONFLICT', `leadership cannot be transferred: ${reason}`)
