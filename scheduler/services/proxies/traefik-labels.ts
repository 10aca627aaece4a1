/**
 * Translates Traefik's labels into sites, the HTTP routes of Tutti's reverse proxy. It fails closed: a router with an
 * access restriction that Tutti cannot enforce becomes a site that denies requests.
 */
import type { Labels } from '../../model/meta.ts'
import type { SiteRule } from '../../model/site.ts'
import { reviewSettings, type UnsupportedSetting } from '../../validate/settings.ts'
import { SITE_RULES_MAX } from '../../validate/site-rules.ts'
import { type Matcher, parseRule } from './label-rule.ts'
import { isFalse, type LabelReading, type LabelSite, splitList, trimSlashes } from './matchers.ts'
import { exceedsRulesLength, restrictsAccess, SITE_RULES_LENGTH_MAX, withRules } from './site-rules.ts'
import { translateMiddleware } from './traefik-middlewares.ts'
import { mergeRoutes, ROUTES_MAX, type Route, redirectsAllHttp } from './traefik-routes.ts'
import {
  classifyMiddleware,
  classifyOtherLabel,
  classifyRouterOption,
  classifyServiceOption,
  hasOnlySecureEntryPoints,
} from './traefik-settings.ts'
import type { Unenforced } from './translation.ts'

/**
 * Bounds the parsing cost, which every node pays. Large real Compose files have about a hundred labels for one service.
 */
const LABELS_MAX = 1_000
const RULES_LENGTH_MAX = 32 * 1024
/** Limits the middlewares of one router, including the members of its chains. */
const MIDDLEWARES_MAX = 50

const SECTION = /^traefik\.http\.(routers|middlewares|services)\.([^.]+)\.(.+)$/i

type Entry = readonly [label: string, setting: UnsupportedSetting | null]

/** A router, middleware or service. */
type Section = {
  /** The options by lower-case name, because Traefik ignores their case. */
  readonly options: Map<string, string>
  readonly entries: Entry[]
  /** The site rules that a middleware translates to. Empty for routers and services. */
  readonly rules: readonly SiteRule[]
}

type Sections = Record<'routers' | 'middlewares' | 'services', Map<string, Section>>

const CLASSIFIERS = {
  routers: classifyRouterOption,
  middlewares: classifyMiddleware,
  services: classifyServiceOption,
}

/** `port` is the pod's port for routers that name none. */
export const readTraefikLabels = (labels: Labels, port: number, unenforced: Unenforced): LabelReading => {
  const own = Object.entries(labels).filter(([label]) => /^traefik\./i.test(label))
  if (own.some(([label, value]) => label.toLowerCase() === 'traefik.enable' && isFalse(value)))
    return { sites: [], warnings: [], rejections: [] }
  const rulesLength = own.reduce((sum, [label, { length }]) => sum + (/\.rule$/i.test(label) ? length : 0), 0)
  if (own.length > LABELS_MAX || rulesLength > RULES_LENGTH_MAX) return overLimit(port)

  const { sections, others } = groupLabels(own, unenforced)
  const reader = new RouterReader(sections, port, unenforced)
  const routes: Route[] = []
  for (const [name, router] of sections.routers) {
    routes.push(...reader.read(name, router))
    if (routes.length > ROUTES_MAX) return overLimit(port)
  }
  const sites = mergeRoutes(routes)
  if (sites === null || exceedsRulesLength(sites)) return overLimit(port)
  const [problem] = reviewSettings(others).rejections
  return {
    sites,
    ...reviewSettings([...others, ...reader.entries()]),
    ...(problem === undefined ? {} : { problem }),
  }
}

const overLimit = (port: number): LabelReading => {
  const problem = `a workload has at most ${LABELS_MAX} Traefik labels, ${ROUTES_MAX} routes, ${RULES_LENGTH_MAX} characters of rules, and ${SITE_RULES_LENGTH_MAX} of middlewares for all routes`
  return { sites: [{ host: '', port: String(port), problem }], warnings: [], rejections: [problem], problem }
}

type Label = { readonly label: string; readonly option: string; readonly value: string }

