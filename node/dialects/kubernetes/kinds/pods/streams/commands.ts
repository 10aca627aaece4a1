/** `kubectl exec` and `kubectl attach`: conversations with a command in a container. */

import { isEnded, type Pod } from '../../../../../../scheduler/index.ts'
import { handshake, wantsWebSocket } from '../../../../../api/http/websocket/handshake.ts'
import { openSessionFor, SESSION_ACCESS } from '../../../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import type { Answer, Handler, Method, Params } from '../../../../../api/requests/route.ts'
import { Failure, failureOf } from '../../../../../diagnostics/errors.ts'
import type { Session, SessionRequest } from '../../../../../runtime/session.ts'
import { badRequest, StatusFailure } from '../../../core/errors.ts'
import type { KubernetesDeps, Subresource } from '../../../core/kind.ts'
import { debugSessionOf } from '../debug/session.ts'
import type { Outcome, StreamClient, Wanted } from './client.ts'
import { boolOf } from './parameters.ts'
import { SPDY_PROTOCOLS, spdyClient } from './spdy/client.ts'
import { spdyHeaders, spdyProtocol, wantsSpdy } from './spdy/handshake.ts'
import { wireOf } from './spdy/wire.ts'
import { containerOfRequest, podOfRequest } from './target.ts'
import { CHANNEL_PROTOCOLS, channelClient } from './websocket/client.ts'

type Conversation = Wanted & {
  /** The end of this client's input is not that of the command. */
  readonly keepsInput: boolean
  /** Completes "error …", which the client sees when the session breaks. */
  readonly action: string
  /** Attaching tells only that the command has ended: clients read the exit code from the pod. */
  readonly hasExitCode: boolean
}

/** Until the session ends. Never throws: what goes wrong is told to the client, for the head of the reply has left. */
const converse = async (
  client: StreamClient,
  open: () => Promise<Session>,
  conversation: Conversation,
): Promise<void> => {
  const failed = (thrown: unknown): Outcome => {
    const { message, why } = failureOf(thrown)
    return {
      type: 'failure',
      message: `error ${conversation.action}: ${message}${why === undefined ? '' : `: ${why}`}`,
    }
  }
  await client.finish(await passFrames(client, open, conversation).catch(failed))
}

const passFrames = async (
  client: StreamClient,
  open: () => Promise<Session>,
  conversation: Conversation,
): Promise<Outcome> => {
  const session = await open()
  void passInput(client, session, conversation).catch(() => session.close())
  for await (const frame of session.frames) {
    if (frame.type === 'exit') return outcomeOf(frame.code, conversation)
    if (frame.type === 'data' && frame.stream !== 'stdin' && conversation[frame.stream])
      await client.send(frame.stream, frame.bytes)
  }
  throw new Failure('E_UNREACHABLE', 'the session has ended before the command')
}

const outcomeOf = (code: number | null, { hasExitCode }: Conversation): Outcome => {
  if (!hasExitCode) return { type: 'exit', code: 0 }
  if (code === null) throw new Failure('E_CONFLICT', 'it has ended, and its exit code is not known')
  return { type: 'exit', code }
}

const passInput = async (
  { input }: StreamClient,
  session: Session,
  { stdin, keepsInput }: Conversation,
): Promise<void> => {
  if (!stdin && !keepsInput) await session.write({ type: 'end', stream: 'stdin' })
  for await (const frame of input) if (frame.type !== 'end' || !keepsInput) await session.write(frame)
  // The client has closed the connection, or is gone.
  session.close()
}

/** Clients ask for a WebSocket by GET, and for SPDY by POST. */
const METHODS: readonly (readonly [Method, Subresource['verb']])[] = [
  ['GET', 'get'],
  ['POST', 'create'],
]

const both = (name: 'exec' | 'attach', handler: Handler): readonly Subresource[] =>
  METHODS.map(([method, verb]) => ({
    name,
    method,
    verb,
    bodyKind: { group: '', version: 'v1', kind: name === 'exec' ? 'PodExecOptions' : 'PodAttachOptions' },
    access: SESSION_ACCESS[name],
    handler,
  }))

