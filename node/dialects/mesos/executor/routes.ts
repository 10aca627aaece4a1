/**
 * The executor API (`POST /api/v1/executor`), which custom executors call on their own node, and the internal routes by
 * which nodes look up endpoints and relay framework messages.
 */

import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf, mapsOf } from '../../../api/manifests/json.ts'
import { OPERATOR, transaction } from '../../../api/operations/operation.ts'
import { isOwn } from '../../../api/requests/access.ts'
import { empty, json, type Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { withHeartbeats } from '../../../async/stream.ts'
import { Failure, invalid, notFound } from '../../../diagnostics/errors.ts'
import { readBody } from '../messages/body.ts'
import { EXECUTOR_BODY_MIB_MAX } from '../messages/limits.ts'
import { ACCEPTED, contentTypeOf, readMessage, recordOf, writeMessage } from '../messages/messages.ts'
import {
  type ExecutorRow,
  executorNamed,
  type Found,
  findExecutor,
  findTask,
  idOf,
  isLive,
} from '../model/executors.ts'
import { isTerminalStatus } from '../model/task.ts'
import { untilCertain } from '../model/uncertain-writes.ts'
import { ENDPOINT_PATH, ownEndpoint } from './endpoint.ts'
import { executorEvents } from './events.ts'
import { type ExecutorMessage, executorMessages, TO_EXECUTOR_PATH, TO_FRAMEWORK_PATH } from './messages.ts'
import { isTerminal } from './statuses.ts'
import { EXECUTOR_PATH, executorOfCaller } from './tokens.ts'
import { putTask, resizeExecutor } from './writes.ts'

/** The heartbeat interval of an idle event stream. Heartbeats let both sides detect a dead connection. */
const HEARTBEAT_MS = 15_000

/** Encodes events as RecordIO. The events stop when the client disconnects, which aborts the request's signal. */
async function* encodeRecords(
  events: AsyncIterable<JsonMap>,
  accept: string | undefined,
): AsyncGenerator<Uint8Array> {
  for await (const event of events) yield recordOf(writeMessage('executor.Event', event, accept))
}

const checkForwarded = ({ isForwarded, path }: ApiRequest): void => {
  if (!isForwarded) throw new Failure('E_FORBIDDEN', `only nodes of the cluster may call ${path}`)
}

export const executorRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, clock, node } = deps
  const messages = executorMessages(deps)

  const findCaller = (request: ApiRequest, call: JsonMap): Found<ExecutorRow> => {
    const framework = idOf(call, 'framework_id')
    const executorId = idOf(call, 'executor_id')
    const own = executorOfCaller(request.caller)
    const state = gateway.state()
    const found =
      own === null
        ? findExecutor(state, { framework, executorId, agentId: node.id })
        : executorNamed(state, own)
    const isNamed =
      found !== null &&
      idOf(found.row.framework, 'id') === framework &&
      idOf(found.row.info, 'executor_id') === executorId &&
      isOwn(found.name, request.caller)
    if (isNamed) return found
    throw notFound({
      message: `the executor ${executorId} of the framework ${framework} is not known here`,
      why: 'framework_id and executor_id must be those of its environment',
      try: 'MESOS_FRAMEWORK_ID and MESOS_EXECUTOR_ID',
    })
  }

  const storeUpdate = async (
    request: ApiRequest,
    executor: Found<ExecutorRow>,
    update: JsonMap,
  ): Promise<void> => {
    const given = mapOf(update, 'status')
    const taskId = idOf(given, 'task_id')
    const uuid = given.uuid ?? update.uuid
    if (taskId === '' || typeof given.state !== 'string' || typeof uuid !== 'string')
      throw invalid({ message: 'update.status must have a task_id, a state and a uuid' })
    const status = {
      ...given,
      uuid,
      source: 'SOURCE_EXECUTOR',
      timestamp: given.timestamp ?? update.timestamp ?? clock.wallMs() / 1_000,
      agent_id: { value: executor.row.agentId },
      executor_id: { value: idOf(executor.row.info, 'executor_id') },
    }
    const write = async (): Promise<void> => {
      const found = findTask(gateway.state(), idOf(executor.row.framework, 'id'), taskId)
      // Ignore an update for a task that is already terminal, or that was acknowledged and forgotten. The next check
      // drops duplicates.
      if (found === null || found.row.executor !== executor.name || isTerminal(found.row)) return
      if (found.row.statuses.some(each => each.uuid === uuid)) return
      const row = { ...found.row, statuses: [...found.row.statuses, status] }
      await putTask(deps, request, found.name, row, found.object)
      if (isTerminalStatus(status)) await resizeExecutor(deps, request, executor)
    }
    // Retry instead of failing, because known executors report the task as failed when an update is rejected.
    await untilCertain(clock, request.signal, () => transaction(deps, request, write))
  }

  const subscribe = async (request: ApiRequest, call: JsonMap): Promise<Reply> => {
    const executor = findCaller(request, call)
    if (!isLive(gateway.state(), executor.name))
      throw new Failure('E_CONFLICT', {
        message: `the executor ${idOf(call, 'executor_id')} has ended`,
        why: 'its tasks are lost, so another process cannot resume them',
      })
    const body = mapOf(call, 'subscribe')
    const updates = mapsOf(body.unacknowledged_updates)
    for (const [at, update] of updates.entries())
      await storeUpdate({ ...request, requestId: `${request.requestId}.${at}` }, executor, update)
    const known = {
      taskIds: new Set(mapsOf(body.unacknowledged_tasks).map(task => idOf(task, 'task_id'))),
      uuids: new Set(updates.map(update => String(mapOf(update, 'status').uuid ?? update.uuid))),
    }
    const accept = request.headers.accept
    const events = withHeartbeats(
      executorEvents(deps, executor, known, request.signal),
      { type: 'HEARTBEAT' },
      HEARTBEAT_MS,
      clock,
    )
    return {
      status: 200,
      headers: {
        'content-type': contentTypeOf(accept),
        'mesos-stream-id': deps.randomId(),
      },
      body: encodeRecords(events, accept),
    }
  }

  const handleCall = async (request: ApiRequest): Promise<Reply> => {
    const call = readMessage(
      'executor.Call',
      await readBody(request, EXECUTOR_BODY_MIB_MAX),
      request.headers['content-type'],
    )
    switch (call.type) {
      case 'SUBSCRIBE':
        return subscribe(request, call)
      case 'UPDATE':
        await storeUpdate(request, findCaller(request, call), mapOf(call, 'update'))
        return ACCEPTED
      case 'MESSAGE': {
        const { row } = findCaller(request, call)
        await messages.toFramework(request, {
          framework: idOf(row.framework, 'id'),
          executorId: idOf(row.info, 'executor_id'),
          agentId: row.agentId,
          data: String(mapOf(call, 'message').data ?? ''),
        })
        return ACCEPTED
      }
      case 'HEARTBEAT':
        return ACCEPTED
      default:
        throw invalid({
          message: `type must be a call of an executor, got ${JSON.stringify(call.type)}`,
          why: 'supported types are SUBSCRIBE, UPDATE, MESSAGE and HEARTBEAT',
        })
    }
  }

  /** Handles a framework message relayed by another node, which has already validated the message. */
  const receive = (to: 'executor' | 'framework') => async (request: ApiRequest) => {
    checkForwarded(request)
    const message = (await request.body()) as ExecutorMessage
    if (!isOwn(`${message.framework}/`, request.caller))
      throw new Failure('E_FORBIDDEN', `${message.framework} is not a framework of the caller`)
    return empty(messages.deliverHere(to, message) ? 202 : 204)
  }

  return [
    route('POST', EXECUTOR_PATH, OPERATOR, handleCall),
    route('POST', ENDPOINT_PATH, OPERATOR, async request => {
      checkForwarded(request)
      return json({ endpoint: await ownEndpoint(deps) })
    }),
    route('POST', TO_EXECUTOR_PATH, OPERATOR, receive('executor')),
    route('POST', TO_FRAMEWORK_PATH, OPERATOR, receive('framework')),
  ]
}
