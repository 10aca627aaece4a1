/**
 * Opens interactive sessions (exec, attach, port-forward and others) with containers on any node, and serves the
 * sessions that other nodes open with local containers.
 */
import type { State } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { Failure, failureMessageOf, failureOf } from '../diagnostics/errors.ts'
import type { Frame, Session, SessionRequest } from '../runtime/session.ts'
import type { Pipe, Transport } from '../transport/transport.ts'
import { createSessionChannel, type SessionChannel } from './session-channel.ts'
import { sessionRequestOf } from './session-message.ts'

/** The timeout for reaching the node. It does not cover the time that the node needs to open the session. */
const REACH_TIMEOUT_MS = 5_000

/**
 * Opens a session with a container on any node. Aborting the signal closes the session. Throws Failure: E_NOT_FOUND (no
 * such pod or container), E_CONFLICT (the container is not running), E_UNREACHABLE, E_VERSION, or the runtime's own
 * error.
 */
export type OpenSession = (
  request: SessionRequest,
  options: { readonly signal: AbortSignal },
) => Promise<Session>

export type SessionsDeps = {
  readonly self: string
  readonly state: () => State
  readonly transport: Pick<Transport, 'open' | 'onOpen'>
  /** Opens a session with a container on this node. */
  readonly openLocal: OpenSession
  readonly clock: Clock
}

export const createOpenSession = ({
  self,
  state,
  transport,
  openLocal,
  clock,
}: SessionsDeps): OpenSession => {
  transport.onOpen(async ({ request }) => {
    const parsed = sessionRequestOf(request)
    return pipe => void serve(pipe, signal => openLocal(parsed, { signal }), clock)
  })
  return async (request, options) => {
    const pod = state().pods.get(request.pod)
    if (pod === undefined)
      throw new Failure('E_NOT_FOUND', { message: `there is no pod ${request.pod}`, try: 'tutti ps' })
    if (pod.node === self) return openLocal(request, options)
    const node = state().nodes.get(pod.node)
    const name = node?.name ?? pod.node
    const { signal } = options
    try {
      const pipe = await transport.open(pod.node, request, { timeoutMs: REACH_TIMEOUT_MS, signal })
      return await remoteSession(createSessionChannel(pipe, clock), name, signal)
    } catch (thrown) {
      throw withNodeName(name, failureOf(thrown))
    }
  }
}

const remoteSession = async (
  channel: SessionChannel,
  node: string,
  signal: AbortSignal,
): Promise<Session> => {
  signal.addEventListener('abort', channel.close, { once: true })
  if (signal.aborted) channel.close()
  const messages = channel.messages[Symbol.asyncIterator]()
  const first = await messages.next()
  if (first.done === true || first.value.type !== 'open')
    throw new Failure('E_UNREACHABLE', 'the session was closed while it opened')
  async function* frames(): AsyncGenerator<Frame> {
    try {
      for (;;) {
        const next = await messages.next()
        if (next.done === true) return
        if (next.value.type !== 'open') yield next.value
      }
    } catch (thrown) {
      throw withNodeName(node, failureOf(thrown))
    } finally {
      signal.removeEventListener('abort', channel.close)
      channel.close()
    }
  }
  return { frames: frames(), write: frame => channel.send(frame), close: channel.close }
}

/** Serves a remote session. The calling node closes the pipe after it has read the last frame. */
const serve = async (
  pipe: Pipe,
  open: (signal: AbortSignal) => Promise<Session>,
  clock: Clock,
): Promise<void> => {
  const channel = createSessionChannel(pipe, clock)
  // The session is aborted when the pipe closes, not when its input fails: the command may not have consumed the
  // earlier input yet.
  const session = open(channel.closed)
  const pumpInput = async (): Promise<void> => {
    for await (const message of channel.messages)
      if (message.type !== 'open') await (await session).write(message)
  }
  // The caller has closed the session or disconnected, so the error need not be reported.
  void pumpInput().catch(() => undefined)
  try {
    const { frames } = await session
    await channel.send({ type: 'open' })
    for await (const frame of frames) await channel.send(frame)
  } catch (thrown) {
    await channel.send({ type: 'failure', failure: failureMessageOf(failureOf(thrown)) })
  }
}

const tooOld = (node: string): Failure =>
  new Failure(
    'E_VERSION',
    {
      message: `node ${node} runs an older version of Tutti, which has no sessions with containers`,
      try: `update Tutti on ${node}`,
    },
    { facts: { node } },
  )

/** Adds the node's name to connection failures. Errors that the node itself returned are passed on unchanged. */
const withNodeName = (node: string, failure: Failure): Failure => {
  if (failure.code === 'E_VERSION') return tooOld(node)
  if (failure.code !== 'E_UNREACHABLE' && failure.code !== 'E_TIMEOUT') return failure
  return new Failure(
    'E_UNREACHABLE',
    { message: `the session with node ${node} broke`, why: failure.message, try: 'tutti nodes' },
    { facts: { node }, cause: failure },
  )
}