export const execStreams = (deps: KubernetesDeps): readonly Subresource[] =>
  both('exec', (request, params) => {
    const pod = podOfRequest(deps, request, params)
    const container = containerOfRequest(deps.gateway.state(), request, params, pod)
    const command = request.parameters.command ?? []
    if (command.length === 0) throw badRequest('you must specify at least one command for the container')
    const wanted = wantedOf(request)
    const asked = { type: 'exec', pod: pod.id, container, command, env: {}, tty: wanted.tty } as const
    const executing = { keepsInput: false, action: 'executing command in container', hasExitCode: true }
    return answer(deps, request, asked, { ...wanted, ...executing })
  })

export const attachStreams = (deps: KubernetesDeps): readonly Subresource[] =>
  both('attach', (request, params) => {
    const pod = podOfRequest(deps, request, params)
    const { container: named = '' } = request.query
    const debug = debugSessionOf(deps, request, pod, { name: params.name!, container: named })
    const attaching = { keepsInput: false, action: 'attaching to container', hasExitCode: false }
    if (debug !== null)
      return answer(deps, request, debug.asked, { ...wantedOf(request), ...attaching }, debug.tellingEnd)
    const container = containerOfRequest(deps.gateway.state(), request, params, pod)
    const wanted = wantedOf(request)
    const status = pod.containers.find(({ name }) => name === container)
    if (isEnded(pod.state) || (status !== undefined && status.state !== 'running'))
      throw notAttachable(container, params)
    const ageMs = deps.clock.wallMs() - (status?.startedAtMs ?? 0)
    const asked = { type: 'attach', pod: pod.id, container, fromStart: ageMs < FRESH_MS } as const
    const keepsInput = !endsWithClient(deps, pod, container, wanted)
    return answer(deps, request, asked, { ...wanted, ...attaching, keepsInput })
  })

/**
 * `kubectl run` attaches once it has seen the container run. What a short command has printed by then is part of what its user waits for. In
 * Kubernetes that is in the logs, because the command has ended before anybody hears of its start.
 */
const FRESH_MS = 5_000

/** In the words of a kubelet. `kubectl run` reads the logs then. */
const notAttachable = (container: string, { name = '', namespace = '' }: Params): StatusFailure =>
  new StatusFailure(404, `container ${container} not found in pod ${name}_${namespace}`)

/** `stdinOnce`: the first client that has given input ends it, too. */
const endsWithClient = (
  { gateway }: KubernetesDeps,
  { workload }: Pod,
  container: string,
  { stdin, tty }: Wanted,
): boolean => {
  const specs = gateway.state().workloads.get(workload)?.spec.pod.containers ?? []
  return stdin && !tty && specs.find(({ name }) => name === container)?.stdin === 'once'
}

const wantedOf = (request: ApiRequest): Wanted => {
  const tty = boolOf(request, 'tty')
  const [stdin, stdout] = [boolOf(request, 'stdin'), boolOf(request, 'stdout')]
  const stderr = boolOf(request, 'stderr') && !tty
  if (!stdin && !stdout && !stderr) throw badRequest('you must specify at least 1 of stdin, stdout, stderr')
  return { stdin, stdout, stderr, tty }
}

/** The session opens when the client is there to hear how it goes. */
const answer = async (
  deps: KubernetesDeps,
  request: ApiRequest,
  asked: SessionRequest,
  conversation: Conversation,
  opened: (open: () => Promise<Session>) => Promise<Session> = open => open(),
): Promise<Answer> => {
  const talk = (client: StreamClient): Promise<void> =>
    converse(client, () => opened(() => openSessionFor(deps, request, asked)), conversation)
  if (wantsWebSocket(request)) {
    const { protocol, accept } = await handshake(request, CHANNEL_PROTOCOLS)
    return accept(socket =>
      talk(channelClient(socket, protocol, conversation, request.headers['user-agent'])),
    )
  }
  if (!wantsSpdy(request)) throw badRequest('Upgrade request required')
  const protocol = spdyProtocol(request, SPDY_PROTOCOLS)
  const options = { protocol, wanted: conversation, clock: deps.clock, signal: request.signal }
  return {
    status: 101,
    headers: spdyHeaders(protocol),
    async connect(connection) {
      const client = await spdyClient(wireOf(connection), options)
      if (client !== null) await talk(client)
    },
  }
}
