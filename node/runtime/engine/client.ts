/** Calls one engine with dockerode: a deadline for every call, and errors as Failures. */
import type { Duplex, Readable } from 'node:stream'
import { inspect } from 'node:util'
import type Dockerode from 'dockerode'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import { type EngineAddress, engineAddressOf } from './address.ts'
import { versionedDial } from './dial.ts'
import { createKeepAliveAgent } from './http.ts'
import { createStreamGuard } from './stream-guard.ts'

/** Describes a call for error messages, as a verb phrase. The timeout defaults to 10 seconds. */
export type Task = string | { readonly what: string; readonly withinMs: number }
type OpenStream = (abortSignal: AbortSignal) => Promise<NodeJS.ReadableStream>

export type Engine = {
  readonly docker: Dockerode
  readonly socket: string
  /**
   * Makes one engine call. `act` must pass the signal on. Throws E_RUNTIME_UNAVAILABLE on a timeout or connection
   * error, and EngineRefusal on an error status.
   */
  call<T>(task: Task, act: (abortSignal: AbortSignal) => Promise<T>): Promise<T>
  /** Like `call`, for a streaming response. The stream fails with E_RUNTIME_UNAVAILABLE if the engine dies or hangs. */
  stream(task: Task, act: OpenStream): Promise<Readable>
  /** Like `stream`, for a hijacked connection. Ending the input leaves the output open. */
  duplex(task: Task, act: OpenStream): Promise<{ readonly input: Duplex; readonly output: Readable }>
  close(): void
}

/** An error response from the engine. The docker runtime translates it into a Failure before it reaches a caller. */
export class EngineRefusal extends Error {
  readonly status: number

  constructor(status: number, reason: string) {
    super(reason)
    this.name = 'EngineRefusal'
    this.status = status
  }
}

const TIMEOUT_MS = 10_000
const PING = { what: 'respond to a ping', withinMs: 3_000 }

/** Imports dockerode lazily, because it is slow to load and most commands never need it. */
export const connectEngine = async (target: string | EngineAddress): Promise<Engine> => {
  const { default: Docker } = await import('dockerode')
  const address = typeof target === 'string' ? engineAddressOf(target) : target
  const socket = address.text
  const agent = createKeepAliveAgent(address)
  // dockerode formats the agent for its debug log on every call. With many open connections, that takes longer than the
  // call itself.
  Object.assign(agent, { [inspect.custom]: () => 'Agent' })
  const protocol = address.tls === null ? 'http' : 'https'
  const options = { host: '', ...address.target, ...address.tls, protocol, agent }
  const docker = withoutDockerHost(() => new Docker(options as Dockerode.DockerOptions))
  docker.modem.dial = versionedDial(docker.modem.dial.bind(docker.modem))

  const call: Engine['call'] = async (task, act) => {
    const { what, withinMs } = typeof task === 'string' ? { what: task, withinMs: TIMEOUT_MS } : task
    const deadline = new AbortController()
    const { promise: late, reject } = Promise.withResolvers<never>()
    // The signal aborts most calls. The race with `late` enforces the timeout for the rest.
    const timer = setTimeout(() => {
      reject(unavailable(socket, `no response within ${withinMs} ms to a request to ${what}`))
      deadline.abort()
    }, withinMs)
    try {
      return await Promise.race([act(deadline.signal), late])
    } catch (thrown) {
      throw translated(socket, thrown)
    } finally {
      clearTimeout(timer)
    }
  }

  const ping = docker.ping as (options: { abortSignal: AbortSignal }) => Promise<unknown>
  const guard = createStreamGuard(() => call(PING, abortSignal => ping.call(docker, { abortSignal })))
  const watched = (stream: Readable) => guard.watched(stream, thrown => translated(socket, thrown))
  return {
    docker,
    socket,
    call,
    stream: async (task, act) => watched((await call(task, act)) as Readable),
    async duplex(task, act) {
      const input = (await call(task, act)) as Duplex
      return { input, output: watched(input) }
    },
    close: () => agent.destroy(),
  }
}

/**
 * Hides DOCKER_HOST from dockerode, which would read defaults from the environment and fail if a TLS file is missing.
 */
const withoutDockerHost = <T>(act: () => T): T => {
  const { DOCKER_HOST: host } = process.env
  delete process.env.DOCKER_HOST
  try {
    return act()
  } finally {
    if (host !== undefined) process.env.DOCKER_HOST = host
  }
}

