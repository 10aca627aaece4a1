/** A small cluster for tests of the API, with the real state machine and scheduler. Everything else is fake. */
import type { Member } from '../../../gossip/index.ts'
import type { ApiDeps } from '../../../node/api/deps.ts'
import { type Clock, systemClock } from '../../../node/async/clock.ts'
import { Failure, failureOf } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { decode, encode } from '../../../node/encoding/codec.ts'
import { generateCluster } from '../../../node/membership/generate-cluster.ts'
import type { LocalLogLine, LocalLogs } from '../../../node/peers/local-logs.ts'
import type { NodeUse } from '../../../node/peers/stats-message.ts'
import { FakeHost, steadyBehavior } from '../../../node/runtime/fake/host.ts'
import { scriptFor } from '../../../node/runtime/fake/session.ts'
import { scriptedSession } from '../../../node/runtime/sessions/scripted-session.ts'
import { createVault } from '../../../node/secrets/vault.ts'
import type { Call, CallOptions, Responder } from '../../../node/transport/transport.ts'
import {
  type NodeId,
  type NodeRegistration,
  OfferBook,
  type PodId,
  type PodReport,
  PROTOCOL,
  plan,
  type WorkloadSpec,
} from '../../../scheduler/index.ts'
import { type FakeConsensus, type FakeLog, fakeLog } from '../fake-consensus.ts'
import { virtualKeys } from '../virtual-keys.ts'

export const AT_MS = Date.UTC(2026, 0, 1)

export const nodeFacts = (name: string, address = '127.0.0.1'): NodeRegistration => ({
  id: `peer-${name}` as NodeId,
  name,
  address,
  peerAddress: `${address}:7701`,
  apiAddress: null,
  labels: {},
  capacity: { cpuMillis: 4_000, memoryBytes: 8 * 1024 ** 3 },
  runtime: 'fake',
  portRange: [20_000, 20_999],
  version: '0.1.0',
  protocol: PROTOCOL,
})

export const spec = (name: string, changes: Partial<WorkloadSpec> = {}): WorkloadSpec => ({
  name,
  kind: 'service',
  count: 1,
  pod: {
    labels: {},
    containers: [
      {
        name: 'main',
        image: 'nginx',
        command: [],
        env: {},
        ports: [],
        resources: { cpuMillis: 100, memoryBytes: 1024 },
        health: null,
      },
    ],
  },
  place: { strategy: 'spread', constraints: [], spread: [], maxPerNode: null },
  restart: { policy: 'always', backoffMs: 100, backoffMsMax: 1_000, attemptsMax: null },
  update: { parallelism: 1, order: 'stop-first' },
  ...changes,
})

export type ApiWorld = {
  readonly log: FakeLog
  /** The members in gossip. Change it to make a node suspect or dead. */
  readonly members: Map<string, Member>
  /** The logs of the pods, by pod id. */
  readonly lines: Map<string, LocalLogLine[]>
  /** Calls `watcher` with each request between nodes. Returns a function that unsubscribes. */
  watchCalls(watcher: (request: unknown) => void): () => void
  /** The number of open calls between nodes. */
  openCallCount(): number
  /** Peers to which calls fail. */
  readonly unreachable: Set<string>
  deps(name: string, changes?: Partial<ApiDeps>): ApiDeps & { readonly consensus: FakeConsensus }
  apply(workload: WorkloadSpec): void
  /** Plans and runs pods until there is nothing more to do. */
  settle(): void
  report(report: Pick<PodReport, 'id'> & Partial<PodReport>): void
}

/**
 * A clock whose timers do not keep the process alive, because the garbage collection of ownerless objects waits for
 * seconds.
 */
const unrefClock = (): Clock => ({
  ...systemClock(),
  after(delayMs, action) {
    const timer = setTimeout(action, delayMs).unref()
    return () => clearTimeout(timer)
  },
})

