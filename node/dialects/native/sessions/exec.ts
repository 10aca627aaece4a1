/** Routes that open an exec, debug or attach session with a container, on whichever node the pod runs. */
import type { Duplex } from 'node:stream'
import { isEnded, type Pod } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { send } from '../../../api/http/send.ts'
import type { DocumentReader } from '../../../api/manifests/document-reader.ts'
import { openSessionFor, SESSION_ACCESS, type SessionsDeps } from '../../../api/operations/sessions.ts'
import type { Takeover } from '../../../api/requests/reply.ts'
import { type ApiRequest, readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { conflict, Failure, failureOf, invalidField } from '../../../diagnostics/errors.ts'
import type { Session, SessionRequest } from '../../../runtime/session.ts'
import { route } from '../routes/endpoint.ts'
import { decodeFrames, encodeFailure, encodeFrame } from '../schema/frames.ts'
import { DEBUG_IMAGE, SESSION_PROTOCOL } from '../schema/sessions.ts'
import { checkTarget, podTarget } from '../views/target.ts'

export const sessionRoutes = (deps: DialectDeps): readonly Route[] => {
  const open = (request: ApiRequest, spec: SessionRequest) => openFrames(deps, request, spec)

  return [
    route('POST', '/exec/:target', SESSION_ACCESS.exec, async (request, { target = '' }) => {
      checkUpgrade(request, 'tutti exec')
      const fields = await readFields(request, ['command', 'container', 'env', 'user', 'workingDir', 'tty'])
      const [user, workingDir] = [fields.textOrNull('user'), fields.textOrNull('workingDir')]
      if (fields.texts('command').length === 0)
        throw invalidField('command', 'command must be a list of strings')
      return open(request, {
        type: 'exec',
        ...parseCommand(fields, pickPod(deps, request, target)),
        ...(user === null ? {} : { user }),
        ...(workingDir === null ? {} : { workingDir }),
      })
    }),
    route('POST', '/debug/:target', SESSION_ACCESS.debug, async (request, { target = '' }) => {
      checkUpgrade(request, 'tutti debug')
      const fields = await readFields(request, ['image', 'command', 'container', 'env', 'tty'])
      const image = fields.textOrNull('image') ?? DEBUG_IMAGE
      return open(request, { type: 'debug', image, ...parseCommand(fields, pickPod(deps, request, target)) })
    }),
    route('POST', '/attach/:target', SESSION_ACCESS.attach, async (request, { target = '' }) => {
      checkUpgrade(request, 'tutti attach')
      const fields = await readFields(request, ['container', 'fromStart'])
      const [container, fromStart] = [fields.textOrNull('container'), fields.flag('fromStart')]
      return open(request, { type: 'attach', pod: pickPod(deps, request, target).id, container, fromStart })
    }),
  ]
}

/** Opens a session whose frames travel on the request's connection. */
export const openFrames = async (
  deps: SessionsDeps,
  request: ApiRequest,
  spec: SessionRequest,
): Promise<Takeover> => {
  const session = await openSessionFor(deps, request, spec)
  return {
    status: 101,
    headers: { 'tutti-pod': spec.pod },
    connect: connection => relay(session, connection),
  }
}

/** Throws E_USAGE unless the request has the upgrade header. `command` is the CLI command to suggest. */
export const checkUpgrade = ({ headers }: ApiRequest, command: string): void => {
  if (headers.upgrade?.toLowerCase() === SESSION_PROTOCOL) return
  throw new Failure('E_USAGE', {
    message: `this request needs the header "upgrade: ${SESSION_PROTOCOL}"`,
    why: 'input and output travel on its connection',
    try: command,
  })
}

/** Picks one pod of the target, preferring a running one, so that `exec web` works with several replicas. */
export const pickPod = ({ gateway }: DialectDeps, request: ApiRequest, target: string): Pod => {
  const state = gateway.state()
  checkTarget(state, target, request.caller)
  const pods = podTarget(state, target).pods(state)
  const pod =
    pods.find(each => each.state === 'running') ?? pods.find(each => !isEnded(each.state)) ?? pods[0]
  if (pod !== undefined) return pod
  throw conflict({ message: `${target} has no pod now`, try: `tutti explain ${target}` })
}

const parseCommand = (fields: DocumentReader, pod: Pod) => ({
  pod: pod.id,
  container: fields.textOrNull('container'),
  command: fields.texts('command'),
  env: fields.textMap('env'),
  tty: fields.flag('tty'),
})

/** Relays frames in both directions until the session ends or the client disconnects. */
export const relay = async (session: Session, connection: Duplex): Promise<void> => {
  const input = async (): Promise<void> => {
    for await (const frame of decodeFrames(connection)) await session.write(frame)
  }
  // The end of stdin is sent as a frame, so a closed connection means that the client has disconnected.
  void input()
    .catch(() => undefined)
    .then(() => session.close())
  connection.once('close', () => session.close())
  try {
    for await (const frame of session.frames) await send(connection, encodeFrame(frame))
  } catch (thrown) {
    await send(connection, encodeFailure(failureOf(thrown)))
  } finally {
    session.close()
  }
}
