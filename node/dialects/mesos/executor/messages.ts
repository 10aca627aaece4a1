/**
 * Messages between a framework and its executors. They pass through the nodes that both are connected to, and nobody keeps them: as with
 * Mesos, a framework sends again what was lost.
 */
import type { NodeId } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { createNotifier } from '../../../async/stream.ts'
import { notFound } from '../../../diagnostics/errors.ts'
import { ownRequest } from '../../../peers/forwarding.ts'
import { WAITING_DATA_LENGTH_MAX } from '../messages/limits.ts'
import { findExecutor } from './rows.ts'
import { EXECUTOR_PATH } from './tokens.ts'

/** `data`: as base64. */
export type ExecutorMessage = {
  /** Its namespace. */
  readonly framework: string
  readonly executorId: string
  readonly agentId: string
  readonly data: string
}

/** For each listener that is slow. The oldest are dropped first. */
const WAITING_MAX = 1_000

export const TO_EXECUTOR_PATH = `${EXECUTOR_PATH}/to-executor`
export const TO_FRAMEWORK_PATH = `${EXECUTOR_PATH}/to-framework`

type Listener = { take(message: ExecutorMessage): void }

/** Who is connected to this node. */
class Post {
  readonly #listeners = new Map<string, Set<Listener>>()

  /** False: nobody listens here. */
  deliver(address: string, message: ExecutorMessage): boolean {
    const listeners = this.#listeners.get(address)
    for (const listener of listeners ?? []) listener.take(message)
    return listeners !== undefined
  }

  /** Listens from the call on, not from the first reading. */
  listen(address: string, signal: AbortSignal): AsyncGenerator<ExecutorMessage> {
    const waiting: ExecutorMessage[] = []
    const notifier = createNotifier()
    let dataLength = 0
    const shift = (): ExecutorMessage | undefined => {
      dataLength -= waiting[0]?.data.length ?? 0
      return waiting.shift()
    }
    const own: Listener = {
      take(message) {
        waiting.push(message)
        dataLength += message.data.length
        while (waiting.length > WAITING_MAX || dataLength > WAITING_DATA_LENGTH_MAX) shift()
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
  /** To an executor, on whatever node it runs. Throws E_NOT_FOUND for one that has ended. */
  toExecutor(request: ApiRequest, message: ExecutorMessage): Promise<void>
  /** From the executors of a framework, from the call on until the signal aborts. */
  messagesFrom(framework: string, signal: AbortSignal): AsyncIterable<ExecutorMessage>
  /** For executors. Without a listener on any node it is lost. */
  toFramework(request: ApiRequest, message: ExecutorMessage): Promise<void>
  /** For the stream of one executor: its messages on this node. `name`: of its workload. */
  messagesTo(name: string, signal: AbortSignal): AsyncIterable<ExecutorMessage>
  /** On this node only. False: nobody listens. */
  deliverHere(to: 'executor' | 'framework', message: ExecutorMessage): boolean
}

const posts = new WeakMap<object, ExecutorMessages>()

/** The same for all users of one node. */
export const executorMessages = (deps: DialectDeps): ExecutorMessages => {
  const known = posts.get(deps.gateway) ?? create(deps)
  posts.set(deps.gateway, known)
  return known
}

const create = ({ gateway, peers, node }: DialectDeps): ExecutorMessages => {
  const post = new Post()
  /** Where each framework listened last. */
  const places = new Map<string, string>()

  const nameOf = (message: ExecutorMessage): string | null =>
    findExecutor(gateway.state(), message)?.name ?? null

  const deliverHere: ExecutorMessages['deliverHere'] = (to, message) => {
    if (to === 'framework') return post.deliver(`framework ${message.framework}`, message)
    const name = nameOf(message)
    return name !== null && post.deliver(`executor ${name}`, message)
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
          why: 'it has ended, or was never started there',
        })
      // One that is not connected yet gets nothing, as with Mesos.
      if (agentId === node.id) deliverHere('executor', message)
      else await sendTo(request, agentId, TO_EXECUTOR_PATH, message)
    },
    async toFramework(request, message) {
      if (deliverHere('framework', message)) return
      const { framework } = message
      const send = (id: string): Promise<boolean> =>
        sendTo(request, id, TO_FRAMEWORK_PATH, message).catch(() => false)
      const last = places.get(framework)
      if (last !== undefined && (await send(last))) return
      places.delete(framework)
      const others = [...gateway.state().nodes.keys()].filter(id => id !== node.id && id !== last)
      const taken = await Promise.all(others.map(send))
      const place = others.find((_, at) => taken[at])
      if (place !== undefined) places.set(framework, place)
    },
    messagesFrom: (framework, signal) => post.listen(`framework ${framework}`, signal),
    messagesTo: (name, signal) => post.listen(`executor ${name}`, signal),
  }
}
