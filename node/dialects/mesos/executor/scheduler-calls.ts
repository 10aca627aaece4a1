/** What a framework's scheduler asks of its executors: messages, and their end. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { hasCode } from '../../../diagnostics/errors.ts'
import { executorMessages } from './messages.ts'
import { findExecutor, idOf } from './rows.ts'

type Place = { readonly framework: string; readonly executorId: string; readonly agentId: string }

/** It gets the event SHUTDOWN, and is killed after its grace period. Does nothing when it has ended. */
export const shutdownExecutor = async (
  { gateway, operations }: Pick<DialectDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  place: Place,
): Promise<void> => {
  const found = findExecutor(gateway.state(), place)
  if (found !== null) await operations.workloads.stop.run(request, { name: found.name })
}

type SchedulerCall = (request: ApiRequest, framework: string, call: JsonMap) => Promise<void>

/** By the type of the call. */
export const executorCalls = (deps: DialectDeps): Readonly<Record<'MESSAGE' | 'SHUTDOWN', SchedulerCall>> => {
  const placeOf = (framework: string, message: JsonMap): Place => ({
    framework,
    executorId: idOf(message, 'executor_id'),
    agentId: idOf(message, 'agent_id'),
  })
  return {
    async MESSAGE(request, framework, call) {
      const message = mapOf(call.message)
      const data = String(message.data ?? '')
      await executorMessages(deps)
        .toExecutor(request, { ...placeOf(framework, message), data })
        .catch(thrown => {
          // Mesos drops messages that it cannot deliver.
          if (!hasCode(thrown, 'E_NOT_FOUND') && !hasCode(thrown, 'E_UNREACHABLE')) throw thrown
        })
    },
    SHUTDOWN: (request, framework, call) =>
      shutdownExecutor(deps, request, placeOf(framework, mapOf(call.shutdown))),
  }
}

/** Sends the scheduler what its executors send, until the signal aborts. */
export const forwardMessages = async (
  deps: DialectDeps,
  framework: string,
  signal: AbortSignal,
  send: (event: JsonMap) => void,
): Promise<void> => {
  for await (const message of executorMessages(deps).messagesFrom(framework, signal)) {
    const { agentId, executorId, data } = message
    send({ message: { agent_id: { value: agentId }, executor_id: { value: executorId }, data } })
  }
}
