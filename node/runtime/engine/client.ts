/** Calls one engine with dockerode: a deadline for every call, and errors as Failures. */
import type { Duplex, Readable } from 'node:stream'
import { inspect } from 'node:util'
import type Dockerode from 'dockerode'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import { type EngineAddress, engineAddressOf } from './address.ts'
import { sureDial } from './dial.ts'
import { createKeepAliveAgent } from './http.ts'
import { createStreamGuard } from './stream-guard.ts'

/** What the engine is to do, for messages. Without a time of its own it gets 10 seconds for its answer. */
export type Task = string | { readonly what: string; readonly withinMs: number }
type OpenStream = (abortSignal: AbortSignal) => Promise<NodeJS.ReadableStream>

export type Engine = {
  readonly docker: Dockerode
  readonly socket: string
  /**
   * Runs one call of the engine. `act` must hand the signal on. Throws E_RUNTIME_UNAVAILABLE when the engine does not
   * answer in time or at all, EngineRefusal when it answers with no.
   */
  call<T>(task: Task, act: (abortSignal: AbortSignal) => Promise<T>): Promise<T>
  /** The same for an answer that goes on. It ends with E_RUNTIME_UNAVAILABLE when the engine dies or hangs meanwhile. */
  stream(task: Task, act: OpenStream): Promise<Readable>
  /** The same for a connection that the engine hands over. Ending the input leaves the output open. */
  duplex(task: Task, act: OpenStream): Promise<{ readonly input: Duplex; readonly output: Readable }>
  close(): void
}

/** The engine answered, and would not. The docker runtime translates it into a Failure before it reaches a caller. */
export class EngineRefusal extends Error {
  readonly status: number

  constructor(status: number, reason: string) {
    super(reason)
    this.name = 'EngineRefusal'
    this.status = status
  }
}

const ANSWER_MS = 10_000
const PING = { what: 'answer a ping', withinMs: 3_000 }

/** Imports dockerode only now: it is slow to load, and most programs never need it. */
export const connectEngine = async (where: string | EngineAddress): Promise<Engine> => {
  const { default: Docker } = await import('dockerode')
  const address = typeof where === 'string' ? engineAddressOf(where) : where
  const socket = address.text
  const agent = createKeepAliveAgent(address)
  // The library writes a description of the agent for each call, which nobody reads. With all its connections that takes longer than the call.
  Object.assign(agent, { [inspect.custom]: () => 'Agent' })
  const protocol = address.tls === null ? 'http' : 'https'
  const options = { host: '', ...address.place, ...address.tls, protocol, agent }
  const docker = withoutDockerHost(() => new Docker(options as Dockerode.DockerOptions))
  docker.modem.dial = sureDial(docker.modem.dial.bind(docker.modem))

  const call: Engine['call'] = async (task, act) => {
    const { what, withinMs } = typeof task === 'string' ? { what: task, withinMs: ANSWER_MS } : task
    const deadline = new AbortController()
    const { promise: late, reject } = Promise.withResolvers<never>()
    // The signal ends the call in most cases. The deadline holds in all.
    const timer = setTimeout(() => {
      reject(unavailable(socket, `no answer within ${withinMs} ms while it was to ${what}`))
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

/** The library reads missing options from the environment, and fails when a key file named there is missing. */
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
  const answer = thrown as { statusCode?: unknown; json?: { message?: unknown } }
  if (typeof answer.statusCode !== 'number') return unavailable(socket, messageOf(thrown), thrown)
  const reason = typeof answer.json?.message === 'string' ? answer.json.message : messageOf(thrown)
  return new EngineRefusal(answer.statusCode, reason.trim())
}

export const unavailable = (socket: string, why: string, cause?: unknown): Failure =>
  new Failure(
    'E_RUNTIME_UNAVAILABLE',
    {
      message: `The container engine at ${socket} does not answer.`,
      why,
      try: why.includes('EACCES')
        ? `add the node's user to the group that owns ${socket}`
        : 'systemctl start docker, name another socket with --docker-socket PATH, or use --runtime process',
    },
    { facts: { socket }, cause },
  )

/** What a refusal means to the contract; anything not recognised is E_INTERNAL with the engine's own words. */
export const failureOfRefusal = (thrown: unknown, what: string): Error => {
  if (!(thrown instanceof EngineRefusal)) return thrown as Error
  const words = thrown.message
  if (
    /port is already allocated|address already in use|failed to bind host port|cannot expose port/i.test(
      words,
    )
  )
    return new Failure(
      'E_PORT_IN_USE',
      { message: `A port to publish is in use.`, why: words },
      { facts: portIn(words), cause: thrown },
    )
  if (/no such image/i.test(words))
    return new Failure('E_IMAGE_MISSING', { message: 'The image is gone.', why: words }, { cause: thrown })
  const missing = /bind source path does not exist: (.*)/.exec(words)?.[1]
  if (missing !== undefined)
    return new Failure(
      'E_COMMAND_INVALID',
      {
        message: `The container engine cannot mount ${missing}: it is not there.`,
        why: words,
        try: 'create it on the node. An engine in a virtual machine or container sees other files than the node',
      },
      { facts: { path: missing }, cause: thrown },
    )
  const command = invalidCommand(words)
  if (command !== null)
    return new Failure('E_COMMAND_INVALID', { message: command, why: words }, { cause: thrown })
  const text = { message: `The container engine would not ${what}.`, why: words }
  return new Failure('E_INTERNAL', text, { cause: thrown })
}

/** `Init` was asked for, and the machine of the engine has no such program: tini for Docker, catatonit for Podman. */
export const isInitMissing = (thrown: unknown): boolean =>
  thrown instanceof EngineRefusal &&
  /"docker-init": executable file not found|container-init binary not found/.test(thrown.message)

/** Podman answers with status 500. */
export const isNameTaken = (thrown: unknown): boolean =>
  isStatus(thrown, 409) || (thrown instanceof EngineRefusal && /name is already in use/.test(thrown.message))

/** Engines name the address and port on the host first, as in `127.0.0.1:80` or `[::1]:80`. */
const portIn = (words: string): { readonly port?: number } => {
  const digits = /(?:\d\.\d+|\]):(\d{1,5})\b/.exec(words)?.[1]
  return digits === undefined ? {} : { port: Number(digits) }
}

/** runc reports `exec: "nosuch": executable file not found in $PATH`, in many wrappings. */
const invalidCommand = (words: string): string | null => {
  const quoted = /exec: \\?"((?:[^"\\]|\\.)*?)\\?"/.exec(words)?.[1]
  const subject = quoted === undefined ? 'The command' : `The command ${quoted}`
  if (/executable file not found|no such file or directory/i.test(words) && /exec|oci runtime/i.test(words))
    return `${subject} is not in the image.`
  if (/permission denied/i.test(words) && /exec|oci runtime/i.test(words))
    return `${subject} is not an executable file of the image.`
  if (/no command specified/i.test(words)) return 'Neither the image nor the container names a command.'
  return null
}

/** True for an answer that means that what was asked for is so already, or is nothing any more. */
export const isStatus = (thrown: unknown, ...statuses: readonly number[]): boolean =>
  thrown instanceof EngineRefusal && statuses.includes(thrown.status)

/** A `catch` handler that returns `fallback` for these statuses, and rethrows every other error. */
export const onStatus =
  <T>(statuses: readonly number[], fallback: T) =>
  (thrown: unknown): T => {
    if (isStatus(thrown, ...statuses)) return fallback
    throw thrown
  }
