/**
 * Executes single health probes and hooks. This folder is the only place where a probe opens a socket. A probe connects
 * only to the address that the runtime reported for the container: it follows no redirects and resolves no names.
 */
import { type ClientRequest, request } from 'node:http'
import { request as requestTls } from 'node:https'
import { connect, isIP } from 'node:net'
import type { HealthCheck, Hook } from '../../../scheduler/index.ts'
import { failureOf, messageOf } from '../../diagnostics/errors.ts'
import type { ContainerKey, Runtime } from '../../runtime/runtime.ts'
import { probeGrpc } from './grpc.ts'

export type ProbeTarget = {
  readonly key: ContainerKey
  readonly address: string
  /** The port numbers at which the container is reachable, by port name. */
  readonly ports: Readonly<Record<string, number>>
  /** The engine's proxy accepts every connection, and closes it if the container is not listening. */
  readonly isProxied?: true
}

/**
 * `text` describes the request and its result for users. `isSkipped` means that the engine was unavailable, or that a
 * capture of its volumes had paused the container, so the result says nothing about the container.
 */
export type ProbeResult = { readonly ok: boolean; readonly text: string; readonly isSkipped?: true }

/** A hook that runs a command or sends an HTTP request, as opposed to sleeping. */
export type ActiveHook = Exclude<Hook, { readonly sleepMs: number }>

/** Both methods never reject, and resolve within the timeout plus one event loop iteration. */
export type Prober = {
  probe(check: HealthCheck, target: ProbeTarget): Promise<ProbeResult>
  /** For an HTTP hook, any response counts as success. */
  runHook(
    hook: ActiveHook,
    target: ProbeTarget,
    options: { readonly timeoutMs: number },
  ): Promise<ProbeResult>
}

/** A probe stops reading a response body at this size. */
export const BODY_BYTES_MAX = 4_096
/** The maximum length of a command or its output when quoted in a reason. */
const QUOTED_CHARACTERS_MAX = 200
/** A proxy whose container is not listening closes the connection within this time. */
const PROXY_CLOSE_MS = 100

const runProbe = async (
  runtime: Pick<Runtime, 'exec'>,
  check: HealthCheck,
  target: ProbeTarget,
): Promise<ProbeResult> => {
  if (check.type === 'exec') return runCommand(runtime, check, target)
  const peer = findEndpoint(check.port, target)
  if ('text' in peer) return peer
  if (check.type === 'http') return probeHttp(check, peer, isSuccess)
  if (check.type === 'tcp') return probeTcp(check, peer, target.isProxied ? PROXY_CLOSE_MS : 0)
  const { ok, text } = await probeGrpc({ ...peer, ...check, port: peer.port })
  const label = check.service === '' ? 'gRPC health' : `gRPC health of ${check.service}`
  return { ok, text: `${label} on port ${peer.port}: ${text}` }
}

export const createProber = (runtime: Pick<Runtime, 'exec' | 'volumes'>): Prober => ({
  async probe(check, target) {
    const totalPausedMs = (): number => runtime.volumes?.directories?.users?.pausedMs(target.key.pod) ?? 0
    const [beganMs, pausedBeforeMs] = [performance.now(), totalPausedMs()]
    const result = await runProbe(runtime, check, target)
    // A shorter overlap is no excuse, or frequent copies would hide a hung container from a probe with a long timeout.
    const wasMostlyPaused = totalPausedMs() - pausedBeforeMs > (performance.now() - beganMs) / 2
    return !result.ok && wasMostlyPaused ? { ...result, isSkipped: true } : result
  },
  async runHook(hook, target, { timeoutMs }) {
    if ('command' in hook) return runCommand(runtime, { command: hook.command, timeoutMs }, target)
    const peer = findEndpoint(hook.port, target)
    return 'text' in peer ? peer : probeHttp({ path: hook.path, timeoutMs }, peer, () => true)
  },
})

type Endpoint = { readonly host: string; readonly port: number }