/** The first node creates the cluster, and the others join. All are voters. */
export const apiWorld = (names: readonly string[], log = fakeLog()): ApiWorld => {
  const members = new Map<string, Member>()
  const lines = new Map<string, LocalLogLine[]>()
  const unreachable = new Set<string>()
  const responders = new Map<string, Responder>()
  const consensus = new Map<string, FakeConsensus>()
  const watchers = new Set<(request: unknown) => void>()
  let podCount = 0
  const openCalls = new Set<object>()

  for (const [position, name] of names.entries()) {
    const node = nodeFacts(name, `127.0.0.${position + 1}`)
    if (position === 0)
      log.commit({
        type: 'cluster/Init',
        atMs: AT_MS,
        cluster: {
          id: 'c1',
          name: 'quartet',
          publicKey: PUBLIC_KEY,
          privateKey: PRIVATE_KEY,
          createdAtMs: AT_MS,
        },
        node,
      })
    else join(log, node)
    members.set(node.id, {
      id: node.id,
      incarnation: 1,
      state: 'alive',
      addresses: [node.peerAddress],
      metadata: {},
    })
    consensus.set(name, log.consensus(node.id))
  }

  async function* call(
    from: string,
    to: string,
    request: unknown,
    { signal }: CallOptions,
  ): AsyncGenerator<unknown> {
    const responder = responders.get(to)
    if (responder === undefined || unreachable.has(to))
      throw new Failure('E_UNREACHABLE', 'connection refused')
    for (const watcher of watchers) watcher(request)
    const ended = new AbortController()
    // Encoded and decoded, so that only valid messages arrive.
    const sent: Call = {
      from,
      host: '127.0.0.1',
      request: decode(encode(request)),
      signal: ended.signal,
    }
    openCalls.add(ended)
    const values = responder(sent)[Symbol.asyncIterator]()
    // As with the real transport, an abort ends the call even if nobody reads its values any more.
    signal?.addEventListener('abort', () => {
      openCalls.delete(ended)
      ended.abort()
      void values.return?.().catch(() => undefined)
    })
    try {
      for await (const value of { [Symbol.asyncIterator]: () => values }) {
        if (unreachable.has(to)) throw new Failure('E_UNREACHABLE', 'connection reset')
        yield decode(encode(value))
      }
    } catch (thrown) {
      throw failureOf(thrown)
    } finally {
      openCalls.delete(ended)
      ended.abort()
    }
  }

  const localLogs = (nodeId: string): LocalLogs =>
    async function* (podId, container, { tail }) {
      const stored = lines.get(podId)
      if (stored === undefined || log.state.pods.get(podId)?.node !== nodeId)
        throw new Failure('E_NOT_FOUND', `the logs of pod ${podId} are not kept here`)
      const matching = stored.filter(line => container === null || line.container === container)
      yield* tail === null ? matching : matching.slice(Math.max(0, matching.length - tail))
    }

  /** Each container uses a tenth of a core and 10 MB. */
  const useOf = (nodeId: string): NodeUse => ({
    machine: {
      cpuMillis: 500,
      cpuTotalMillis: 4_000,
      memoryBytes: 2e9,
      memoryTotalBytes: 8e9,
      diskBytes: 1e10,
      diskTotalBytes: 1e11,
    },
    containers: [...log.state.pods.values()]
      .filter(pod => pod.node === nodeId)
      .flatMap(pod =>
        pod.containers.map(({ name }) => ({
          pod: pod.id,
          container: name,
          cpuMillis: 100,
          memoryBytes: 1e7,
          memoryLimitBytes: null,
          receivedBytes: 1_000,
          sentBytes: 2_000,
          readBytes: null,
          writtenBytes: null,
          processes: 3,
        })),
      ),
  })

  return {
    log,
    members,
    lines,
    unreachable,
    openCallCount: () => openCalls.size,
    watchCalls(watcher) {
      watchers.add(watcher)
      return () => watchers.delete(watcher)
    },
    deps(name, changes = {}) {
      const id = `peer-${name}`
      const own = consensus.get(name)
      if (own === undefined) throw new Error(`${name} is not a node of this cluster`)
      let randomCount = 0
      const clock = { ...unrefClock(), wallMs: () => AT_MS + 60_000 }
      return {
        node: { id, name, version: '0.1.0', runtime: 'fake', startedAtMs: 0, dataDirectory: '/tmp' },
        transport: {
          call: (to, _protocol, request, options) => call(id, to, request, options),
          onCall: (_protocol, responder) => void responders.set(id, responder),
          connected: () => new Set([...members.keys()].filter(peer => peer !== id && !unreachable.has(peer))),
          missing: () => new Set([...members.keys()].filter(peer => peer !== id && unreachable.has(peer))),
        },
        members: () => [...members.values()],
        voteReasons: () => new Map([['peer-ash', 'leads']]),
        offers: new OfferBook(),
        actors: () => [
          {
            path: '/raft',
            mailbox: 0,
            mailboxMax: 1_024,
            receivedCount: 7,
            droppedCount: 0,
            restartCount: 0,
            lastCrash: null,
          },
        ],
        vault: createVault({
          self: id as NodeId,
          consensus: own,
          keys: virtualKeys(id, Math.random),
          clock,
          log: silentLog,
        }),
        localLogs: localLogs(id),
        stats: async () => useOf(id),
        history: () => [],
        openSession: openFakeSession,
        leave: async () => void log.commit({ type: 'node/Leave', id: id as NodeId, atMs: AT_MS }),
        runtimeHealth: async () => ({ isReachable: true, text: 'the fake runtime answers' }),
        loopLagMs: () => 1,
        networkProblems: () => [],
        note: () => undefined,
        clock,
        randomId: () => `${name}-${++randomCount}`,
        log: silentLog,
        ...changes,
        consensus: own,
      }
    },
    apply(workload) {
      log.commit({ type: 'workload/Apply', spec: workload, checkIndex: null, atMs: AT_MS })
    },
    settle() {
      for (let round = 0; round < 50; round++) {
        const due = plan(log.state, { nowMs: AT_MS, seed: 1, podId: () => `p${++podCount}` as PodId })
        if (due === null) return
        log.commit({ type: 'plan/Apply', plan: due, atMs: AT_MS })
        for (const pod of log.state.pods.values()) {
          if (pod.desired === 'stopped') this.report({ id: pod.id, state: 'stopped' })
          else if (pod.state === 'assigned') this.report({ id: pod.id, state: 'running', health: 'none' })
        }
      }
      throw new Error('the scheduler does not converge')
    },
    report(report) {
      const pod = log.state.pods.get(report.id)
      if (pod === undefined) throw new Error(`there is no pod ${report.id}`)
      const { state, health, restarts, reason, containers } = pod
      log.commit({
        type: 'pod/Report',
        node: pod.node,
        reports: [{ state, health, restarts, reason, containers, ...report }],
        atMs: AT_MS,
      })
    },
  }
}

/** Opens a session with a healthy container of the fake runtime. */
const openFakeSession: ApiDeps['openSession'] = async (request, { signal }) => {
  const host = new FakeHost({
    clock: unrefClock(),
    behaviorOf: () => steadyBehavior,
    capacity: { cpuMillis: 1_000, memoryBytes: 1_024 },
  })
  const container = { behavior: steadyBehavior, startedAtMonotonicMs: 0 }
  return scriptedSession(scriptFor(host, container, request), signal)
}

const { publicKey: PUBLIC_KEY, privateKey } = generateCluster(AT_MS)
/** The cluster's private key. No response may contain it. */
export const PRIVATE_KEY = privateKey

const join = (log: FakeLog, node: NodeRegistration): void => {
  const id = `join-${node.name}`
  log.commit({
    type: 'token/Create',
    atMs: AT_MS,
    token: {
      id,
      kind: 'join',
      secretHash: 'ab'.repeat(32),
      role: 'viewer',
      labels: {},
      uses: 1,
      expiresAtMs: AT_MS + 1,
    },
  })
  log.commit({ type: 'node/Join', atMs: AT_MS, node, tokenId: id, secretHash: 'ab'.repeat(32) })
}
