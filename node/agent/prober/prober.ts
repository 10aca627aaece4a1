/**
 * Health checks as single acts, and the only place where a probe touches a socket. A check reaches the address that
 * the runtime gave for the container and nothing else: redirects are answers, not directions, and no name is resolved.
 */
import { type ClientRequest, request } from 'node:http'
import { request as requestTls } from 'node:https'
import { connect, isIP } from 'node:net'
import type { HealthCheck, Hook } from '../../../scheduler/index.ts'
import { failureOf, messageOf } from '../../diagnostics/errors.ts'
import type { ContainerKey, Runtime } from '../../runtime/runtime.ts'
import { askGrpcHealth } from './grpc.ts'

export type ProbeTarget = {
  readonly key: ContainerKey
  readonly address: string
  /** By port name, where the container's ports answer. */
  readonly ports: Readonly<Record<string, number>>
  /** A proxy takes each connection, and closes it when the container does not listen. */
  readonly isProxied?: true
}

/** `text` says what was asked and what came back, for people. `isUnasked`: the engine is away, so it says nothing of the container. */
export type ProbeResult = { readonly ok: boolean; readonly text: string; readonly isUnasked?: true }

/** What a hook does in or to its container. */
export type ActiveHook = Exclude<Hook, { readonly sleepMs: number }>

/** Never rejects, and answers within the timeout, give or take a turn of the loop. */
export type Prober = {
  probe(check: HealthCheck, target: ProbeTarget): Promise<ProbeResult>
  /** Any answer to a request counts as success. */
  runHook(
    hook: ActiveHook,
    target: ProbeTarget,
    options: { readonly timeoutMs: number },
  ): Promise<ProbeResult>
}

/** An answer's body is not read beyond this: a check is a question, not a download. */
export const BODY_BYTES_MAX = 4_096
/** Command output quoted in a reason. */
const QUOTED_CHARACTERS_MAX = 200
/** A proxy that finds nobody behind it closes sooner than this. */
const PROXY_ANSWER_MS = 100

export const createProber = (runtime: Pick<Runtime, 'exec'>): Prober => ({
  async probe(check, target) {
    if (check.type === 'exec') return runCommand(runtime, check, target)
    const place = placeOf(check.port, target)
    if ('text' in place) return place
    if (check.type === 'http') return probeHttp(check, place, isWell)
    if (check.type === 'tcp') return probeTcp(check, place, target.isProxied ? PROXY_ANSWER_MS : 0)
    const { ok, text } = await askGrpcHealth({ ...place, ...check, port: place.port })
    const asked = check.service === '' ? 'gRPC health' : `gRPC health of ${check.service}`
    return { ok, text: `${asked} on port ${place.port}: ${text}` }
  },
  async runHook(hook, target, { timeoutMs }) {
    if ('command' in hook) return runCommand(runtime, { command: hook.command, timeoutMs }, target)
    const place = placeOf(hook.port, target)
    return 'text' in place ? place : probeHttp({ path: hook.path, timeoutMs }, place, () => true)
  },
})

type Place = { readonly host: string; readonly port: number }

/** A failed result when the container has no such port. */
const placeOf = (name: string, target: ProbeTarget): Place | ProbeResult => {
  const port = target.ports[name]
  if (port === undefined) return { ok: false, text: `the container has no port named ${name}` }
  if (isIP(target.address) === 0) return { ok: false, text: 'the container has no address yet' }
  return { host: target.address, port }
}

const isWell = (status: number): boolean => status >= 200 && status < 400

type HttpQuestion = Pick<HealthCheck & { type: 'http' }, 'path' | 'timeoutMs' | 'tls' | 'headers'>

const probeHttp = (
  check: HttpQuestion,
  { host, port }: Place,
  isFine: (status: number) => boolean,
): Promise<ProbeResult> => {
  const asked = `GET ${check.path} on port ${port}`
  return new Promise(resolve => {
    const settle = (ok: boolean, answer: string) => {
      clearTimeout(deadline)
      resolve({ ok, text: `${asked}: ${answer}` })
      outgoing?.destroy()
    }
    const deadline = setTimeout(
      () => settle(false, `no answer within ${check.timeoutMs} ms`),
      check.timeoutMs,
    )
    const outgoing = openRequest(check, { host, port }, thrown => settle(false, thrown))
    outgoing?.on('error', error => settle(false, error.message))
    outgoing?.on('response', response => {
      const status = response.statusCode ?? 0
      const finish = () => settle(isFine(status), `status ${status}`)
      let bytes = 0
      response.on('data', (chunk: Buffer) => {
        bytes += chunk.length
        if (bytes > BODY_BYTES_MAX) finish()
      })
      response.on('end', finish)
      response.on('error', error => settle(false, error.message))
    })
    outgoing?.end()
  })
}