/** Resolves a port name to an endpoint. Returns a failed result if the container has no such port or no address. */
const findEndpoint = (name: string, target: ProbeTarget): Endpoint | ProbeResult => {
  const port = target.ports[name]
  if (port === undefined) return { ok: false, text: `the container has no port named ${name}` }
  if (isIP(target.address) === 0) return { ok: false, text: 'the container has no address yet' }
  return { host: target.address, port }
}

const isSuccess = (status: number): boolean => status >= 200 && status < 400

type HttpCheck = Pick<HealthCheck & { type: 'http' }, 'path' | 'timeoutMs' | 'tls' | 'headers'>

const probeHttp = (
  check: HttpCheck,
  { host, port }: Endpoint,
  isAccepted: (status: number) => boolean,
): Promise<ProbeResult> => {
  const label = `GET ${check.path} on port ${port}`
  return new Promise(resolve => {
    const settle = (ok: boolean, outcome: string) => {
      clearTimeout(deadline)
      resolve({ ok, text: `${label}: ${outcome}` })
      outgoing?.destroy()
    }
    const deadline = setTimeout(
      () => settle(false, `no response within ${check.timeoutMs} ms`),
      check.timeoutMs,
    )
    const outgoing = openRequest(check, { host, port }, thrown => settle(false, thrown))
    outgoing?.on('error', error => settle(false, error.message))
    outgoing?.on('response', response => {
      const status = response.statusCode ?? 0
      const finish = () => settle(isAccepted(status), `status ${status}`)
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
 * Returns null if the request is invalid, for example because of control characters. The TLS certificate is not
 * verified, because it names a service and the probe connects to an IP address.
 */
const openRequest = (
  { path, tls, headers }: HttpCheck,
  { host, port }: Endpoint,
  onError: (why: string) => void,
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
    queueMicrotask(() => onError(messageOf(thrown)))
    return null
  }
}

const lowerCased = (headers: Readonly<Record<string, string>> = {}): Record<string, string> =>
  Object.fromEntries(Object.entries(headers).map(([name, value]) => [name.toLowerCase(), value]))

/** Succeeds if the connection stays open for `holdMs` or receives data. */
const probeTcp = (
  check: HealthCheck & { type: 'tcp' },
  { host, port }: Endpoint,
  holdMs: number,
): Promise<ProbeResult> =>
  new Promise(resolve => {
    const socket = connect({ host, port })
    let holdTimer: NodeJS.Timeout | undefined
    const settle = (ok: boolean, outcome: string) => {
      clearTimeout(deadline)
      clearTimeout(holdTimer)
      socket.destroy()
      resolve({ ok, text: `connect to port ${port}: ${outcome}` })
    }
    const deadline = setTimeout(
      () => settle(false, `no response within ${check.timeoutMs} ms`),
      check.timeoutMs,
    )
    const succeed = () => settle(true, 'connected')
    socket.once('connect', () => {
      if (holdMs === 0) return succeed()
      holdTimer = setTimeout(succeed, Math.min(holdMs, check.timeoutMs / 2))
      socket.once('data', succeed)
      socket.once('end', () =>
        settle(false, 'closed immediately: the container is not listening on this port'),
      )
    })
    socket.once('error', error => settle(false, error.message))
  })

/** Long enough for an engine's proxy on a busy machine to detect that the container is not listening. */
const REFUSAL_WAIT_MS = 300

/**
 * Whether a port definitely refuses connections. A timeout proves nothing and returns false. See `ProbeTarget` for
 * `isProxied`.
 */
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
  const label = check.command.join(' ').slice(0, QUOTED_CHARACTERS_MAX)
  try {
    const { exitCode, output } = await runtime.exec(target.key, check.command, { timeoutMs: check.timeoutMs })
    const quoted = output.trim().slice(0, QUOTED_CHARACTERS_MAX)
    const suffix = quoted === '' ? '' : ` (${quoted})`
    return { ok: exitCode === 0, text: `${label}: exit code ${exitCode}${suffix}` }
  } catch (thrown) {
    const result = { ok: false, text: `${label}: ${messageOf(thrown)}` }
    return failureOf(thrown).code === 'E_RUNTIME_UNAVAILABLE' ? { ...result, isSkipped: true } : result
  }
}
