/** The schedulers that are connected to this node, while it leads: one for each framework. */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { idOf } from '../executor/rows.ts'
import type { Viewer } from '../operator/view.ts'
import { frameworkOfChange, type TaskKeeper } from '../tasks/task.ts'
import type { Admits } from './constraints.ts'
import { frameworkKey, lastStreamOf, REMOVED, rolesOf } from './frameworks.ts'
import { InverseOffers } from './inverse-offers.ts'
import { offerOf } from './offers.ts'
import type { Operations } from './operations.ts'
import { Session } from './session.ts'
import { StatusSender } from './statuses.ts'

/** Changes come in bursts. */
const GATHER_MS = 5
/** For statuses that time alone brings, and for those that are repeated. */
const LOOK_MS = 1_000
const PROBE_TIMEOUT_MS = 3_000

/** What a framework asks for. `info`: `FrameworkInfo` with its id. */
export type Settings = {
  readonly info: JsonMap
  readonly suppressed: readonly string[]
  readonly admits: Admits | undefined
}

export type Connected = {
  readonly session: Session
  readonly statuses: StatusSender
  readonly inverseOffers: InverseOffers
  /** Ends the connection, after a last event. */
  close(event?: JsonMap): void
}

export class Sessions {
  readonly #deps: DialectDeps
  readonly #keepers: readonly TaskKeeper[]
  readonly #operations: Operations
  readonly #byFramework = new Map<string, Connected>()
  readonly #viewer: Viewer
  /** By framework: its last stream that was closed from the other end. */
  readonly #closed = new Map<string, { readonly streamId: string; readonly isByClient: Promise<boolean> }>()
  #watch: AbortController | null = null

  constructor(deps: DialectDeps, keepers: readonly TaskKeeper[], operations: Operations, viewer: Viewer) {
    this.#deps = deps
    this.#keepers = keepers
    this.#operations = operations
    this.#viewer = viewer
  }

  find(framework: string): Connected | null {
    return this.#byFramework.get(framework) ?? null
  }

  /**
   * Whether the framework's stream ended through a failure of the cluster: a change of the leader, or the death of the node that forwarded it.
   * Its scheduler may not have noticed yet.
   */
  async wasCutOff(framework: string, streamId: string): Promise<boolean> {
    if (streamId === '' || streamId !== (lastStreamOf(this.#deps.gateway.state(), framework) ?? streamId))
      return false
    const closed = this.#closed.get(framework)
    return closed?.streamId !== streamId || !(await closed.isByClient)
  }

  /** False: the node that forwarded the stream does not answer. */
  async #isForwarderAlive({ caller: { via } }: ApiRequest): Promise<boolean> {
    const { gateway, peers } = this.#deps
    const forwarder = via === null ? undefined : gateway.state().nodes.get(via as NodeId)
    if (forwarder === undefined) return true
    return peers.echo(forwarder, '', AbortSignal.timeout(PROBE_TIMEOUT_MS)).then(
      () => true,
      () => false,
    )
  }

  /** Takes the place of an earlier connection of the framework. */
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
        session.send({ offers: { offers: event.offers.map(offer => offerOf(state, offer, session.info)) } })
      },
    })
    const connected: Connected = {
      session,
      statuses: new StatusSender(session, framework, this.#keepers),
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
    const look = (): void => {
      if (watch.signal.aborted) return
      this.#sendNews(this.#byFramework.keys())
      for (const { inverseOffers } of this.#byFramework.values())
        inverseOffers.update(this.#deps.gateway.state(), clock.wallMs())
      clock.after(LOOK_MS, look)
    }
    clock.after(LOOK_MS, look)
    this.#readChanges(watch.signal).catch(thrown => {
      log.error('changes for frameworks not read', { error: thrown })
      // They connect again, and learn what they have missed.
      for (const connected of this.#byFramework.values()) connected.close()
    })
  }

  async #readChanges(signal: AbortSignal): Promise<void> {
    const { gateway, clock } = this.#deps
    const changed = new Set<string>()
    const send = (): void => {
      const frameworks = [...changed]
      changed.clear()
      this.#sendNews(frameworks)
    }
    for await (const entry of gateway.entries({
      fromIndex: gateway.state().index + 1,
      follow: true,
      signal,
    })) {
      const frameworks = 'type' in entry ? this.#byFramework.keys() : entry.changes.map(frameworkOfChange)
      for (const framework of frameworks) {
        if (framework === null || !this.#byFramework.has(framework)) continue
        if (changed.size === 0) clock.after(GATHER_MS, send)
        changed.add(framework)
      }
    }
  }

  #sendNews(frameworks: Iterable<string>): void {
    const { gateway, clock } = this.#deps
    const state = gateway.state()
    for (const framework of frameworks) {
      const connected = this.#byFramework.get(framework)
      // By an operator.
      if (!state.objects.has(frameworkKey(framework))) connected?.close(REMOVED)
      else if (connected !== undefined) {
        connected.statuses.sendNews(state, clock.monotonicMs())
        this.#operations.sendNews(connected.session)
      }
    }
  }
}