/**
 * Null when it cannot be asked at all (control characters). A certificate isn't checked: it names a service, and this asks an address.
 */
const openRequest = (
  { path, tls, headers }: HttpQuestion,
  { host, port }: Place,
  refused: (why: string) => void,
): ClientRequest | null => {
  const options = {
    host,
    port,
    path: path.startsWith('/') ? path : `/${path}`,
    method: 'GET',
    agent: false,
    headers: { 'user-agent': 'tutti-probe', accept: '*/*', ...lowerCased(headers), connection: 'close' },
  } as const
  try {
    return tls ? requestTls({ ...options, rejectUnauthorized: false }) : request(options)
  } catch (thrown) {
    queueMicrotask(() => refused(messageOf(thrown)))
    return null
  }
}

const lowerCased = (headers: Readonly<Record<string, string>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]))

/** The connection must last for `lastingMs`, or bring something. */
const probeTcp = (
  check: HealthCheck & { type: 'tcp' },
  { host, port }: Place,
  lastingMs: number,
): Promise<ProbeResult> =>
  new Promise(resolve => {
    const socket = connect({ host, port })
    let lasting: NodeJS.Timeout | undefined
    const settle = (ok: boolean, answer: string) => {
      clearTimeout(deadline)
      clearTimeout(lasting)
      socket.destroy()
      resolve({ ok, text: `connect to port ${port}: ${answer}` })
    }
    const deadline = setTimeout(
      () => settle(false, `no answer within ${check.timeoutMs} ms`),
      check.timeoutMs,
    )
    const succeed = () => settle(true, 'connected')
    socket.once('connect', () => {
      if (lastingMs === 0) return succeed()
      lasting = setTimeout(succeed, Math.min(lastingMs, check.timeoutMs / 2))
      socket.once('data', succeed)
      socket.once('end', () => settle(false, 'closed at once: the container does not listen there'))
    })
    socket.once('error', error => settle(false, error.message))
  })

/** Long enough for an engine's proxy on a busy machine to find that nobody listens. */
const REFUSAL_WAIT_MS = 300

/** Whether a port definitely takes no connections. Silence proves nothing. `isProxied`: as in `ProbeTarget`. */
export const isPortRefused = (target: {
  readonly address: string
  readonly port: number
  readonly isProxied: boolean
}): Promise<boolean> =>
  new Promise(resolve => {
    const socket = connect({ host: target.address, port: target.port })
    const settle = (isRefused: boolean) => {
      clearTimeout(deadline)
      socket.destroy()
      resolve(isRefused)
    }
    const deadline = setTimeout(() => settle(false), REFUSAL_WAIT_MS)
    socket.once(target.isProxied ? 'data' : 'connect', () => settle(false))
    socket.once('end', () => settle(true))
    socket.on('error', ({ code }: NodeJS.ErrnoException) =>
      settle(code === 'ECONNREFUSED' || code === 'ECONNRESET'),
    )
  })

const runCommand = async (
  runtime: Pick<Runtime, 'exec'>,
  check: { readonly command: readonly string[]; readonly timeoutMs: number },
  target: ProbeTarget,
): Promise<ProbeResult> => {
  const asked = check.command.join(' ').slice(0, QUOTED_CHARACTERS_MAX)
  try {
    const { exitCode, output } = await runtime.exec(target.key, check.command, { timeoutMs: check.timeoutMs })
    const quoted = output.trim().slice(0, QUOTED_CHARACTERS_MAX)
    const said = quoted === '' ? '' : ` (${quoted})`
    return { ok: exitCode === 0, text: `${asked}: exit code ${exitCode}${said}` }
  } catch (thrown) {
    const result = { ok: false, text: `${asked}: ${messageOf(thrown)}` }
    return failureOf(thrown).code === 'E_RUNTIME_UNAVAILABLE' ? { ...result, isUnasked: true } : result
  }
}
