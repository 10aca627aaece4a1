/** Forward authentication, as Traefik's ForwardAuth and nginx's `auth_request`: another server decides about each request. */
import { type ForwardAuth, namespaceOf, type SiteView } from '../../../../scheduler/index.ts'
import type { Destination, Route, Target } from '../../proxy/route.ts'
import { Traffic } from '../../proxy/traffic.ts'
import { Choice, type ChoiceParts } from '../choice.ts'
import { filterHeaders, removeHeader, responseHeaders, setHeader, valuesIn } from '../headers.ts'
import { type Reply, redirectReply, textReply } from '../refusal.ts'
import { Upstreams } from '../upstreams.ts'
import { isFraming, type Step, toUrlText, type Visit } from './visit.ts'

export type ForwardAuthParts = ChoiceParts & {
  readonly traffic: Traffic
  findAuthRoute(site: SiteView, url: string): Route | null
}

/** For one pod or host to answer completely. */
const ANSWER_MS = 10_000
const ATTEMPTS_MAX = 3
/** Enough for a login page. */
const BODY_BYTES_MAX = 256 * 1024
/** For each namespace. It also ends the recursion of a site that asks itself. */
const IN_FLIGHT_MAX = 512

type Question = { readonly url: URL; readonly headers: string[] }

const originalUrlOf = ({ origin, request }: Visit): string =>
  `${origin.scheme}://${origin.host}${request.url}`

/** The server decides by these headers, so the client's own are replaced. */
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
  /** Not the pools of sites, whose aliases may be connected to addresses that are closed to this rule. */
  readonly #upstreams = { plain: new Upstreams('http'), secure: new Upstreams('https') }
  /** By namespace. */
  readonly #inFlight = new Traffic()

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
      const question = { url, headers: describeRequest(visit, url, sent) }
      const reply = route && (await this.#ask(namespaceOf(site.service), route, question))
      if (reply === null) return textReply(503, 'The authentication server of this site does not answer.')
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

  /** Null: nobody has answered. */
  async #ask(namespace: string, route: Route, question: Question): Promise<Reply | null> {
    const { usage } = this.#parts
    const { sleeper } = route.policy
    if (this.#inFlight.of(namespace) >= IN_FLIGHT_MAX) return null
    const choice = new Choice(route, { client: {}, mark: null, isWaiting: () => true }, this.#parts)
    this.#inFlight.begin(namespace)
    usage.begin(sleeper)
    try {
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        const target = await choice.next()
        if (target === null) return null
        try {
          return await this.#fetch(route, target, question)
        } catch {
          choice.failed(target)
        }
      }
      return null
    } finally {
      usage.end(sleeper)
      this.#inFlight.end(namespace)
    }
  }

  /** Follows no redirect. Null: the answer came too late, or is too large. Rejects when the connection fails. */
  async #fetch(route: Route, target: Target, { url, headers }: Question): Promise<Reply | null> {
    const { clock, traffic } = this.#parts
    const deadline = new AbortController()
    const cancel = clock.after(ANSWER_MS, () => deadline.abort())
    const upstreams = this.#upstreams[url.protocol === 'https:' ? 'secure' : 'plain']
    traffic.begin(target.name)
    try {
      const answer = await upstreams.of(target, route.policy.resolver).request({
        method: 'GET',
        path: url.pathname + url.search,
        headers,
        signal: deadline.signal,
      })
      const chunks: Buffer[] = []
      let bytes = 0
      for await (const chunk of answer.body) {
        bytes += chunk.length
        if (bytes > BODY_BYTES_MAX) return null
        chunks.push(chunk)
      }
      const flat = Object.entries(answer.headers).flatMap(([name, values = []]) =>
        [values].flat().flatMap(value => [name, value]),
      )
      const kept = filterHeaders(responseHeaders(flat), name => !isFraming(name))
      return { status: answer.statusCode, headers: kept, body: Buffer.concat(chunks) }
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
