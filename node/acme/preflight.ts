/**
 * HTTP-01 preflight: checks that a hostname reaches this cluster before ordering, because ACME servers rate-limit failed validations. It follows
 * redirects as Let's Encrypt does (letsencrypt.org/docs/challenge-types). Tenants choose the hostnames and the redirects, so each request passes
 * the SSRF guard, and no response body is shown to anybody.
 */
import type { LookupAddress } from 'node:dns'
import { lookup, Resolver } from 'node:dns/promises'
import { isIP } from 'node:net'
import type { Clock } from '../async/clock.ts'
import { type AddressGuard, guardedGet, readText } from '../runtime/guarded-get.ts'
import { codeOf } from './order-error.ts'
import { withTimeout } from './timers.ts'

const CHALLENGE_PATH = '/.well-known/acme-challenge/'
/** The timeout for the whole check, including redirects. */
const TIMEOUT_MS = 10_000
const DNS_LIMITS = { timeout: 2_000, tries: 2 }
const REDIRECTS_MAX = 10
const BODY_BYTES_MAX = 1_024
const REDIRECTS: ReadonlySet<number> = new Set([301, 302, 303, 307, 308])

export type PreflightRequest = {
  readonly host: string
  readonly token: string
  /** The expected response body, which only this cluster can produce. */
  readonly expected: string
  readonly guard: AddressGuard
  readonly signal: AbortSignal
}

/**
 * Returns the reason why a validation would fail. Returns null if it would succeed, or if the check is inconclusive, as
 * it is behind a router without hairpin NAT.
 */
export type Preflight = (request: PreflightRequest) => Promise<string | null>

export const createPreflight =
  (clock: Clock): Preflight =>
  request =>
    withTimeout(
      { clock, timeoutMs: TIMEOUT_MS, error: new Error('timeout'), signal: request.signal },
      signal => follow({ ...request, signal }),
    ).catch(() => null)

const follow = async ({ host, token, expected, guard, signal }: PreflightRequest): Promise<string | null> => {
  let url = new URL(`http://${host}${CHALLENGE_PATH}${token}`)
  for (let redirects = 0; redirects <= REDIRECTS_MAX; redirects++) {
    const subject = redirects === 0 ? host : `${host} redirects to ${url.origin.slice(0, 270)}, which`
    let isDenied = false
    const notingGuard: AddressGuard = address => {
      const why = guard(address)
      isDenied ||= why !== null
      return why
    }
    const response = await guardedGet(url, {
      guard: notingGuard,
      resolve: resolveHost,
      signal,
      skipsTlsVerification: true,
    }).catch(codeOf)
    if (typeof response === 'string') {
      if (isUnknownName(response)) return `${subject} has no address in DNS`
      // Only a redirect to a denied address is an error. The site's own hostname may map to loopback in the node's
      // /etc/hosts and still be public.
      if (isDenied && redirects > 0) return `${subject} has an internal address of the node or the cluster`
      return response === 'ECONNRESET' && url.protocol === 'https:'
        ? `${subject} closes the TLS connection`
        : null
    }
    const { statusCode = 0, headers } = response
    if (!REDIRECTS.has(statusCode) || headers.location === undefined) {
      const body = await readText(response, BODY_BYTES_MAX)
      if (statusCode === 200 && body?.trimEnd() === expected) return null
      return `${subject} resolves to another server, which responds on port ${url.protocol === 'http:' ? 80 : 443}`
    }
    response.destroy()
    const next = URL.parse(headers.location, url.href)
    if (next === null || !isFollowed(next))
      return `${host} redirects to a URL that ACME servers do not follow: they need http or https, a hostname, and port 80 or 443`
    url = next
  }
  return `${host} redirects more than ${REDIRECTS_MAX} times`
}

const isFollowed = ({ protocol, port, hostname }: URL): boolean =>
  /^https?:$/.test(protocol) &&
  ['', '80', '443'].includes(port) &&
  isIP(hostname.replace(/^\[|\]$/g, '')) === 0

/**
 * Queries DNS directly first. The system resolver (getaddrinfo) runs on a small shared thread pool, so unresponsive
 * name servers would delay every other lookup on the node. It is used only for names that DNS does not know, to honour
 * /etc/hosts.
 */
const resolveHost = async (host: string): Promise<readonly LookupAddress[]> => {
  const resolver = new Resolver(DNS_LIMITS)
  const results = await Promise.allSettled([resolver.resolve4(host), resolver.resolve6(host)])
  const addresses = results.flatMap(result => (result.status === 'fulfilled' ? result.value : []))
  if (addresses.length > 0) return addresses.map(address => ({ address, family: isIP(address) }))
  for (const result of results)
    if (result.status === 'rejected' && !isUnknownName(codeOf(result.reason))) throw result.reason
  return lookup(host, { all: true })
}

const isUnknownName = (code: string): boolean => code === 'ENOTFOUND' || code === 'ENODATA'