const groupLabels = (
  labels: readonly (readonly [string, string])[],
  unenforced: Unenforced,
): { readonly sections: Sections; readonly others: readonly Entry[] } => {
  const groups: Record<keyof Sections, Map<string, Label[]>> = {
    routers: new Map(),
    middlewares: new Map(),
    services: new Map(),
  }
  const others: Entry[] = []
  for (const [label, value] of labels) {
    const [, kind, name = '', option = ''] = SECTION.exec(label) ?? []
    if (kind === undefined) {
      others.push([label, classifyOtherLabel(label.slice('traefik.'.length).toLowerCase())])
      continue
    }
    const group = groups[kind.toLowerCase() as keyof Sections]
    group.set(name, [...(group.get(name) ?? []), { label, option: option.toLowerCase(), value }])
  }
  const read = (kind: keyof Sections): Map<string, Section> =>
    new Map([...groups[kind]].map(([name, group]) => [name, readSection(kind, group, unenforced)]))
  return {
    sections: { routers: read('routers'), middlewares: read('middlewares'), services: read('services') },
    others,
  }
}

const readSection = (kind: keyof Sections, labels: readonly Label[], unenforced: Unenforced): Section => {
  const options = new Map(labels.map(({ option, value }) => [option, value]))
  const translated = kind === 'middlewares' ? translateMiddleware(options, unenforced) : undefined
  const entries = labels.map(({ label, option, value }): Entry => {
    if (options.get(option) !== value)
      return [label, { refused: 'another label differs from it only in case' }]
    const setting = translated?.settings.get(option)
    return [label, setting === undefined ? CLASSIFIERS[kind](option, value) : setting]
  })
  return { options, entries, rules: translated?.rules ?? [] }
}

const withoutProvider = (name: string): string => name.replace(/@(?:docker|swarm)$/, '')
const isRefused = ([, setting]: Entry): boolean => setting !== null && 'refused' in setting

/** Translates routers into routes, and tracks which middlewares and services they use. */
class RouterReader {
  readonly #sections: Sections
  readonly #port: number
  readonly #unenforced: Unenforced
  readonly #used = new Set<Section>()
  readonly #entries = new Map<string, Entry>()
  readonly #lists = new Map<string, readonly string[]>()

  constructor(sections: Sections, port: number, unenforced: Unenforced) {
    this.#unenforced = unenforced
    this.#sections = sections
    this.#port = port
  }

  /** Returns the outcome for every label. Call it after the last `read`. */
  entries(): readonly Entry[] {
    const { routers, middlewares, services } = this.#sections
    const all = [...routers.values(), ...middlewares.values(), ...services.values()]
    const unused = { warned: 'no router of this workload uses it' }
    return [
      ...all.flatMap(section =>
        this.#used.has(section) ? section.entries : section.entries.map(([label]): Entry => [label, unused]),
      ),
      ...this.#entries.values(),
    ]
  }

  read(name: string, router: Section): readonly Route[] {
    const { options } = router
    const prefix = `traefik.http.routers.${name}`
    const { middlewares, missing } = this.#findMiddlewares(prefix, options.get('middlewares'))
    const serviceName = withoutProvider(options.get('service') ?? '')
    const service = this.#findService(serviceName)
    const used = [router, ...middlewares, ...(service === undefined ? [] : [service])]
    for (const section of used) this.#used.add(section)
    const rules = middlewares.flatMap(middleware => middleware.rules)
    const excess =
      rules.length > SITE_RULES_MAX
        ? this.#note(`${prefix}.middlewares`, { refused: `a route has at most ${SITE_RULES_MAX} site rules` })
        : undefined
    const refusal = missing ?? excess ?? used.map(({ entries }) => entries.find(isRefused)).find(Boolean)

    const text = options.get('rule')
    if (text === undefined) {
      this.#note(prefix, { warned: 'the router has no rule, and Tutti has no default rule' })
      return []
    }
    const redirects = middlewares.some(isRedirect)
    const isSecure = hasTls(options) || hasOnlySecureEntryPoints(options.get('entrypoints'))
    const { places, problem: unknown } = parseRule(text)
    const hasPattern = places.some(({ pathPattern }) => pathPattern !== undefined)
    const rule = { places, problem: unknown ?? (hasPattern ? (this.#unenforced?.refused ?? null) : null) }
    if (
      rule.problem !== null &&
      (redirects || rules.some(redirectsAllHttp)) &&
      !isSecure &&
      refusal === undefined &&
      !restrictsAccess({ rules })
    ) {
      this.#note(`${prefix}.rule`, { warned: `${rule.problem}; sites with TLS redirect to HTTPS anyway` })
      return []
    }
    const ruleEntry =
      rule.problem === null ? undefined : this.#note(`${prefix}.rule`, { refused: rule.problem })
    const foreignService = serviceName.includes('@')
      ? this.#note(`${prefix}.service`, {
          warned: 'this service exists only in Traefik, so the route is not served',
        })
      : undefined

    const common = {
      port: service?.options.get('loadbalancer.server.port') ?? String(this.#port),
      ...(service !== undefined && isSticky(service) ? { isSticky: true as const } : {}),
    }
    const priority = Number(options.get('priority')) || text.length
    const isGuarded = restrictsAccess({ rules })
    const strips = middlewares.flatMap(({ options }) => options.get('stripprefix.prefixes') ?? [])
    return rule.places.map(({ host = '', ...place }) => {
      const stripEntry = this.#checkStrips(prefix, strips, place)
      const protection =
        refusal ??
        (place.path === undefined && !isGuarded ? undefined : ruleEntry) ??
        (isGuarded ? foreignService : undefined) ??
        stripEntry
      const cause = protection ?? ruleEntry ?? foreignService
      const { warnings, rejections } = reviewSettings(cause === undefined ? [] : [cause])
      const problem = rejections[0] ?? warnings[0]
      const site: LabelSite = {
        host,
        ...(problem === undefined ? place : widen(place)),
        ...common,
        ...(problem === undefined ? withRules(rules) : { problem }),
        ...(problem !== undefined && protection === undefined ? { yields: true } : {}),
      }
      return { site, priority, isSecure, redirects }
    })
  }

  #note(label: string, setting: UnsupportedSetting): Entry {
    const entry = [label, setting] as const
    this.#entries.set(label, entry)
    return entry
  }

  /** Memoized, because many routers may share a long list. Returns one item more than the limit, so that callers notice the excess. */
  #split(text = ''): readonly string[] {
    const list = this.#lists.get(text) ?? [...new Set(splitList(text))].slice(0, MIDDLEWARES_MAX + 1)
    this.#lists.set(text, list)
    return list
  }

