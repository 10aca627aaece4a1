/**
 * The schedulers connected to this node while it is the leader, one per framework. Sends them offers, rescinds, inverse
 * offers and status updates.
 */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { idOf } from '../model/executors.ts'
import { frameworkKey, lastStreamOf, REMOVED, rolesOf } from '../model/frameworks.ts'
import { frameworkOfChange, type TaskBackend } from '../model/task.ts'
import type { Viewer } from '../views/cluster.ts'
import { viewOffer } from '../views/offers.ts'
import type { NodeFilter } from './constraints.ts'
import { InverseOffers } from './inverse-offers.ts'
import type { Operations } from './operations.ts'
import { Session } from './session.ts'
import { StatusSender } from './statuses.ts'

/** Debounces bursts of changes. */
const DEBOUNCE_MS = 5
/** The polling interval for retries, and for statuses caused by timeouts. */
const POLL_MS = 1_000
const PROBE_TIMEOUT_MS = 3_000

/** A framework's subscription settings. `info` is the `FrameworkInfo`, including its id. */
export type Settings = {
  readonly info: JsonMap
  readonly suppressed: readonly string[]
  readonly admits: NodeFilter | undefined
}

export type Connected = {
  readonly session: Session
  readonly statuses: StatusSender
  readonly inverseOffers: InverseOffers
  /** Closes the connection, after sending `event` if one is given. */
  close(event?: JsonMap): void
}

export class Sessions {
  readonly #deps: DialectDeps
  readonly #backends: readonly TaskBackend[]
  readonly #operations: Operations
  readonly #byFramework = new Map<string, Connected>()
  readonly #viewer: Viewer
  /**
   * For each framework, the last stream that was closed remotely, by the client or by the failure of the forwarding
   * node.
   */
  readonly #closed = new Map<string, { readonly streamId: string; readonly isByClient: Promise<boolean> }>()
  #watch: AbortController | null = null

  constructor(deps: DialectDeps, backends: readonly TaskBackend[], operations: Operations, viewer: Viewer) {
    this.#deps = deps
    this.#backends = backends
    this.#operations = operations
    this.#viewer = viewer
  }

  find(framework: string): Connected | null {
    return this.#byFramework.get(framework) ?? null
  }

  /**
   * Whether a cluster failure closed the framework's stream: a leader change, or the failure of the forwarding node.
   * The scheduler may not have noticed yet.
   */
  async wasCutOff(framework: string, streamId: string): Promise<boolean> {
    if (streamId === '' || streamId !== (lastStreamOf(this.#deps.gateway.state(), framework) ?? streamId))
      return false
    const closed = this.#closed.get(framework)
    return closed?.streamId !== streamId || !(await closed.isByClient)
  }

  /** Probes the node that forwarded the stream. Returns true if it responds, or if the stream was not forwarded. */
  async #isForwarderAlive({ caller: { via } }: ApiRequest): Promise<boolean> {
    const { gateway, peers } = this.#deps
    const forwarder = via === null ? undefined : gateway.state().nodes.get(via as NodeId)
    if (forwarder === undefined) return true
    return peers.echo(forwarder, '', AbortSignal.timeout(PROBE_TIMEOUT_MS)).then(
      () => true,
      () => false,
    )
  }

  /** Opens a session, and closes any earlier one of the framework (scheduler failover). */
  open(
    request: ApiRequest,
    streamId: string,
    { info, suppressed, admits }: Settings,
    first: JsonMap,
  ): Session {
    const { offers: book, gateway, clock } = this.#deps
    const framework = idOf(info, 'id')
    this.#byFramework.get(framework)?.close({ error: { message: 'Framework failed over' } })
    for (const id of this.#closed.keys())
      if (!gateway.state().objects.has(frameworkKey(id))) this.#closed.delete(id)
    const { accept } = request.headers
    const session = new Session({ id: streamId, info, accept, clock, signal: request.signal })
    session.send(first)
    const endSeeking = book.seek(framework, {
      roles: rolesOf(info),
      suppressed,
      admits,
      listener(event) {
        if (event.type === 'end') return connected.close()
        if (event.type === 'rescind')
          return session.send({ rescind: { offer_id: { value: event.offer.id } } })
        const state = gateway.state()
        session.send({ offers: { offers: event.offers.map(offer => viewOffer(state, offer, session.info)) } })
      },
    })
    const connected: Connected = {
      session,
      statuses: new StatusSender(session, framework, this.#backends),
      inverseOffers: new InverseOffers(session, framework),
      close: event => {
        if (this.#byFramework.get(framework) !== connected) return
        this.#byFramework.delete(framework)
        if (this.#byFramework.size === 0) this.#watch?.abort()
        if (event !== undefined) session.send(event)
        session.end()
        endSeeking()
        this.#viewer.record(framework)
      },
    }
    this.#byFramework.set(framework, connected)
    this.#viewer.record(framework)
    this.#follow()
    const onAbort = (): void => {
      if (this.#byFramework.get(framework) !== connected) return
      this.#closed.set(framework, { streamId, isByClient: this.#isForwarderAlive(request) })
      connected.close()
    }
    request.signal.addEventListener('abort', onAbort)
    if (request.signal.aborted) onAbort()
    return session
  }

  #follow(): void {
    if (this.#watch !== null && !this.#watch.signal.aborted) return
    const watch = new AbortController()
    this.#watch = watch
    const { clock, log } = this.#deps
    const poll = (): void => {
      if (watch.signal.aborted) return
      this.#sendUpdates(this.#byFramework.keys())
      for (const { inverseOffers } of this.#byFramework.values())
        inverseOffers.update(this.#deps.gateway.state(), clock.wallMs())
      clock.after(POLL_MS, poll)
    }
    clock.after(POLL_MS, poll)
    this.#readChanges(watch.signal).catch(thrown => {
      log.error('failed to read changes for frameworks', { error: thrown })
      // Close all streams, so that the schedulers resubscribe and catch up.
      for (const connected of this.#byFramework.values()) connected.close()
    })
  }

  async #readChanges(signal: AbortSignal): Promise<void> {
    const { gateway, clock } = this.#deps
    const changed = new Set<string>()
    const send = (): void => {
      const frameworks = [...changed]
      changed.clear()
      this.#sendUpdates(frameworks)
    }
    for await (const entry of gateway.entries({
      fromIndex: gateway.state().index + 1,
      follow: true,
      signal,
    })) {
      const frameworks = 'type' in entry ? this.#byFramework.keys() : entry.changes.map(frameworkOfChange)
      for (const framework of frameworks) {
        if (framework === null || !this.#byFramework.has(framework)) continue
        if (changed.size === 0) clock.after(DEBOUNCE_MS, send)
        changed.add(framework)
      }
    }
  }

  #sendUpdates(frameworks: Iterable<string>): void {
    const { gateway, clock } = this.#deps
    const state = gateway.state()
    for (const framework of frameworks) {
      const connected = this.#byFramework.get(framework)
      // If the framework's object is gone, an operator has torn the framework down.
      if (!state.objects.has(frameworkKey(framework))) connected?.close(REMOVED)
      else if (connected !== undefined) {
        connected.statuses.sendUpdates(state, clock.monotonicMs())
        this.#operations.sendUpdates(connected.session)
      }
    }
  }
}
