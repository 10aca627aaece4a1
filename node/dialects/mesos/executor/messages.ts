/**
 * Framework messages between a scheduler and its executors. The nodes that the two are connected to relay them, and
 * none stores them. As in Mesos, delivery is best effort: the framework resends lost messages.
 */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { createNotifier } from '../../../async/stream.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { ownRequest } from '../../../peers/forwarding.ts'
import { QUEUED_DATA_LENGTH_MAX } from '../messages/limits.ts'
import { type ExecutorKey, findExecutor } from '../model/executors.ts'
import { EXECUTOR_PATH } from './tokens.ts'

/** A framework message. `data` is base64. */
export type ExecutorMessage = ExecutorKey & { readonly data: string }

/** The maximum queue length per slow listener. The oldest messages are dropped first. */
const QUEUED_MAX = 1_000

export const TO_EXECUTOR_PATH = `${EXECUTOR_PATH}/to-executor`
export const TO_FRAMEWORK_PATH = `${EXECUTOR_PATH}/to-framework`

type Listener = { take(message: ExecutorMessage): void }

/** In-memory publish/subscribe for the schedulers and executors that are connected to this node. */
class Broker {
  readonly #listeners = new Map<string, Set<Listener>>()

  /** Returns false if the address has no listener on this node. */
  deliver(address: string, message: ExecutorMessage): boolean {
    const listeners = this.#listeners.get(address)
    for (const listener of listeners ?? []) listener.take(message)
    return listeners !== undefined
  }

  /** Buffers messages from the moment of the call, not from the first read of the generator. */
  listen(address: string, signal: AbortSignal): AsyncGenerator<ExecutorMessage> {
    const queue: ExecutorMessage[] = []
    const notifier = createNotifier()
    let dataLength = 0
    const shift = (): ExecutorMessage | undefined => {
      dataLength -= queue[0]?.data.length ?? 0
      return queue.shift()
    }
    const own: Listener = {
      take(message) {
        queue.push(message)
        dataLength += message.data.length
        while (queue.length > QUEUED_MAX || dataLength > QUEUED_DATA_LENGTH_MAX) shift()
        notifier.notify()
      },
    }
    const listeners = this.#listeners.get(address) ?? new Set()
    this.#listeners.set(address, listeners.add(own))
    const end = (): void => {
      listeners.delete(own)
      if (listeners.size === 0) this.#listeners.delete(address)
      notifier.notify()
    }
    signal.addEventListener('abort', end, { once: true })
    if (signal.aborted) end()
    return (async function* () {
      try {
        while (!signal.aborted) {
          const next = notifier.next()
          const message = shift()
          if (message === undefined) await next
          else yield message
        }
      } finally {
        end()
      }
    })()
  }
}

export type ExecutorMessages = {
  /** Sends a message to an executor on any node. Throws E_NOT_FOUND if the executor has terminated. */
  toExecutor(request: ApiRequest, message: ExecutorMessage): Promise<void>
  /** Yields messages from the framework's executors, from the moment of the call until the signal aborts. */
  messagesFrom(framework: string, signal: AbortSignal): AsyncIterable<ExecutorMessage>
  /** Sends an executor's message to its scheduler. The message is dropped if the scheduler is connected to no node. */
  toFramework(request: ApiRequest, message: ExecutorMessage): Promise<void>
  /** Yields the messages that reach this node for one executor. `name` is the executor's workload name. */
  messagesTo(name: string, signal: AbortSignal): AsyncIterable<ExecutorMessage>
  /** Delivers a message on this node only. Returns false if there is no listener. */
  deliverHere(to: 'executor' | 'framework', message: ExecutorMessage): boolean
}

const relays = new WeakMap<object, ExecutorMessages>()

/** Returns this node's single message relay. */
export const executorMessages = (deps: DialectDeps): ExecutorMessages => {
  const relay = relays.get(deps.gateway) ?? createRelay(deps)
  relays.set(deps.gateway, relay)
  return relay
}

const createRelay = ({ gateway, peers, node }: DialectDeps): ExecutorMessages => {
  const broker = new Broker()
  /** The node that each framework's scheduler was last connected to. */
  const lastNodes = new Map<string, string>()

  const nameOf = (message: ExecutorMessage): string | null =>
    findExecutor(gateway.state(), message)?.name ?? null

  const deliverHere: ExecutorMessages['deliverHere'] = (to, message) => {
    if (to === 'framework') return broker.deliver(`framework ${message.framework}`, message)
    const name = nameOf(message)
    return name !== null && broker.deliver(`executor ${name}`, message)
  }

  const sendTo = async (
    { caller, requestId, signal }: ApiRequest,
    id: string,
    path: string,
    message: ExecutorMessage,
  ): Promise<boolean> => {
    const peer = gateway.state().nodes.get(id as NodeId)
    if (peer === undefined || peer.state !== 'alive') return false
    const head = { method: 'POST', path, caller, requestId: `${requestId}.${id}`, signal }
    return (await peers.forward(peer, ownRequest(head, message))).status === 202
  }

  return {
    deliverHere,
    async toExecutor(request, message) {
      const { agentId, executorId } = message
      if (nameOf(message) === null)
        throw notFound({
          message: `there is no executor ${executorId} on the agent ${agentId}`,
          why: 'it has terminated, or was never started on that agent',
        })
      // As in Mesos, the message is dropped if the executor has not subscribed yet.
      if (agentId === node.id) deliverHere('executor', message)
      else await sendTo(request, agentId, TO_EXECUTOR_PATH, message)
    },
    async toFramework(request, message) {
      if (deliverHere('framework', message)) return
      const { framework } = message
      const send = (id: string): Promise<boolean> =>
        sendTo(request, id, TO_FRAMEWORK_PATH, message).catch(() => false)
      const last = lastNodes.get(framework)
      if (last !== undefined && (await send(last))) return
      lastNodes.delete(framework)
      const others = [...gateway.state().nodes.keys()].filter(id => id !== node.id && id !== last)
      const delivered = await Promise.all(others.map(send))
      const receiver = others.find((_, at) => delivered[at])
      if (receiver !== undefined) lastNodes.set(framework, receiver)
    },
    messagesFrom: (framework, signal) => broker.listen(`framework ${framework}`, signal),
    messagesTo: (name, signal) => broker.listen(`executor ${name}`, signal),
  }
}
