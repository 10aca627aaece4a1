/** Connects a client with a container's own command, which may start later. */
import type { Duplex } from 'node:stream'
import { isEnded, type PodId } from '../../../../scheduler/index.ts'
import { send } from '../../../api/http/send.ts'
import { openSessionFor } from '../../../api/operations/sessions.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { failureOf } from '../../../diagnostics/errors.ts'
import type { Session } from '../../../runtime/session.ts'
import type { Container } from '../containers/containers.ts'
import { hasFailedToStart } from '../containers/state.ts'
import { framedLines } from '../containers/view-logs.ts'
import type { DockerDeps } from '../deps.ts'
import { type Conversation, converse } from './converse.ts'

/** What a client asks for. */
export type AttachRequest = Pick<Conversation, 'stdin' | 'stdout' | 'stderr'> & {
  readonly detachKeys: Uint8Array
}

export type AttachOptions = AttachRequest & {
  /** The log entry after which the next start counts. */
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
 * As engines do: the end of the input ends that of a command which takes input once. From a terminal, or a command that takes more input
 * later, the client is detached then.
 */
export const shapeOf = ({ spec }: Container, { detachKeys, ...streams }: AttachRequest): Conversation => {
  const tty = spec?.tty === true
  if (!streams.stdin || spec?.stdin === undefined) return { ...streams, tty, inputEnds: 'nothing' }
  if (tty) return { ...streams, tty, inputEnds: 'conversation', detachKeys }
  return spec.stdin === 'once' ? { ...streams, tty } : { ...streams, tty, inputEnds: 'conversation' }
}

/** What the container has printed so far. */
export const sendEarlierOutput = async (
  { operations }: DockerDeps,
  request: ApiRequest,
  { pod, containerName, spec }: Container,
  connection: Duplex,
  { stdout, stderr }: AttachRequest,
): Promise<void> => {
  const target = { pods: () => [pod], isOnePod: true }
  const asked = { target, container: containerName, follow: false, tail: null }
  const form = { stdout, stderr, timestamps: false, details: null, sinceMs: null, untilMs: null }
  const lines = await operations.logs.read.run(request, asked)
  for await (const bytes of framedLines(lines, { ...form, hasFrames: spec?.tty !== true }))
    await send(connection, bytes)
}

/**
 * Clients attach before they start a container, and want its output from the first byte on. The session opens while the container
 * starts: a short command may have ended, and its container may be removed, before this node learns of either.
 */
export const attachToNext = async (
  deps: DockerDeps,
  request: ApiRequest,
  versions: AsyncIterable<Container | null>,
  connection: Duplex,
  { index, ...wanted }: AttachOptions,
): Promise<void> => {
  /** Older nodes open sessions only with what has begun. */
  let refusing: PodId | null = null
  for await (const next of versions) {
    if (next === null) return
    const { pod, status } = next
    if (pod.createdIndex <= index) continue
    const hasBegun = status !== null && status.state !== 'waiting'
    if (hasFailedToStart(next) || (!hasBegun && isEnded(pod.state))) return
    if (!hasBegun && refusing === pod.id) continue
    try {
      const session = await open(deps, request, next, true)
      return void (await converse(session, connection, shapeOf(next, wanted)))
    } catch (thrown) {
      if (hasBegun || failureOf(thrown).code !== 'E_CONFLICT') throw thrown
      refusing = pod.id
    }
  }
}
