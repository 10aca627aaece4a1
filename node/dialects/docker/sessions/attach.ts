/** Attaches a client to a container's main process, which may not have started yet. */
import type { Duplex } from 'node:stream'
import { isEnded, type PodId } from '../../../../scheduler/index.ts'
import { send } from '../../../api/http/send.ts'
import { openSessionFor } from '../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { failureOf } from '../../../diagnostics/errors.ts'
import type { Session } from '../../../runtime/session.ts'
import { framedLines } from '../containers/view-logs.ts'
import type { Container } from '../model/containers.ts'
import { hasFailedToStart } from '../model/state.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { pipeSession, type StreamConfig } from '../protocol/hijack.ts'

/** The streams and detach keys that the client requests. */
export type AttachRequest = Pick<StreamConfig, 'stdin' | 'stdout' | 'stderr'> & {
  readonly detachKeys: Uint8Array
}

export type AttachOptions = AttachRequest & {
  /** Only a pod that is created after this log index counts as the next start. */
  readonly index: number
}

export const open = (
  deps: DockerDeps,
  request: ApiRequest,
  { pod, containerName }: Container,
  fromStart: boolean,
): Promise<Session> =>
  openSessionFor(deps, request, { type: 'attach', pod: pod.id, container: containerName, fromStart })

/**
 * Decides what the end of the client's input does, as Docker does. With `StdinOnce` and no TTY, it closes the process's
 * stdin. With a TTY, or if stdin stays open, it detaches the client.
 */
export const streamsOf = ({ spec }: Container, { detachKeys, ...streams }: AttachRequest): StreamConfig => {
  const tty = spec?.tty === true
  if (!streams.stdin || spec?.stdin === undefined) return { ...streams, tty, inputEnds: 'nothing' }
  if (tty) return { ...streams, tty, inputEnds: 'session', detachKeys }
  return spec.stdin === 'once' ? { ...streams, tty } : { ...streams, tty, inputEnds: 'session' }
}

/** Sends the container's existing logs. */
export const sendEarlierOutput = async (
  { operations }: DockerDeps,
  request: ApiRequest,
  { pod, containerName, spec }: Container,
  connection: Duplex,
  { stdout, stderr }: AttachRequest,
): Promise<void> => {
  const target = { pods: () => [pod], isOnePod: true }
  const query = { target, container: containerName, follow: false, tail: null }
  const form = { stdout, stderr, timestamps: false, details: null, sinceMs: null, untilMs: null }
  const lines = await operations.logs.read.run(request, query)
  for await (const bytes of framedLines(lines, { ...form, hasFrames: spec?.tty !== true }))
    await send(connection, bytes)
}

/**
 * Attaches to the container's next start. Clients attach before they start a container, and expect all of its output.
 * The session opens during the start, because a short command may exit, and its container be removed, before this node
 * learns of either.
 */
export const attachToNext = async (
  deps: DockerDeps,
  request: ApiRequest,
  versions: AsyncIterable<Container | null>,
  connection: Duplex,
  { index, ...streams }: AttachOptions,
): Promise<void> => {
  /** The pod whose node rejected an early attach. Older nodes open sessions only for started containers. */
  let rejectedPod: PodId | null = null
  for await (const next of versions) {
    if (next === null) return
    const { pod, status } = next
    if (pod.createdIndex <= index) continue
    const hasStarted = status !== null && status.state !== 'waiting'
    if (hasFailedToStart(next) || (!hasStarted && isEnded(pod.state))) return
    if (!hasStarted && rejectedPod === pod.id) continue
    try {
      const session = await open(deps, request, next, true)
      return void (await pipeSession(session, connection, streamsOf(next, streams)))
    } catch (thrown) {
      if (hasStarted || failureOf(thrown).code !== 'E_CONFLICT') throw thrown
      rejectedPod = pod.id
    }
  }
}
