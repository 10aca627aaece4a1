/** One request to one node, over its unix socket or TCP: tries the addresses in order, and says what it tried. */
import type { IncomingMessage, RequestOptions } from 'node:http'
import type { Duplex, Readable } from 'node:stream'
import { ERRORS, type ErrorCode, Failure } from '../../node/diagnostics/errors.ts'
import { type HostPort, textOf } from '../../node/transport/host-port.ts'
import { isLoopback } from '../../scheduler/rules/network/ranges.ts'

export type Address =
  | { readonly type: 'unix'; readonly path: string }
  | { readonly type: 'http' | 'https'; readonly host: string; readonly port: number }

export type Target = {
  readonly addresses: readonly string[]
  readonly token: string | null
  /** The certificate (PEM) that TLS servers are checked against; null: that of the cluster which the token pins. */
  readonly authority?: string | null
}

export type HttpRequest = {
  readonly method: string
  /** With its query. */
  readonly path: string
  readonly body?: unknown
  /** A body of any length, in place of `body`. Read once a node has taken the connection, and so sent to one node only. */
  readonly bytes?: Readable
  /** The protocol to go on with on the same connection. */
  readonly upgrade?: string
  readonly headers?: Readonly<Record<string, string>>
  readonly signal: AbortSignal
}

const CONNECT_TIMEOUT_MS = 3000
const BODY_BYTES_MAX = 64 * 1024 * 1024
const LINE_LENGTH_MAX = 4 * 1024 * 1024

const NOT_OURS = 'its certificate is not of the cluster that was logged in to'

