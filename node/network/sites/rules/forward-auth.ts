/**
 * Forward authentication, like Traefik's ForwardAuth and nginx's `auth_request`: an authentication server allows or
 * denies each request.
 */
import { type ForwardAuth, namespaceOf, type SiteView } from '../../../../scheduler/index.ts'
import { InFlight } from '../../../async/in-flight.ts'
import type { Balancer, Destination, Target } from '../../proxy/balancer.ts'
import { BackendPicker, type PickerParts } from '../backend-picker.ts'
import { filterHeaders, flatten, removeHeader, responseHeaders, setHeader, valuesIn } from '../headers.ts'
import { type Reply, redirectReply, textReply } from '../responses.ts'
import { Upstreams } from '../upstreams.ts'
import { isFraming, type Step, toUrlText, type Visit } from './visit.ts'

export type ForwardAuthParts = PickerParts & {
  readonly traffic: InFlight
  findAuthRoute(site: SiteView, url: string): Balancer | null
}

/** The timeout for the complete response of one backend. */
const TIMEOUT_MS = 10_000
const ATTEMPTS_MAX = 3
/** The size limit of the server's response, enough for a login page. */
const BODY_BYTES_MAX = 256 * 1024
/** The limit per namespace. It also bounds the recursion if a site uses itself as its authentication server. */
const IN_FLIGHT_MAX = 512

type AuthRequest = { readonly url: URL; readonly headers: string[] }

const originalUrlOf = ({ origin, request }: Visit): string =>
  `${origin.scheme}://${origin.host}${request.url}`

/**
 * Builds the headers of the authentication request. The server's decision depends on the headers set here, so they
 * replace any that the client sent.
 */
const describeRequest = (visit: Visit, url: URL, names: ReadonlySet<string> | null): string[] => {
  const { request, origin } = visit
  const headers = filterHeaders(visit.headers, name => !isFraming(name) && names?.has(name) !== false)
  const facts = {
    host: url.host,
    'x-forwarded-for': origin.address,
    'x-forwarded-host': origin.host,
    'x-forwarded-method': request.method ?? 'GET',
    'x-forwarded-proto': origin.scheme,
    'x-forwarded-uri': request.url ?? '/',
    'x-original-method': request.method ?? 'GET',
    'x-original-uri': request.url ?? '/',
    'x-original-url': originalUrlOf(visit),
    'x-real-ip': origin.address,
  }
  for (const [name, value] of Object.entries(facts)) setHeader(headers, name, value)
  return headers
}

const signInLocationOf = (signInUrl: string, visit: Visit): string =>
  /[?&]rd=/.test(signInUrl)
    ? signInUrl
    : `${signInUrl}${signInUrl.includes('?') ? '&' : '?'}rd=${encodeURIComponent(originalUrlOf(visit))}`

export class ForwardAuths {
  readonly #parts: ForwardAuthParts
  /**
   * Separate from the sites' connection pools, which may be connected, through ExternalName services, to addresses that
   * this rule may not access.
   */
  readonly #upstreams = { plain: new Upstreams('http'), secure: new Upstreams('https') }
  /** Authentication requests in flight, by namespace. */
  readonly #inFlight = new InFlight()

  constructor(parts: ForwardAuthParts) {
    this.#parts = parts
  }

  keepOnly(targets: readonly Destination[]): void {
    for (const upstreams of Object.values(this.#upstreams)) upstreams.keepOnly(targets)
  }

  stop(): void {
    for (const upstreams of Object.values(this.#upstreams)) upstreams.stop()
  }

  compile(site: SiteView, rule: ForwardAuth): Step {
    const url = new URL(rule.url)
    const sent = rule.requestHeaders === undefined ? null : new Set(rule.requestHeaders.map(lowerCase))
    const copied = (rule.responseHeaders ?? [])
      .map(lowerCase)
      .filter(name => !isFraming(name) && name !== 'host')
    return async visit => {
      const route = this.#parts.findAuthRoute(site, rule.url)
      const request = { url, headers: describeRequest(visit, url, sent) }
      const reply = route && (await this.#query(namespaceOf(site.service), route, request))
      if (reply === null) return textReply(503, 'The authentication server of this site is not responding.')
      if (reply.status >= 200 && reply.status < 300) {
        for (const name of copied) removeHeader(visit.headers, name)
        for (const name of copied)
          for (const value of valuesIn(reply.headers, name)) visit.headers.push(name, value)
        return null
      }
      if (reply.status !== 401 || rule.signInUrl === undefined) return reply
      const redirect = redirectReply(302, signInLocationOf(toUrlText(rule.signInUrl), visit))
      redirect.headers.push(...filterHeaders(reply.headers, name => name === 'set-cookie'))
      return redirect
    }
  }

  /** Sends the authentication request, with retries. Returns null if no backend responded. */
  async #query(namespace: string, route: Balancer, request: AuthRequest): Promise<Reply | null> {
    const { usage } = this.#parts
    const { sleeper } = route.policy
    if (this.#inFlight.of(namespace) >= IN_FLIGHT_MAX) return null
    const picker = new BackendPicker(route, { client: {}, mark: null, isWaiting: () => true }, this.#parts)
    this.#inFlight.begin(namespace)
    usage.begin(sleeper)
    try {
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        const target = await picker.next()
        if (target === null) return null
        try {
          return await this.#fetch(route, target, request)
        } catch {
          picker.failed(target)
        }
      }
      return null
    } finally {
      usage.end(sleeper)
      this.#inFlight.end(namespace)
    }
  }

  /**
   * Sends one attempt, and follows no redirects. Returns null if the response times out or is too large. Rejects if the
   * connection fails.
   */
  async #fetch(route: Balancer, target: Target, { url, headers }: AuthRequest): Promise<Reply | null> {
    const { clock, traffic } = this.#parts
    const deadline = new AbortController()
    const cancel = clock.after(TIMEOUT_MS, () => deadline.abort())
    const upstreams = this.#upstreams[url.protocol === 'https:' ? 'secure' : 'plain']
    traffic.begin(target.name)
    try {
      const response = await upstreams.of(target, route.policy.resolver).request({
        method: 'GET',
        path: url.pathname + url.search,
        headers,
        signal: deadline.signal,
      })
      const chunks: Buffer[] = []
      let bytes = 0
      for await (const chunk of response.body) {
        bytes += chunk.length
        if (bytes > BODY_BYTES_MAX) return null
        chunks.push(chunk)
      }
      const safe = filterHeaders(responseHeaders(flatten(response.headers)), name => !isFraming(name))
      return { status: response.statusCode, headers: safe, body: Buffer.concat(chunks) }
    } catch (thrown) {
      if (deadline.signal.aborted) return null
      throw thrown
    } finally {
      cancel()
      traffic.end(target.name)
    }
  }
}

const lowerCase = (text: string): string => text.toLowerCase()
