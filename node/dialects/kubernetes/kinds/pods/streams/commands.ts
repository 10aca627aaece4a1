/**
 * The pod subresources `exec` and `attach`. Upgrades the request to WebSocket or SPDY, opens a session on the pod's
 * node, and relays the streams between the two.
 */

import { isEnded, type Pod } from '../../../../../../scheduler/index.ts'
import { handshake, wantsWebSocket } from '../../../../../api/http/websocket/handshake.ts'
import { openSessionFor, SESSION_ACCESS } from '../../../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../../../api/requests/request.ts'
import type { Handler, Method, Params, RouteResult } from '../../../../../api/requests/route.ts'
import { Failure, failureOf } from '../../../../../diagnostics/errors.ts'
import type { Session, SessionRequest } from '../../../../../runtime/session.ts'
import { badRequest, StatusFailure } from '../../../core/errors.ts'
import type { KubernetesDeps, Subresource } from '../../../core/kind.ts'
import { debugSessionOf } from '../debug/session.ts'
import type { Outcome, StreamClient, StreamFlags } from './client.ts'
import { parseBool } from './parameters.ts'
import { SPDY_PROTOCOLS, spdyClient } from './spdy/client.ts'
import { spdyHeaders, spdyProtocol, wantsSpdy } from './spdy/handshake.ts'
import { wireOf } from './spdy/wire.ts'
import { containerOfRequest, podOfRequest } from './target.ts'
import { CHANNEL_PROTOCOLS, channelClient } from './websocket/client.ts'

type RelayOptions = StreamFlags & {
  /** If true, the client's stdin EOF is not forwarded, and the process's stdin stays open. */
  readonly keepsInput: boolean
  /** Completes the message "error …" that the client sees when the session fails. */
  readonly action: string
  /** False for attach, which reports only that the process exited. Clients read the exit code from the pod's status. */
  readonly hasExitCode: boolean
}

/**
 * Relays streams until the session ends. Never throws: the HTTP response has been sent, so errors go to the client's
 * error stream.
 */
const relay = async (
  client: StreamClient,
  open: () => Promise<Session>,
  options: RelayOptions,
): Promise<void> => {
  const failed = (thrown: unknown): Outcome => {
    const { message, why } = failureOf(thrown)
    const cause = why === undefined ? '' : `: ${why}`
    return { type: 'failure', message: `error ${options.action}: ${message}${cause}` }
  }
  await client.finish(await passFrames(client, open, options).catch(failed))
}

const passFrames = async (
  client: StreamClient,
  open: () => Promise<Session>,
  options: RelayOptions,
): Promise<Outcome> => {
  const session = await open()
  void passInput(client, session, options).catch(() => session.close())
  for await (const frame of session.frames) {
    if (frame.type === 'exit') return outcomeOf(frame.code, options)
    if (frame.type === 'data' && frame.stream !== 'stdin' && options[frame.stream])
      await client.send(frame.stream, frame.bytes)
  }
  throw new Failure('E_UNREACHABLE', 'the session closed before the command exited')
}

const outcomeOf = (code: number | null, { hasExitCode }: RelayOptions): Outcome => {
  if (!hasExitCode) return { type: 'exit', code: 0 }
  if (code === null) throw new Failure('E_CONFLICT', 'the command exited with an unknown exit code')
  return { type: 'exit', code }
}

const passInput = async (
  { input }: StreamClient,
  session: Session,
  { stdin, keepsInput }: RelayOptions,
): Promise<void> => {
  if (!stdin && !keepsInput) await session.write({ type: 'end', stream: 'stdin' })
  for await (const frame of input) if (frame.type !== 'end' || !keepsInput) await session.write(frame)
  // The client closed or lost the connection.
  session.close()
}

/** Clients upgrade to WebSocket with GET, and to SPDY with POST. */
const METHODS: readonly (readonly [Method, Subresource['verb']])[] = [
  ['GET', 'get'],
  ['POST', 'create'],
]

const forBothMethods = (name: 'exec' | 'attach', handler: Handler): readonly Subresource[] =>
  METHODS.map(([method, verb]) => ({
    name,
    method,
    verb,
    bodyKind: { group: '', version: 'v1', kind: name === 'exec' ? 'PodExecOptions' : 'PodAttachOptions' },
    access: SESSION_ACCESS[name],
    handler,
  }))

