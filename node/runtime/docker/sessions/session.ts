/** Opens each type of session (exec, attach, copy, signal, port-forward and so on) with an engine's container. */
import { Readable } from 'node:stream'
import type { Clock } from '../../../async/clock.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { getArchive } from '../../engine/calls.ts'
import { type Engine, EngineRefusal, failureOfRefusal } from '../../engine/client.ts'
import type { ContainerKey, ContainerState } from '../../runtime.ts'
import type { Frame, Session, SessionRequest } from '../../session.ts'
import { noPort } from '../../sessions/failures.ts'
import { forwardTo } from '../../sessions/forward.ts'
import { streamFrames } from '../../sessions/frames.ts'
import { inputBytes } from '../../sessions/input.ts'
import { listFrames } from '../../sessions/process-list.ts'
import { doneScript, type Script, scriptedSession } from '../../sessions/scripted-session.ts'
import type { Images } from '../images/store.ts'
import { attachTo, openCommand } from './command-session.ts'
import { openDebug } from './debug.ts'
import type { EarlyOutput } from './early-output.ts'

/** The engine responds only after it has received all files, however large. */
const UPLOAD_DEADLINE_MS = 24 * 3_600_000
/** The engine's status for an unknown signal. */
const BAD_REQUEST = 400

export type SessionOptions = {
  readonly key: ContainerKey
  /**
   * Returns the address and ports at which the container is reachable (`probe`), and the ports that it listens on by
   * name (`own`).
   */
  readonly fetchPorts: () => Promise<{
    readonly probe: ContainerState['probe']
    readonly own: Readonly<Record<string, number>>
  }>
  readonly early: EarlyOutput
  readonly images: Pick<Images, 'ensure' | 'referenceOf'>
  readonly clock: Clock
  readonly signal: AbortSignal
}

export const openSession = async (
  engine: Engine,
  containerId: string,
  request: SessionRequest,
  options: SessionOptions,
): Promise<Session> => {
  switch (request.type) {
    case 'exec':
      return openCommand(engine, containerId, request, options)
    case 'attach':
      return attachTo(engine, containerId, request, options)
    case 'archive':
      return scriptedSession(await archiveScript(engine, containerId, request.path), options.signal)
    case 'extract':
      return scriptedSession(extractScript(engine, containerId, request.path), options.signal)
    case 'debug':
      return openDebug(engine, containerId, request, options)
    case 'processes':
      return scriptedSession(await processesScript(engine, containerId, request.psArgs), options.signal)
    case 'signal':
    case 'pause':
    case 'unpause':
      return scriptedSession(await signalScript(engine, containerId, request), options.signal)
    case 'port-forward':
      return forward(request.port, options)
  }
}

/** An undeclared port can be forwarded only if the container's own address is reachable. */
const forward = async (port: number, { key, fetchPorts, signal }: SessionOptions): Promise<Session> => {
  const { probe, own } = await fetchPorts()
  const name = Object.keys(own).find(each => own[each] === port)
  const target = name === undefined ? (probe.isProxied ? undefined : port) : probe.ports[name]
  if (target === undefined) throw noPort(key, port, Object.values(own))
  return forwardTo({ address: probe.address, port: target, ownPort: port, podName: key.podName }, signal)
}

/** The engine runs `ps` on its own machine. */
const processesScript = async (engine: Engine, containerId: string, psArgs: string): Promise<Script> => {
  const listed = await engine
    .call('list processes', abortSignal =>
      engine.docker.getContainer(containerId).top({ ps_args: psArgs, abortSignal }),
    )
    .catch(thrown => {
      if (!(thrown instanceof EngineRefusal)) throw thrown
      const text = { message: 'the processes cannot be listed', why: thrown.message }
      throw new Failure('E_INVALID', text, { facts: { psArgs }, cause: thrown })
    })
  return () => listFrames({ titles: listed.Titles, rows: listed.Processes ?? [] })
}

/** Signals a container's main process, or pauses or unpauses all its processes. */
const signalScript = async (
  engine: Engine,
  containerId: string,
  request: Extract<SessionRequest, { readonly type: 'signal' | 'pause' | 'unpause' }>,
): Promise<Script> => {
  const container = engine.docker.getContainer(containerId)
  await engine
    .call(`${request.type} a container`, abortSignal => {
      if (request.type === 'signal') return container.kill({ signal: request.signal, abortSignal })
      return request.type === 'pause' ? container.pause({ abortSignal }) : container.unpause({ abortSignal })
    })
    .catch(thrown => {
      if (!(thrown instanceof EngineRefusal)) throw thrown
      const code = thrown.status === BAD_REQUEST ? 'E_INVALID' : 'E_CONFLICT'
      throw new Failure(code, thrown.message, { cause: thrown })
    })
  return doneScript
}

/** The engine confines all paths and symlinks to the container. */
const archiveScript = async (engine: Engine, containerId: string, path: string): Promise<Script> => {
  const archive = await getArchive(engine, 'copy files', containerId, path).catch(thrown => {
    throw copyFailure(thrown, path)
  })
  return async function* (): AsyncGenerator<Frame> {
    yield* streamFrames('stdout', archive)
    yield { type: 'exit', code: 0 }
  }
}

const extractScript = (engine: Engine, containerId: string, path: string): Script =>
  async function* (input, signal) {
    const archive = Readable.from(inputBytes(input))
    const stop = () => archive.destroy(new Error('the copy was cancelled'))
    signal.addEventListener('abort', stop, { once: true })
    try {
      await engine.call({ what: 'copy files', withinMs: UPLOAD_DEADLINE_MS }, abortSignal =>
        engine.docker.getContainer(containerId).putArchive(archive, { path, abortSignal }),
      )
    } catch (thrown) {
      if (signal.aborted) return
      throw copyFailure(thrown, path)
    } finally {
      signal.removeEventListener('abort', stop)
      archive.destroy()
    }
    yield { type: 'exit', code: 0 }
  }

const copyFailure = (thrown: unknown, path: string): Error => {
  if (!(thrown instanceof EngineRefusal)) return failureOfRefusal(thrown, 'copy files')
  const code = thrown.status === 404 ? 'E_NOT_FOUND' : thrown.status < 500 ? 'E_INVALID' : 'E_INTERNAL'
  const text = { message: `${path} cannot be copied`, why: thrown.message }
  return new Failure(code, text, { facts: { path }, cause: thrown })
}
