/**
 * The offer operations of an ACCEPT call other than launches (RESERVE, UNRESERVE, CREATE, DESTROY), with their status
 * updates and reconciliation.
 */
import type { Offer, Resources } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { Call } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { pause } from '../../../async/stream.ts'
import { failureOf, invalid } from '../../../diagnostics/errors.ts'
import { idOf } from '../model/executors.ts'
import { type Entry, parseEntries, parseVolumes, partsOf } from '../model/reservations.ts'
import { isUncertain, RETRY_MS } from '../model/uncertain-writes.ts'
import { reservationChanges } from '../reservations/changes.ts'
import { findFinished, finishedOperations, forgetFinished, storeFinished } from './finished.ts'
import { Retries } from './retries.ts'
import type { Session } from './session.ts'

/** Whether the operation converts resources, as every type but a launch does. */
export const isChange = ({ type }: JsonMap): boolean => type !== 'LAUNCH' && type !== 'LAUNCH_GROUP'

type Accepted = { readonly session: Session; readonly offers: readonly Offer[] }
type Sum = { -readonly [Name in keyof Resources]: Resources[Name] }
/** An ACCEPT call in progress. `free` is the amount that the call may still reserve. */
type Running = Accepted & { readonly free: Sum }
/**
 * `status` is stored if the operation succeeds. It is null if the operation has no id, which means that the framework
 * wants no feedback.
 */
type Operation = { readonly operation: JsonMap; readonly status: JsonMap | null }

/** Sums the unreserved resources of the offers. */
const freeIn = (offers: readonly Offer[]): Sum => {
  const sum = { cpuMillis: 0, memoryBytes: 0 }
  for (const { resources, reserved } of offers) {
    sum.cpuMillis += resources.cpuMillis - (reserved?.cpuMillis ?? 0)
    sum.memoryBytes += resources.memoryBytes - (reserved?.memoryBytes ?? 0)
  }
  return sum
}

/** Returns the entries, or throws E_INVALID if one has a role that none of the offers is for. */
const checkRole = (entries: readonly Entry[], offers: readonly Offer[]): readonly Entry[] => {
  const other = entries.find(({ role }) => !offers.some(offer => offer.role === role))
  if (other !== undefined)
    throw invalid({
      message: `the offer is not for the role ${other.role}`,
      why: `it is for ${offers[0]?.role}`,
      try: 'the role in the allocation_info of the offer',
    })
  return entries
}

const frameworkOf = ({ info }: Session): string => idOf(info, 'id')

const withoutUuid = ({ uuid: _, ...status }: JsonMap): JsonMap => status

export class Operations {
  readonly #deps: DialectDeps
  /** The statuses of operations in progress, by framework and operation id. */
  readonly #pending = new Map<string, JsonMap>()
  readonly #retries = new WeakMap<Session, Retries>()

  constructor(deps: DialectDeps) {
    this.#deps = deps
  }

  /**
   * Runs the operations in order, and sends a status update for each one that has an id. Holds the offered resources
   * until the returned function is called.
   */
  async run(request: ApiRequest, accepted: Accepted, operations: readonly JsonMap[]): Promise<() => void> {
    const { session, offers } = accepted
    const [first] = offers
    const running = { ...accepted, free: freeIn(offers.filter(({ node }) => node === first?.node)) }
    const changes = operations.filter(isChange).map(operation => this.#begin(accepted, operation))
    const releases = offers.map(offer => this.#deps.offers.accept(offer, offer.resources))
    for (const [at, change] of changes.entries()) {
      const own = { ...request, requestId: `${request.requestId}.operation${at}` }
      const error = await this.#runOnce(own, running, change).then(
        () => null,
        thrown => failureOf(thrown),
      )
      this.#pending.delete(keyOf(session, change.operation))
      if (error === null) this.sendUpdates(session)
      else this.#reject(session, change.operation, [error.message, error.why, error.hint])
    }
    return () => {
      for (const release of releases) release([])
    }
  }

  #begin({ session, offers: [offer] }: Accepted, operation: JsonMap): Operation {
    if (operation.id === undefined) return { operation, status: null }
    const base = { operation_id: operation.id, ...(offer && { agent_id: { value: offer.node } }) }
    this.#pending.set(keyOf(session, operation), { ...base, state: 'OPERATION_PENDING' })
    const uuid = Buffer.from(this.#deps.randomId().replaceAll('-', ''), 'hex').toString('base64')
    return { operation, status: { ...base, state: 'OPERATION_FINISHED', uuid: { value: uuid } } }
  }

  /** Sends OPERATION_ERROR. As in Mesos, the status is sent once and not stored. */
  #reject(session: Session, { id }: JsonMap, reasons: readonly (string | undefined)[]): void {
    const message = reasons.filter(Boolean).join(': ')
    this.#deps.log.debug('operation rejected', { reason: message })
    if (id !== undefined) this.#send(session, { operation_id: id, state: 'OPERATION_ERROR', message })
  }