export const execStreams = (deps: KubernetesDeps): readonly Subresource[] =>
  forBothMethods('exec', (request, params) => {
    const pod = podOfRequest(deps, request, params)
    const container = containerOfRequest(deps.gateway.state(), request, params, pod)
    const command = request.parameters.command ?? []
    if (command.length === 0) throw badRequest('you must specify at least one command for the container')
    const streams = parseStreams(request)
    const input = { type: 'exec', pod: pod.id, container, command, env: {}, tty: streams.tty } as const
    const executing = { keepsInput: false, action: 'executing command in container', hasExitCode: true }
    return upgrade(deps, request, input, { ...streams, ...executing })
  })

export const attachStreams = (deps: KubernetesDeps): readonly Subresource[] =>
  forBothMethods('attach', (request, params) => {
    const pod = podOfRequest(deps, request, params)
    const { container: named = '' } = request.query
    const debug = debugSessionOf(deps, request, pod, { name: params.name!, container: named })
    const attaching = { keepsInput: false, action: 'attaching to container', hasExitCode: false }
    if (debug !== null)
      return upgrade(deps, request, debug.input, { ...parseStreams(request), ...attaching }, debug.recordExit)
    const container = containerOfRequest(deps.gateway.state(), request, params, pod)
    const streams = parseStreams(request)
    const status = pod.containers.find(({ name }) => name === container)
    if (isEnded(pod.state) || (status !== undefined && status.state !== 'running'))
      throw notAttachable(container, params)
    const ageMs = deps.clock.wallMs() - (status?.startedAtMs ?? 0)
    const input = { type: 'attach', pod: pod.id, container, fromStart: ageMs < FRESH_MS } as const
    const keepsInput = !endsWithClient(deps, pod, container, streams)
    return upgrade(deps, request, input, { ...streams, ...attaching, keepsInput })
  })

/**
 * Attaching to a container younger than this replays its output from the start. `kubectl run` attaches only after it
 * sees the container running, and would miss the output of a short command. On Kubernetes such a command has exited
 * before its start is reported, so kubectl reads the logs instead.
 */
const FRESH_MS = 5_000

/** The kubelet's error message, on which `kubectl run` falls back to reading the logs. */
const notAttachable = (container: string, { name = '', namespace = '' }: Params): StatusFailure =>
  new StatusFailure(404, `container ${container} not found in pod ${name}_${namespace}`)

/** With `stdinOnce`, the first attached client's EOF closes the container's stdin. */
const endsWithClient = (
  { gateway }: KubernetesDeps,
  { workload }: Pod,
  container: string,
  { stdin, tty }: StreamFlags,
): boolean => {
  const specs = gateway.state().workloads.get(workload)?.spec.pod.containers ?? []
  return stdin && !tty && specs.find(({ name }) => name === container)?.stdin === 'once'
}

const parseStreams = (request: ApiRequest): StreamFlags => {
  const tty = parseBool(request, 'tty')
  const [stdin, stdout] = [parseBool(request, 'stdin'), parseBool(request, 'stdout')]
  const stderr = parseBool(request, 'stderr') && !tty
  if (!stdin && !stdout && !stderr) throw badRequest('you must specify at least 1 of stdin, stdout, stderr')
  return { stdin, stdout, stderr, tty }
}

/** Upgrades the connection. Opens the session only afterwards, so that the client receives any error. */
const upgrade = async (
  deps: KubernetesDeps,
  request: ApiRequest,
  input: SessionRequest,
  options: RelayOptions,
  opened: (open: () => Promise<Session>) => Promise<Session> = open => open(),
): Promise<RouteResult> => {
  const serve = (client: StreamClient): Promise<void> =>
    relay(client, () => opened(() => openSessionFor(deps, request, input)), options)
  if (wantsWebSocket(request)) {
    const { protocol, accept } = await handshake(request, CHANNEL_PROTOCOLS)
    return accept(socket => serve(channelClient(socket, protocol, options, request.headers['user-agent'])))
  }
  if (!wantsSpdy(request)) throw badRequest('Upgrade request required')
  const protocol = spdyProtocol(request, SPDY_PROTOCOLS)
  const spdyOptions = { protocol, requested: options, clock: deps.clock, signal: request.signal }
  return {
    status: 101,
    headers: spdyHeaders(protocol),
    async connect(connection) {
      const client = await spdyClient(wireOf(connection), spdyOptions)
      if (client !== null) await serve(client)
    },
  }
}
