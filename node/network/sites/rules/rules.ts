/**
 * The middleware pipeline that enforces site rules (`scheduler/model/site.ts`). It is loaded lazily, with the first
 * site that has rules. Each rule is compiled to a step, and a request passes through the steps in order until one
 * responds to it. The steps treat all protocols alike: HTTP/1.1, HTTP/2, gRPC and WebSocket handshakes.
 */
import { namespaceOf, type SiteRule, type SiteView } from '../../../../scheduler/index.ts'
import { unreachable } from '../../../diagnostics/errors.ts'
import type { Destination } from '../../proxy/balancer.ts'
import { Budget } from '../budget.ts'
import { filterHeaders, type Origin, requestHeaders, valueIn } from '../headers.ts'
import type { Passage } from '../passage.ts'
import type { Reply, WebRequest } from '../responses.ts'
import type { SiteSecrets } from '../secrets.ts'
import { hostOf, isProtection, type PathPattern, pathFor, pathOf } from '../table.ts'
import { compileBasicAuth } from './basic-auth.ts'
import { Compression } from './compress.ts'
import { type ForwardAuthParts, ForwardAuths } from './forward-auth.ts'
import { Neighbours } from './neighbours.ts'
import { Passwords } from './passwords.ts'
import { Pattern } from './patterns.ts'
import { findClient, Ranges } from './ranges.ts'
import { RateLimits } from './rate-limit.ts'
import {
  compileBodyLimit,
  compileCors,
  compileHeaders,
  compileHsts,
  compileIpFilter,
  compileRedirect,
  compileRewrite,
} from './steps.ts'
import { findRuleProblem } from './validate.ts'
import type { Step, Visit } from './visit.ts'

type RulesParts = ForwardAuthParts & {
  readonly secrets: SiteSecrets
  /** The default for sites that specify no trusted proxies. Already validated. */
  readonly trustedProxies: readonly string[]
}

type Arrival = {
  readonly request: WebRequest
  readonly site: SiteView
  /** The immediate peer of the connection, which may be a proxy. */
  readonly peer: Origin
  /** The real client, as returned by `findClient`. */
  readonly origin: Origin
}

export type Rules = {
  /**
   * Compiles the sites and returns them, with a `problem` on each site whose rules cannot be evaluated. The other
   * methods accept only these returned sites.
   */
  update(sites: readonly SiteView[]): readonly SiteView[]
  /** Closes the connections to all authentication servers except `targets`. */
  keepOnly(targets: readonly Destination[]): void
  readonly patternOf: (site: SiteView) => PathPattern | undefined
  /** Returns the client behind the site's trusted proxies, or `peer` itself. */
  findClient(site: SiteView, peer: Origin, headers: readonly string[]): Origin
  hasProtectedNeighbour(site: SiteView): boolean
  /** Whether requests to the site must go through `apply`. */
  concerns(site: SiteView): boolean
  /**
   * Resolves with a rule's own response, or with the request to send to the pod. Rejects with an `HttpError` if the
   * request cannot be evaluated.
   */
  apply(arrival: Arrival): Promise<Reply | Passage>
  stop(): void
}

type Compiled = {
  /** The site, with `problem` set if its rules are invalid. */
  readonly site: SiteView
  readonly pattern?: Pattern | undefined
  /** The trusted proxies, or null if there are none. */
  readonly trusted: Ranges | null
  readonly steps: readonly Step[]
  /** The access control steps, which also apply to alternative spellings of the site's path. */
  readonly protections: readonly Step[]
}

const compress: Step = visit => {
  visit.isCompressed = true
  return null
}

/** Rule types whose steps depend on the site or its namespace, and so cannot be shared between sites. */
const BOUND_TO_SITE: ReadonlySet<SiteRule['type']> = new Set(['basic-auth', 'forward-auth', 'rate-limit'])

const rangesOf = (cidrs: readonly string[]): Ranges | null => (cidrs.length === 0 ? null : new Ranges(cidrs))