  #send(session: Session, status: JsonMap): void {
    session.send({ update_operation_status: { status } })
  }

  /**
   * Rejects operations whose offers are no longer valid. The call may be a duplicate, so the status of an already
   * finished operation is resent instead.
   */
  refuse(session: Session, operations: readonly JsonMap[]): void {
    for (const operation of operations.filter(isChange)) {
      if (this.#pending.has(keyOf(session, operation))) continue
      const status = this.#find(session, idOf(operation, 'id'))
      if (status === null) this.#reject(session, operation, ['Operation attempted with invalid offers'])
      else this.#send(session, status)
    }
  }

  #find(session: Session, id: string): JsonMap | null {
    return findFinished(this.#deps.gateway.state(), frameworkOf(session), id)
  }

  /**
   * Sends the statuses of finished operations, and retries each until it is acknowledged. Called at least once a
   * second.
   */
  sendUpdates(session: Session): void {
    const { gateway, clock } = this.#deps
    const retries = this.#retries.get(session) ?? new Retries()
    this.#retries.set(session, retries)
    const finished = finishedOperations(gateway.state(), frameworkOf(session))
    const waiting = new Map(finished.map(status => [idOf(status, 'uuid'), status]))
    for (const status of retries.due(waiting, clock.monotonicMs())) this.#send(session, status)
  }

  async #runOnce(request: ApiRequest, running: Running, change: Operation): Promise<void> {
    const { session } = running
    for (;;)
      try {
        return await this.#execute(request, running, change)
      } catch (thrown) {
        if (!isUncertain(thrown) || session.isOver) throw thrown
        await pause(this.#deps.clock, RETRY_MS, request.signal)
        const { operation, status } = change
        const known = this.#find(session, idOf(operation, 'id'))
        if (status !== null && known !== null && idOf(known, 'uuid') === idOf(status, 'uuid')) return
      }
  }

  async #execute(
    request: ApiRequest,
    { session, offers, free }: Running,
    { operation, status }: Operation,
  ): Promise<void> {
    const changes = reservationChanges(this.#deps, async call => {
      if (status !== null) await storeFinished(this.#deps, call, frameworkOf(session), status)
    })
    const type = String(operation.type)
    const agent = offers[0]!.node
    const { resources, volumes } = mapOf(operation[type.toLowerCase()])
    switch (type) {
      case 'RESERVE':
        await changes.reserve(request, agent, {
          entries: checkRole(parseEntries(resources), offers),
          offered: free,
        })
        for (const { cpuMillis, memoryBytes } of partsOf(parseEntries(resources))) {
          free.cpuMillis -= cpuMillis
          free.memoryBytes -= memoryBytes
        }
        return
      case 'UNRESERVE':
        await changes.unreserve(request, agent, checkRole(parseEntries(resources), offers))
        for (const { cpuMillis, memoryBytes } of partsOf(parseEntries(resources))) {
          free.cpuMillis += cpuMillis
          free.memoryBytes += memoryBytes
        }
        return
      case 'CREATE':
        await changes.createVolumes(request, agent, checkRole(parseVolumes(volumes), offers))
        return
      case 'DESTROY':
        await changes.destroyVolumes(request, agent, checkRole(parseVolumes(volumes), offers))
        return
      default:
        throw invalid({
          message: `the operation ${type} is not supported`,
          why: type.endsWith('_VOLUME') ? 'volumes have no size here' : 'each agent has one disk here',
          try: 'RESERVE and CREATE',
        })
    }
  }

  async acknowledge(call: Call, framework: string, { operation_id, uuid }: JsonMap): Promise<void> {
    const id = String(mapOf(operation_id).value)
    const status = findFinished(this.#deps.gateway.state(), framework, id)
    if (status !== null && idOf(status, 'uuid') === uuid)
      await forgetFinished(this.#deps, call, framework, id)
  }

  /**
   * Reconciles the listed operations. An empty list means all pending and unacknowledged operations (implicit
   * reconciliation).
   */
  reconcile(session: Session, operations: readonly JsonMap[]): void {
    const framework = frameworkOf(session)
    if (operations.length === 0) {
      const pending = [...this.#pending].filter(([key]) => key.startsWith(`${framework} `))
      const finished = finishedOperations(this.#deps.gateway.state(), framework)
      for (const status of [...finished, ...pending.map(([, each]) => each)])
        this.#send(session, withoutUuid(status))
      return
    }
    for (const { operation_id, agent_id } of operations) {
      const id = String(mapOf(operation_id).value)
      const unknown = {
        operation_id: operation_id!,
        state: 'OPERATION_UNKNOWN',
        ...(agent_id === undefined ? {} : { agent_id }),
      }
      const status = this.#pending.get(`${framework} ${id}`) ?? this.#find(session, id) ?? unknown
      this.#send(session, withoutUuid(status))
    }
  }
}

const keyOf = (session: Session, operation: JsonMap): string =>
  `${frameworkOf(session)} ${idOf(operation, 'id')}`