/** `unix:/path`, `/path`, `http://host:port`, `https://…` or `host:port`. Throws E_USAGE for anything else. */
export const parseAddress = (text: string): Address => {
  if (text.startsWith('unix:'))
    return { type: 'unix', path: text.slice('unix:'.length).replace(/^\/\/(?=\/)/, '') }
  if (text.startsWith('/')) return { type: 'unix', path: text }
  const url = URL.parse(/^https?:\/\//.test(text) ? text : `http://${text}`)
  if (url === null || url.hostname === '' || url.pathname !== '/') {
    throw new Failure('E_USAGE', {
      message: `"${text}" is not the address of a node`,
      why: 'it must be unix:PATH or http(s)://HOST:PORT',
      try: 'TUTTI_CONNECT=http://127.0.0.1:7700 tutti status',
    })
  }
  const type = url.protocol === 'https:' ? 'https' : 'http'
  const port = url.port === '' ? 7700 : Number(url.port)
  return { type, host: url.hostname.replace(/^\[|\]$/g, ''), port }
}

/** `connection`: when the node goes on with the protocol of `upgrade`. */
export type Opened = { readonly response: IncomingMessage; readonly connection: Duplex | null }

/** The response of the first node that takes the connection. Throws Failure: E_UNREACHABLE, or what the node answered. */
export const send = async (target: Target, request: HttpRequest): Promise<IncomingMessage> =>
  (await open(target, request)).response

/** The connection itself, once the node speaks the protocol of `upgrade` on it. Throws as `send`. */
export const connect = async (
  target: Target,
  request: HttpRequest & { readonly upgrade: string },
): Promise<Duplex> => {
  const { connection, response } = await open(target, request)
  if (connection !== null) return connection
  response.destroy()
  throw new Failure('E_VERSION', {
    message: `the node does not speak ${request.upgrade}`,
    why: 'it runs an older version, or a proxy is in front of it',
    try: 'tutti version',
  })
}

const open = (target: Target, request: HttpRequest): Promise<Opened> =>
  ask(target, request, async ({ response }) => {
    if ((response.statusCode ?? 500) >= 400) throw await failureOfResponse(response)
  })

/** What the first node that takes the connection answers, refusals too unless `check` throws. Throws E_UNREACHABLE. */
export const ask = async (
  target: Target,
  request: HttpRequest,
  check: (opened: Opened) => Promise<void> = async () => undefined,
): Promise<Opened> => {
  const tried: string[] = []
  for (const text of target.addresses) {
    try {
      const opened = await attempt(parseAddress(text), target, request)
      await check(opened)
      return opened
    } catch (thrown) {
      if (thrown instanceof Failure || request.signal.aborted) throw thrown
      tried.push(`${text}: ${reasonOf(thrown, text)}`)
    }
  }
  throw new Failure('E_UNREACHABLE', {
    message: 'no node answers',
    why: `tried ${tried.join(', then ')}`,
    try: 'tutti start    or name a running node: TUTTI_CONNECT=http://HOST:7700',
  })
}

const attempt = async (
  address: Address,
  { token, authority = null }: Target,
  request: HttpRequest,
): Promise<Opened> => {
  if (address.type === 'http' && token !== null && !isLoopback(address.host)) throw inTheClear(address)
  const trust = address.type === 'https' ? await trustIn(address, { token, authority }, request.signal) : {}
  const body = request.body === undefined ? null : JSON.stringify(request.body)
  const options: RequestOptions = {
    method: request.method,
    path: request.path,
    agent: false,
    signal: request.signal,
    ...trust,
    headers: {
      ...(body === null
        ? {}
        : { 'content-type': 'application/json', 'content-length': Buffer.byteLength(body) }),
      ...(request.upgrade === undefined ? {} : { connection: 'Upgrade', upgrade: request.upgrade }),
      ...(token === null || address.type === 'unix' ? {} : { authorization: `Bearer ${token}` }),
      ...request.headers,
    },
    ...(address.type === 'unix' ? { socketPath: address.path } : { host: address.host, port: address.port }),
  }
  // An import of node:http also loads Node's WebSocket, which takes a third of the time of a short command.
  const { request: begin } = process.getBuiltinModule(address.type === 'https' ? 'node:https' : 'node:http')
  return new Promise((resolve, reject) => {
    const outgoing = begin(options, response => resolve({ response, connection: null }))
    outgoing.once('upgrade', (response, connection, head) => {
      if (head.length > 0) connection.unshift(head)
      resolve({ response, connection })
    })
    const timer = setTimeout(
      () => outgoing.destroy(new Error('did not take the connection')),
      CONNECT_TIMEOUT_MS,
    )
    let isSent = false
    const isTaken = (): void => clearTimeout(timer)
    const sendBytes = (): void => {
      isSent = request.bytes !== undefined
      request.bytes?.on('error', error => outgoing.destroy(error)).pipe(outgoing)
    }
    outgoing.once('socket', socket => {
      socket.once('connect', isTaken)
      socket.once(address.type === 'https' ? 'secureConnect' : 'connect', sendBytes)
    })
    outgoing.once('close', () => clearTimeout(timer))
    outgoing.once('error', error => reject(isSent ? cutOff(error) : error))
    if (request.bytes === undefined) outgoing.end(body ?? undefined)
  })
}

/** The node may have done what was asked, so that no other one is. */
const cutOff = (error: Error): Failure =>
  new Failure(
    'E_UNREACHABLE',
    { message: 'the node ended the connection without an answer', why: error.message, try: 'tutti nodes' },
    { cause: error },
  )

const inTheClear = (server: HostPort): Failure =>
  new Failure('E_USAGE', {
    message: `http://${textOf(server)} would carry the token in the clear`,
    why: 'without TLS, only loopback addresses are allowed',
    try: `https://${textOf(server)}`,
  })

/** Authorities that were fetched: one look serves all requests of a command. */
const fetched = new Map<string, Promise<string>>()

/** Throws E_AUTH when nothing says whose server it must be, E_JOIN_WRONG_CLUSTER when it is another’s. */
const trustIn = async (
  { host, port }: { readonly host: string; readonly port: number },
  { token, authority }: { readonly token: string | null; readonly authority: string | null },
  signal: AbortSignal,
): Promise<{ readonly ca: string; readonly checkServerIdentity: () => undefined }> => {
  // Only members hold the authority's key, and all are as good: which of them it is, under which name, does not matter.
  const checkServerIdentity = (): undefined => undefined
  if (authority !== null) return { ca: authority, checkServerIdentity }
  if (token === null)
    throw new Failure('E_AUTH', {
      message: `https://${textOf({ host, port })} takes requests with a token only`,
      why: 'a token is only valid for its own cluster',
      try: `tutti login https://${textOf({ host, port })}`,
    })
  const { parseToken } = await import('../../node/membership/token.ts')
  const { fetchAuthority } = await import('./trust.ts')
  const { pin } = parseToken(token)
  const key = `${host} ${port} ${pin}`
  const known = fetched.get(key) ?? fetchAuthority({ host, port }, pin, signal)
  fetched.set(key, known)
  known.catch(() => fetched.delete(key))
  return { ca: await known, checkServerIdentity }
}

const REASONS: Readonly<Record<string, string>> = {
  ENOENT: 'no such socket',
  ECONNREFUSED: 'no program listens there',
  EACCES: 'not allowed to open it (whose node is it?)',
  ENOTFOUND: 'no such host',
  EHOSTUNREACH: 'host unreachable',
  ECONNRESET: 'the connection was cut',
  CERT_HAS_EXPIRED: 'its certificate has expired, or a clock is wrong',
  CERT_NOT_YET_VALID: 'its certificate is not valid yet, or a clock is wrong',
  CERT_SIGNATURE_FAILURE: NOT_OURS,
  DEPTH_ZERO_SELF_SIGNED_CERT: NOT_OURS,
  SELF_SIGNED_CERT_IN_CHAIN: NOT_OURS,
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: NOT_OURS,
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: NOT_OURS,
}

/** Whether a server took the connection and answered a TLS greeting with something else, such as plain HTTP. */
export const isNotTls = (thrown: unknown): boolean =>
  /^(EPROTO|ERR_SSL_(WRONG_VERSION_NUMBER|PACKET_LENGTH_TOO_LONG|HTTP_REQUEST))$/.test(
    (thrown as NodeJS.ErrnoException).code ?? '',
  )

/** Why the server at an address cannot be talked to, in words. */
export const reasonOf = (thrown: unknown, address: string): string => {
  if (isNotTls(thrown)) return 'it does not speak TLS, but plain HTTP or something else'
  const { code, message } = thrown as NodeJS.ErrnoException
  // So ends plain HTTP to a server that waits for a TLS greeting.
  if (code === 'ECONNRESET' && !/^(unix:|\/|https:)/.test(address))
    return 'the connection was cut; if it speaks TLS, write https://'
  return (code === undefined ? undefined : REASONS[code]) ?? message
}

/** The whole body as JSON. Throws E_INTERNAL when it is none, E_TOO_LARGE when there is no end to it. */
export const readJson = async (response: IncomingMessage): Promise<unknown> => {
  const chunks: Buffer[] = []
  let size = 0
  for await (const chunk of response) {
    size += (chunk as Buffer).length
    if (size > BODY_BYTES_MAX) throw new Failure('E_TOO_LARGE', 'the answer is too large')
    chunks.push(chunk as Buffer)
  }
  const text = Buffer.concat(chunks).toString('utf8')
  try {
    return JSON.parse(text)
  } catch {
    throw new Failure('E_INTERNAL', {
      message: `the node answered with something that is not JSON (HTTP ${response.statusCode})`,
      why: 'another program may be listening on that address',
    })
  }
}

/** The values of a body of JSON lines, as they come. */
export async function* readLines(response: IncomingMessage): AsyncGenerator<unknown> {
  let rest = ''
  response.setEncoding('utf8')
  for await (const chunk of response) {
    const lines = (rest + chunk).split('\n')
    rest = lines.pop() ?? ''
    if (rest.length > LINE_LENGTH_MAX) throw new Failure('E_TOO_LARGE', 'a line of the answer is too long')
    for (const line of lines) if (line !== '') yield JSON.parse(line)
  }
  if (rest !== '') yield JSON.parse(rest)
}

const failureOfResponse = async (response: IncomingMessage): Promise<Failure> => {
  const body = (await readJson(response)) as { error?: Record<string, unknown>; message?: unknown } | null
  // In the words of Docker's API, the message stands alone.
  const error = body?.error ?? (typeof body?.message === 'string' ? { message: body.message } : undefined)
  const status = response.statusCode ?? 500
  const code = String(error?.code ?? '')
  const known = Object.hasOwn(ERRORS, code) ? (code as ErrorCode) : codeOfStatus(status)
  const facts = (error?.facts ?? {}) as Failure['facts']
  // Only an unknown route is told with its method.
  if (known === 'E_NOT_FOUND' && 'method' in facts)
    return new Failure('E_VERSION', {
      message: 'the node that was asked runs an older version, which does not know this command',
      why: String(error?.message),
      try: 'upgrade it, or ask another node: tutti nodes -o wide',
    })
  return new Failure(
    known,
    {
      message:
        typeof error?.message === 'string' ? error.message : `the node refused the request (HTTP ${status})`,
      ...(typeof error?.why === 'string' ? { why: error.why } : {}),
      ...(typeof error?.try === 'string' ? { try: error.try } : {}),
    },
    { facts },
  )
}

const codeOfStatus = (status: number): ErrorCode => {
  const found = Object.entries(ERRORS).find(([, meaning]) => meaning.status === status)
  return (found?.[0] ?? 'E_INTERNAL') as ErrorCode
}