export const createRules = (parts: RulesParts): Rules => {
  const passwords = new Passwords(parts.clock)
  const rateLimits = new RateLimits(parts.clock)
  const forwardAuths = new ForwardAuths(parts)
  const compression = new Compression()
  const trustedByNode = rangesOf(parts.trustedProxies)
  /**
   * Cached by identity: a site stays the same object while the sites of its owning workload or object are unchanged.
   */
  const compiled = new WeakMap<SiteView, Compiled>()
  const sharedSteps = new WeakMap<SiteRule, Step>()
  let latest: { readonly given: readonly SiteView[]; readonly sites: readonly SiteView[] } | null = null
  let neighbours = new Neighbours([])

  const compileRule = (site: SiteView, rule: SiteRule, position: number): Step => {
    switch (rule.type) {
      case 'basic-auth':
        return compileBasicAuth(rule, namespaceOf(site.service), { passwords, secrets: parts.secrets })
      case 'forward-auth':
        return forwardAuths.compile(site, rule)
      case 'ip-filter':
        return compileIpFilter(rule)
      case 'redirect':
        return compileRedirect(rule)
      case 'rewrite':
        return compileRewrite(rule)
      case 'headers':
        return compileHeaders(rule)
      case 'cors':
        return compileCors(rule)
      case 'hsts':
        return compileHsts(rule)
      case 'compress':
        return compress
      case 'rate-limit': {
        const { owner, host, path, isExact, pathPattern } = site
        return rateLimits.compile(JSON.stringify([owner, host, path, isExact, pathPattern, position]), rule)
      }
      case 'body-limit':
        return compileBodyLimit(rule)
      default:
        return unreachable(rule)
    }
  }

  /** Compiles a rule once where possible, because several routes of a workload may share a middleware. */
  const stepOf = (site: SiteView, rule: SiteRule, position: number): Step => {
    const step = sharedSteps.get(rule) ?? compileRule(site, rule, position)
    if (!BOUND_TO_SITE.has(rule.type)) sharedSteps.set(rule, step)
    return step
  }

  const compile = (site: SiteView): Compiled => {
    const problem = findRuleProblem(site)
    if (problem !== null) return { site: { problem, ...site }, trusted: null, steps: [], protections: [] }
    const { rules = [], pathPattern, trustedProxies } = site
    const steps = rules.map((rule, position) => stepOf(site, rule, position))
    return {
      site,
      pattern: pathPattern === undefined ? undefined : new Pattern(pathPattern),
      trusted: trustedProxies === undefined ? trustedByNode : rangesOf(trustedProxies),
      steps,
      protections: steps.filter((_, position) => isProtection(rules[position]!)),
    }
  }

  const compiledOf = (site: SiteView): Compiled => {
    const known = compiled.get(site)
    if (known !== undefined) return known
    const result = compile(site)
    compiled.set(site, result).set(result.site, result)
    return result
  }

  const findOrigin: Rules['findClient'] = (site, peer, headers) => {
    const { trusted } = compiledOf(site)
    return trusted === null ? peer : findClient(trusted, peer, headers)
  }

  /**
   * Runs the protections of neighbouring sites, then the site's own steps. Returns null if every step admits the
   * request.
   */
  const run = async (visit: Visit, { site, peer, origin, request }: Arrival): Promise<Reply | null> => {
    for (const other of neighbours.find(site, hostOf(origin.host), pathOf(visit.url), visit.budget)) {
      visit.origin = findOrigin(other, peer, request.rawHeaders)
      const reply = await runSteps(visit, compiledOf(other).protections)
      if (reply !== null) return reply
    }
    visit.origin = origin
    return runSteps(visit, compiledOf(site).steps)
  }

  return {
    update(given) {
      if (latest?.given === given) return latest.sites
      latest = { given, sites: given.map(site => compiledOf(site).site) }
      neighbours = new Neighbours(latest.sites)
      return latest.sites
    },
    keepOnly: targets => forwardAuths.keepOnly(targets),
    patternOf: site => compiledOf(site).pattern,
    findClient: findOrigin,
    hasProtectedNeighbour: site => neighbours.isNear(site),
    concerns: site => site.rules !== undefined || neighbours.isNear(site),
    async apply(arrival) {
      const { request, site, origin } = arrival
      const visit: Visit = {
        request,
        origin,
        url: request.url ?? '/',
        headers: neighbours.removeIdentity(site, requestHeaders(request.rawHeaders, origin)),
        bodyBytesMax: Number.POSITIVE_INFINITY,
        isCompressed: false,
        responseEdits: [],
        budget: new Budget(),
      }
      const editResponse = (headers: string[]): void => {
        for (const edit of visit.responseEdits.toReversed()) edit(headers)
      }
      const reply = await run(visit, arrival)
      if (reply !== null) {
        editResponse(reply.headers)
        return reply
      }
      return {
        url: pathFor(site, visit.url),
        headers: visit.headers,
        bodyBytesMax: visit.bodyBytesMax,
        filterTrailers: trailers =>
          filterHeaders(
            neighbours.removeIdentity(site, trailers),
            name => valueIn(visit.headers, name) === undefined,
          ),
        editResponse,
        createEncoder: (status, headers) =>
          visit.isCompressed ? compression.createEncoder(request, status, headers) : null,
      }
    },
    stop() {
      passwords.stop()
      forwardAuths.stop()
    },
  }
}

const runSteps = async (visit: Visit, steps: readonly Step[]): Promise<Reply | null> => {
  for (const step of steps) {
    const reply = await step(visit)
    if (reply !== null) return reply
  }
  return null
}