  #findMiddlewares(
    prefix: string,
    list: string | undefined,
  ): { readonly middlewares: readonly Section[]; readonly missing: Entry | undefined } {
    const middlewares: Section[] = []
    const refuse = (refused: string) => ({
      middlewares,
      missing: this.#note(`${prefix}.middlewares`, { refused }),
    })
    // Expands chains depth first, so that their members keep their order. The limit also stops a chain that contains
    // itself.
    const pending = this.#split(list).toReversed()
    for (let name = pending.pop(); name !== undefined; name = pending.pop()) {
      if (middlewares.length + pending.length >= MIDDLEWARES_MAX)
        return refuse(`a router has at most ${MIDDLEWARES_MAX} middlewares`)
      const middleware = this.#sections.middlewares.get(withoutProvider(name))
      if (middleware === undefined)
        return refuse(`it needs the middleware ${name.slice(0, 80)}, which no label describes`)
      middlewares.push(middleware)
      pending.push(...this.#split(middleware.options.get('chain.middlewares')).toReversed())
    }
    return { middlewares, missing: undefined }
  }

  #findService(name: string): Section | undefined {
    const { services } = this.#sections
    const all = [...services.values()]
    return services.get(name) ?? all.find(({ options }) => options.has('loadbalancer.server.port')) ?? all[0]
  }

  /** Rejects `stripprefix` if older nodes could not apply it. They can strip only a route's own path. */
  #checkStrips(prefix: string, strips: readonly string[], { path = '' }: Matcher): Entry | undefined {
    if (this.#unenforced === null) return undefined
    const stripsOwnPath = (list: string): boolean =>
      this.#split(list).some(one => trimSlashes(one) === trimSlashes(path))
    return strips.every(stripsOwnPath) ? undefined : this.#note(`stripprefix of ${prefix}`, this.#unenforced)
  }
}

const hasTls = (options: Section['options']): boolean =>
  [...options].some(([name, value]) => name.startsWith('tls') && !isFalse(value))

/**
 * Widens the matcher of a denied route, so that the denial covers the whole literal prefix, with or without its
 * trailing slash.
 */
const widen = ({ path = '', isExact }: Matcher): Matcher => {
  if (isExact) return { path, isExact }
  return trimSlashes(path) === '' ? {} : { path: trimSlashes(path) }
}

const isRedirect = ({ options }: Section): boolean =>
  options.has('redirectscheme.scheme') || !isFalse(options.get('headers.sslredirect') ?? 'false')

const isSticky = ({ options }: Section): boolean =>
  options.keys().some(name => name.startsWith('loadbalancer.sticky.cookie')) &&
  !isFalse(options.get('loadbalancer.sticky.cookie'))
