/** The scheduler API (`POST /api/v1/scheduler`): dispatches every call of a framework's scheduler. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { CLUSTER_OPERATOR } from '../../../api/operations/operation.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, type RouteResult, route } from '../../../api/requests/route.ts'
import { warningHeader } from '../../../api/requests/warnings.ts'
import { invalid } from '../../../diagnostics/errors.ts'
import { executorCalls } from '../executor/scheduler-calls.ts'
import { executorTasks } from '../executor/tasks.ts'
import { ACCEPT_TASKS_MAX, exceedsLimit } from '../messages/limits.ts'
import { ACCEPTED, readSchedulerCall, requireCallBody } from '../messages/messages.ts'
import { idOf } from '../model/executors.ts'
import { FRAMEWORK_KIND, findFramework, frameworkName } from '../model/frameworks.ts'
import { isTerminalStatus } from '../model/task.ts'
import { workloadTasks } from '../tasks/workloads.ts'
import { createViewer } from '../views/cluster.ts'
import { countTasks, createLauncher, idsOf, refusedUntilMs } from './launch.ts'
import { byLeader, STREAM_ID } from './leader.ts'
import { MissedAccepts } from './missed-accepts.ts'
import { Operations } from './operations.ts'
import { type Connected, Sessions } from './sessions.ts'
import { createSubscriber } from './subscribe.ts'

const CALLS_WITHOUT_BODY: ReadonlySet<string> = new Set(['TEARDOWN', 'REVIVE', 'SUPPRESS'])

/** Builds a plain-text error response. Messages must keep Mesos' wording, because some clients compare them. */
const reject = (status: number, message: string): RouteResult => ({
  status,
  headers: { 'content-type': 'text/plain; charset=utf-8' },
  body: message,
})

const accepted = (status: number, warnings: readonly string[]): RouteResult => ({
  ...ACCEPTED,
  status,
  headers: { ...ACCEPTED.headers, ...warningHeader(warnings) },
})

