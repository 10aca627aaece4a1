/** The scheduler calls that address a custom executor: MESSAGE and SHUTDOWN. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { type JsonMap, mapOf } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { hasCode } from '../../../diagnostics/errors.ts'
import { type ExecutorKey, findExecutor, idOf } from '../model/executors.ts'
import { executorMessages } from './messages.ts'

/**
 * Stops the executor's workload: the executor receives SHUTDOWN, and is killed after its grace period. Does nothing if
 * it has terminated.
 */
export const shutdownExecutor = async (
  { gateway, operations }: Pick<DialectDeps, 'gateway' | 'operations'>,
  request: ApiRequest,
  key: ExecutorKey,
): Promise<void> => {
  const found = findExecutor(gateway.state(), key)
  if (found !== null) await operations.workloads.stop.run(request, { name: found.name })
}

type SchedulerCall = (request: ApiRequest, framework: string, call: JsonMap) => Promise<void>

/** Returns the handlers by call type. */
export const executorCalls = (deps: DialectDeps): Readonly<Record<'MESSAGE' | 'SHUTDOWN', SchedulerCall>> => {
  const keyOf = (framework: string, message: JsonMap): ExecutorKey => ({
    framework,
    executorId: idOf(message, 'executor_id'),
    agentId: idOf(message, 'agent_id'),
  })
  return {
    async MESSAGE(request, framework, call) {
      const message = mapOf(call.message)
      const data = String(message.data ?? '')
      await executorMessages(deps)
        .toExecutor(request, { ...keyOf(framework, message), data })
        .catch(thrown => {
          // Mesos drops messages that it cannot deliver.
          if (!hasCode(thrown, 'E_NOT_FOUND') && !hasCode(thrown, 'E_UNREACHABLE')) throw thrown
        })
    },
    SHUTDOWN: (request, framework, call) =>
      shutdownExecutor(deps, request, keyOf(framework, mapOf(call.shutdown))),
  }
}

/** Forwards the executors' framework messages to the scheduler until the signal aborts. */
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