const translated = (socket: string, thrown: unknown): Error => {
  if (thrown instanceof Failure || thrown instanceof EngineRefusal) return thrown
  const response = thrown as { statusCode?: unknown; json?: { message?: unknown } }
  if (typeof response.statusCode !== 'number') return unavailable(socket, messageOf(thrown), thrown)
  const reason = typeof response.json?.message === 'string' ? response.json.message : messageOf(thrown)
  return new EngineRefusal(response.statusCode, reason.trim())
}

export const unavailable = (socket: string, why: string, cause?: unknown): Failure =>
  new Failure(
    'E_RUNTIME_UNAVAILABLE',
    {
      message: `The container engine at ${socket} does not respond.`,
      why,
      try: why.includes('EACCES')
        ? `add the node's user to the group that owns ${socket}`
        : 'systemctl start docker, name another socket with --docker-socket PATH, or use --runtime process',
    },
    { facts: { socket }, cause },
  )

/**
 * Maps an engine error to the runtime's error codes. An unrecognised error becomes E_INTERNAL with the engine's
 * message.
 */
export const failureOfRefusal = (thrown: unknown, what: string): Error => {
  if (!(thrown instanceof EngineRefusal)) return thrown as Error
  const error = thrown.message
  if (
    /port is already allocated|address already in use|failed to bind host port|cannot expose port/i.test(
      error,
    )
  )
    return new Failure(
      'E_PORT_IN_USE',
      { message: `A port to publish is in use.`, why: error },
      { facts: portIn(error), cause: thrown },
    )
  if (/no such image/i.test(error))
    return new Failure('E_IMAGE_MISSING', { message: 'The image is gone.', why: error }, { cause: thrown })
  const missing = /bind source path does not exist: (.*)/.exec(error)?.[1]
  if (missing !== undefined)
    return new Failure(
      'E_COMMAND_INVALID',
      {
        message: `The container engine cannot mount ${missing}: it is not there.`,
        why: error,
        try: 'create it on the node. An engine in a virtual machine or container sees other files than the node',
      },
      { facts: { path: missing }, cause: thrown },
    )
  const command = invalidCommand(error)
  if (command !== null)
    return new Failure('E_COMMAND_INVALID', { message: command, why: error }, { cause: thrown })
  const text = { message: `The container engine failed to ${what}.`, why: error }
  return new Failure('E_INTERNAL', text, { cause: thrown })
}

/**
 * Whether `Init` was requested but the engine's machine lacks the init binary: tini for Docker, catatonit for Podman.
 */
export const isInitMissing = (thrown: unknown): boolean =>
  thrown instanceof EngineRefusal &&
  /"docker-init": executable file not found|container-init binary not found/.test(thrown.message)

/** Docker responds with status 409, and Podman with 500. */
export const isNameTaken = (thrown: unknown): boolean =>
  isStatus(thrown, 409) || (thrown instanceof EngineRefusal && /name is already in use/.test(thrown.message))

/** Extracts the host port, which engines mention first, as in `127.0.0.1:80` or `[::1]:80`. */
const portIn = (error: string): { readonly port?: number } => {
  const digits = /(?:\d\.\d+|\]):(\d{1,5})\b/.exec(error)?.[1]
  return digits === undefined ? {} : { port: Number(digits) }
}

/**
 * Recognises runc's `exec: "nosuch": executable file not found in $PATH` and similar errors, however the engine wraps
 * them.
 */
const invalidCommand = (error: string): string | null => {
  const quoted = /exec: \\?"((?:[^"\\]|\\.)*?)\\?"/.exec(error)?.[1]
  const subject = quoted === undefined ? 'The command' : `The command ${quoted}`
  if (/executable file not found|no such file or directory/i.test(error) && /exec|oci runtime/i.test(error))
    return `${subject} is not in the image.`
  if (/permission denied/i.test(error) && /exec|oci runtime/i.test(error))
    return `${subject} is not an executable file of the image.`
  if (/no command specified/i.test(error)) return 'Neither the image nor the container names a command.'
  return null
}

/** Whether the error is an engine response with one of these statuses. */
export const isStatus = (thrown: unknown, ...statuses: readonly number[]): boolean =>
  thrown instanceof EngineRefusal && statuses.includes(thrown.status)

/** A `catch` handler that returns `fallback` for these statuses, and rethrows every other error. */
export const onStatus =
  <T>(statuses: readonly number[], fallback: T) =>
  (thrown: unknown): T => {
    if (isStatus(thrown, ...statuses)) return fallback
    throw thrown
  }
