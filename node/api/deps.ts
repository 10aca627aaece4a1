/** What the API needs from the rest of the node. `node/lifecycle/api-deps.ts` provides it. */
import type { Member } from '../../gossip/index.ts'
import type { Author, OfferBook, RuntimeKind } from '../../scheduler/index.ts'
import type { ActorStatus } from '../actor/actor.ts'
import type { Clock } from '../async/clock.ts'
import type { Chaos } from '../chaos/fault.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { Log } from '../diagnostics/log.ts'
import type { FindDigests } from '../images/names.ts'
import type { ImagesHere } from '../peers/answer-image.ts'
import type { AnswerVolume } from '../peers/answer-volume.ts'
import type { LocalLogs } from '../peers/local-logs.ts'
import type { OpenSession } from '../peers/session-open.ts'
import type { NodeUse } from '../peers/stats-message.ts'
import type { EngineProxy } from '../runtime/engine-proxy.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Vault } from '../secrets/vault.ts'
import type { Transport } from '../transport/transport.ts'
import type { AuditEvent } from './audit-writer.ts'

/** Whether the container runtime answers now, with a sentence for people. */
export type RuntimeHealth = { readonly isReachable: boolean; readonly text: string }

/** This node. Fixed for the life of the process. */
export type LocalNode = {
  /** Its peer id. */
  readonly id: string
  readonly name: string
  readonly version: string
  readonly runtime: RuntimeKind
  /** On the monotonic clock. */
  readonly startedAtMs: number
  readonly dataDirectory: string
}

export type ApiDeps = {
  readonly node: LocalNode
  readonly consensus: Consensus
  readonly transport: Pick<Transport, 'call' | 'onCall' | 'connected' | 'missing'>
  /** As gossip knows them now, this node included. */
  members(): readonly Member[]
  /** Why each node votes or does not, by node id. Only the leader knows. */
  voteReasons(): ReadonlyMap<string, string>
  /** For frameworks. Open on the leader only. */
  readonly offers: OfferBook
  /** Counters of the live actors. */
  actors(): readonly ActorStatus[]
  readonly localLogs: LocalLogs
  /** What this node and its containers use now. */
  stats(): Promise<NodeUse>
  /** Absent: this node runs no images. */
  readonly images?: ImagesHere &
    Pick<NonNullable<Runtime['images']>, 'copyHere'> &
    Partial<Pick<NonNullable<Runtime['images']>, 'makeRoom' | 'measureDisk'>>
  /** Absent: this node has no engine. */
  readonly engine?: EngineProxy
  /** Absent: this node runs no images, and can't ask for them. */
  readonly findDigests?: FindDigests
  /** Whether the port of a pod refuses connections now. Absent: nobody connects to find out. */
  readonly isPortRefused?: (target: {
    readonly address: string
    readonly port: number
    readonly isProxied: boolean
  }) => Promise<boolean>
  /** Reads configs, and encrypts secrets. */
  readonly vault: Vault
  /** Absent or null: this node has no volumes. */
  readonly answerVolume?: AnswerVolume | null
  /** With a container of any node. */
  readonly openSession: OpenSession
  /**
   * Moves this node's work away and ends its membership. The process ends some time after that, because the reply is sent
   * first. Throws Failure, such as E_NO_QUORUM; then the node stays.
   */
  leave(by: Author): Promise<void>
  /** Records an audit event that is no command. */
  note(sighting: AuditEvent): void
  /** Absent: nothing may be broken on purpose here. */
  readonly chaos?: Chaos
  runtimeHealth(): Promise<RuntimeHealth>
  /** What does not work in the network of pods and services, as sentences. */
  networkProblems(): readonly string[]
  /** The longest recent delay of the event loop. */
  loopLagMs(): number
  readonly clock: Clock
  /** For request ids: at least 128 random bits. */
  randomId(): string
  readonly log: Log
}

export type ApiOptions = {
  /** Absolute path of the unix socket; its callers are local admins. */
  readonly socketPath: string
  /** `HOST:PORT` for callers with a token; port 0: any. It takes TLS, and on loopback also plain HTTP. Null: only the unix socket. */
  readonly listen: string | null
  /** Further host names that clients may use for this node. */
  readonly hostNames: readonly string[]
}