export const schedulerRoutes = (deps: DialectDeps): readonly Route[] => {
  const { offers: book, gateway, clock, operations } = deps
  const backends = [workloadTasks(deps), executorTasks(deps)]
  const viewer = createViewer(deps, backends)
  const changes = new Operations(deps)
  const sessions = new Sessions(deps, backends, changes, viewer)
  const subscriber = createSubscriber(deps, sessions, viewer)
  const launch = createLauncher(deps, backends, changes)
  const missed = new MissedAccepts()

  const findTask = (framework: string, id: string) => {
    for (const backend of backends) {
      const task = backend.find(gateway.state(), framework, id)
      if (task !== null) return { backend, task }
    }
    return null
  }

  type Handler<Stream> = (request: ApiRequest, framework: string, call: JsonMap, connected: Stream) => unknown
  /** The calls that also work without an open event stream. */
  const OFFLINE_CALLS: Readonly<Record<string, Handler<Connected | null>>> = {
    async ACKNOWLEDGE(request, framework, { acknowledge }) {
      const { task_id, uuid } = mapOf(acknowledge)
      const found = findTask(framework, String(mapOf(task_id).value))
      if (found === null) return
      const { backend, task } = found
      const status = task.statuses[task.acknowledgedCount]
      if (status === undefined || status.uuid !== uuid) return
      await backend.acknowledge(request, task)
      if (!isTerminalStatus(status)) return
      viewer.recordTerminal(task)
      await backend.forget(request, task)
    },
    ACKNOWLEDGE_OPERATION_STATUS: (request, framework, { acknowledge_operation_status }) =>
      changes.acknowledge(request, framework, mapOf(acknowledge_operation_status)),
    async KILL(request, framework, { kill }, connected) {
      const { task_id, kill_policy } = mapOf(kill)
      const found = findTask(framework, String(mapOf(task_id).value))
      if (found !== null) await found.backend.kill(request, found.task, mapOf(kill_policy))
      else connected?.statuses.reconcile(gateway.state(), [mapOf(kill)], clock.wallMs() / 1_000)
    },
    async TEARDOWN(request, framework, _call, connected) {
      connected?.close()
      viewer.record(framework)
      await operations.store(FRAMEWORK_KIND).remove(request, frameworkName(framework))
      viewer.record(framework)
    },
  }
  const CALLS: Readonly<Record<string, Handler<Connected>>> = {
    ...OFFLINE_CALLS,
    DECLINE(_request, framework, { decline }) {
      const { offer_ids, filters } = mapOf(decline)
      const nowMs = clock.wallMs()
      for (const id of idsOf(offer_ids)) {
        const offers = book.take(framework, [id])
        if (offers !== null) book.refuse(offers, refusedUntilMs(filters, nowMs))
      }
    },
    REVIVE: (_request, framework, { revive }) => book.revive(framework, toStrings(mapOf(revive).roles)),
    SUPPRESS: (_request, framework, { suppress }) =>
      book.suppress(framework, toStrings(mapOf(suppress).roles)),
    RECONCILE(_request, _framework, { reconcile }, { statuses }) {
      statuses.reconcile(gateway.state(), mapsOf(mapOf(reconcile).tasks), clock.wallMs() / 1_000)
    },
    RECONCILE_OPERATIONS: (_request, _framework, { reconcile_operations }, { session, statuses }) =>
      statuses.whenSettled(() => changes.reconcile(session, mapsOf(mapOf(reconcile_operations).operations))),
    REQUEST: () => undefined,
    // Nothing to do: the framework vacates the node itself, and the inverse offer is not resent.
    ACCEPT_INVERSE_OFFERS: () => undefined,
    DECLINE_INVERSE_OFFERS(_request, _framework, { decline_inverse_offers }, { inverseOffers }) {
      const { inverse_offer_ids, filters } = mapOf(decline_inverse_offers)
      inverseOffers.decline(idsOf(inverse_offer_ids), refusedUntilMs(filters, clock.wallMs()))
    },
    ...executorCalls(deps),
  }
  const TYPES = ['SUBSCRIBE', 'UPDATE_FRAMEWORK', 'ACCEPT', ...Object.keys(CALLS)]

  /**
   * Replays the ACCEPT calls that arrived while the framework was disconnected, which reports their tasks and
   * operations as failed.
   */
  const replayMissed = async (request: ApiRequest, framework: string): Promise<void> => {
    const session = sessions.find(framework)?.session
    if (session !== undefined)
      for (const accept of missed.take(framework)) await launch(request, session, framework, accept)
  }

  /**
   * Mesos rejects every call of a disconnected framework, and pymesos then exits. Tutti tolerates the call if a node
   * failure caused the disconnect, so that a scheduler with a call in flight survives.
   */
  const handleDisconnected = async (
    request: ApiRequest,
    framework: string,
    call: JsonMap,
  ): Promise<RouteResult> => {
    if (findFramework(gateway.state(), framework) === null) return reject(400, 'Framework cannot be found')
    const isTolerated =
      call.type !== 'UPDATE_FRAMEWORK' &&
      (await sessions.wasCutOff(framework, request.headers[STREAM_ID] ?? '')) &&
      (call.type !== 'ACCEPT' || missed.add(gateway.state(), framework, mapOf(call.accept)))
    if (!isTolerated) return reject(403, 'Framework is not subscribed')
    await OFFLINE_CALLS[String(call.type)]?.(request, framework, call, null)
    await replayMissed(request, framework)
    return ACCEPTED
  }

  const handleCall = async (request: ApiRequest, body: Uint8Array): Promise<RouteResult> => {
    const { call, warnings } = readSchedulerCall(body, request.headers['content-type'])
    const type = String(call.type)
    if (type === 'SUBSCRIBE') {
      const { framework, reply } = await subscriber.subscribe(request, call, warnings)
      await replayMissed(request, framework)
      return reply
    }
    if (!TYPES.includes(type))
      throw invalid({ message: 'the call has no known type', why: `supported types are ${TYPES.join(', ')}` })
    const fields = CALLS_WITHOUT_BODY.has(type) ? {} : requireCallBody(call)
    if (type === 'ACCEPT' && countTasks(fields) > ACCEPT_TASKS_MAX)
      throw exceedsLimit(`an ACCEPT call launches at most ${ACCEPT_TASKS_MAX} tasks`)
    const framework = idOf(call, 'framework_id')
    const connected = sessions.find(framework)
    if (connected === null) return handleDisconnected(request, framework, call)
    if (request.headers[STREAM_ID] !== connected.session.id)
      return reject(
        400,
        `The stream ID included in this request didn't match the stream ID currently associated with framework ID ${framework}`,
      )
    if (type === 'UPDATE_FRAMEWORK')
      return accepted(200, [...warnings, ...(await subscriber.update(request, framework, fields, connected))])
    if (type === 'ACCEPT')
      return accepted(202, [...warnings, ...(await launch(request, connected.session, framework, fields))])
    await CALLS[type]?.(request, framework, call, connected)
    return accepted(202, warnings)
  }
  return [route('POST', '/api/v1/scheduler', CLUSTER_OPERATOR, byLeader(deps, handleCall))]
}

const toStrings = (value: unknown): readonly string[] => (Array.isArray(value) ? value.map(String) : [])
