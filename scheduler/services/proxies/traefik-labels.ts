/** Translates Traefik's labels into sites. A router with a protection that Tutti cannot enforce becomes a site that denies requests. */
import type { Labels } from '../../model/meta.ts'
import { reviewSettings, type UnsupportedSetting } from '../../validate/settings.ts'
import { type Place, parseRule } from '../label-rule.ts'
import { isFalse, type LabelReading, type LabelSite, placeKeyOf, splitList, trimSlashes } from './places.ts'
import {
  classifyMiddleware,
  classifyOtherLabel,
  classifyRouterOption,
  classifyServiceOption,
  hasOnlySecureEntryPoints,
  NO_REWRITE,
} from './traefik-settings.ts'

/** Every node reads the labels, so their cost is limited. Large real files have about a hundred labels for one service. */
const LABELS_MAX = 1_000
const RULES_LENGTH_MAX = 32 * 1024
const ROUTES_MAX = 500
/** Of one router, with the members of its chains. */
const MIDDLEWARES_MAX = 50

const SECTION = /^traefik\.http\.(routers|middlewares|services)\.([^.]+)\.(.+)$/i

type Entry = readonly [label: string, setting: UnsupportedSetting | null]

/** A router, middleware or service. */
type Section = {
  /** By name in lower case: Traefik ignores the case of options. */
  readonly options: Map<string, string>
  readonly entries: Entry[]
}

type Sections = Record<'routers' | 'middlewares' | 'services', Map<string, Section>>

const CLASSIFIERS = {
  routers: classifyRouterOption,
  middlewares: classifyMiddleware,
  services: classifyServiceOption,
}

type Route = {
  readonly site: LabelSite
  /** Traefik's: the explicit one, or the length of the rule. */
  readonly priority: number
  readonly isSecure: boolean
  readonly redirects: boolean
}

/** `port`: of the pod, for routers that name none. */
export const readTraefikLabels = (labels: Labels, port: number): LabelReading => {
  const own = Object.entries(labels).filter(([label]) => /^traefik\./i.test(label))
  if (own.some(([label, value]) => label.toLowerCase() === 'traefik.enable' && isFalse(value)))
    return { sites: [], warnings: [], rejections: [] }
  const rulesLength = own.reduce((sum, [label, { length }]) => sum + (/\.rule$/i.test(label) ? length : 0), 0)
  if (own.length > LABELS_MAX || rulesLength > RULES_LENGTH_MAX) return overLimit(port)

  const { sections, others } = groupLabels(own)
  const reader = new RouterReader(sections, port)
  const routes: Route[] = []
  for (const [name, router] of sections.routers) {
    routes.push(...reader.read(name, router))
    if (routes.length > ROUTES_MAX) return overLimit(port)
  }
  const [problem] = reviewSettings(others).rejections
  return {
    sites: mergeRoutes(routes),
    ...reviewSettings([...others, ...reader.entries()]),
    ...(problem === undefined ? {} : { problem }),
  }
}

const overLimit = (port: number): LabelReading => {
  const problem = `a workload has at most ${LABELS_MAX} Traefik labels, ${ROUTES_MAX} routes and ${RULES_LENGTH_MAX} characters of rules`
  return { sites: [{ host: '', port: String(port), problem }], warnings: [], rejections: [problem], problem }
}

const groupLabels = (
  labels: readonly (readonly [string, string])[],
): { readonly sections: Sections; readonly others: readonly Entry[] } => {
  const sections: Sections = { routers: new Map(), middlewares: new Map(), services: new Map() }
  const others: Entry[] = []
  for (const [label, value] of labels) {
    const [, kindText, name = '', optionText = ''] = SECTION.exec(label) ?? []
    if (kindText === undefined) {
      others.push([label, classifyOtherLabel(label.slice('traefik.'.length).toLowerCase())])
      continue
    }
    const kind = kindText.toLowerCase() as keyof Sections
    const option = optionText.toLowerCase()
    const section: Section = sections[kind].get(name) ?? { options: new Map(), entries: [] }
    sections[kind].set(name, section)
    const isAmbiguous = (section.options.get(option) ?? value) !== value
    section.entries.push([
      label,
      isAmbiguous
        ? { refused: 'another label differs from it only in case' }
        : CLASSIFIERS[kind](option, value),
    ])
    section.options.set(option, value)
  }
  return { sections, others }
}

const withoutProvider = (name: string): string => name.replace(/@(?:docker|swarm)$/, '')
const isRefused = ([, setting]: Entry): boolean => setting !== null && 'refused' in setting

/** Reads routers, and collects the settings that they use. */
class RouterReader {
  readonly #sections: Sections
  readonly #port: number
  readonly #used = new Set<Section>()
  readonly #entries = new Map<string, Entry>()
  readonly #lists = new Map<string, readonly string[]>()

  constructor(sections: Sections, port: number) {
    this.#sections = sections
    this.#port = port
  }

  /** Call it after the last `read`. */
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
    const refusal = missing ?? used.map(({ entries }) => entries.find(isRefused)).find(Boolean)

    const text = options.get('rule')
    if (text === undefined) {
      this.#note(prefix, { warned: 'the router has no rule, and Tutti has no default rule' })
      return []
    }
    const redirects = middlewares.some(isRedirect)
    const isSecure = hasTls(options) || hasOnlySecureEntryPoints(options.get('entrypoints'))
    const rule = parseRule(text)
    if (rule.problem !== null && redirects && !isSecure && refusal === undefined) {
      this.#note(`${prefix}.rule`, { warned: `${rule.problem}; sites with TLS redirect to HTTPS anyway` })
      return []
    }
    const ruleEntry =
      rule.problem === null ? undefined : this.#note(`${prefix}.rule`, { refused: rule.problem })
    const foreignService = serviceName.includes('@')
      ? this.#note(`${prefix}.service`, {
          warned: 'only Traefik has this service, so the route is not served',
        })
      : undefined

    const common = {
      port: service?.options.get('loadbalancer.server.port') ?? String(this.#port),
      ...(service !== undefined && isSticky(service) ? { isSticky: true as const } : {}),
    }
    const priority = Number(options.get('priority')) || text.length
    const strips = middlewares.flatMap(({ options }) => options.get('stripprefix.prefixes') ?? [])
    return rule.places.map(({ host = '', ...place }) => {
      const stripEntry = this.#checkStrips(prefix, strips, place)
      const protection = refusal ?? (place.path === undefined ? undefined : ruleEntry) ?? stripEntry
      const cause = protection ?? ruleEntry ?? foreignService
      const { warnings, rejections } = reviewSettings(cause === undefined ? [] : [cause])
      const problem = rejections[0] ?? warnings[0]
      const site: LabelSite = {
        host,
        ...place,
        ...common,
        ...(strips.length > 0 && stripEntry === undefined ? { stripsPath: true } : {}),
        ...(problem === undefined ? {} : { problem }),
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
    // The loop also visits the names that chains add.
    const names = new Set(this.#split(list))
    for (const name of names) {
      if (names.size > MIDDLEWARES_MAX) return refuse(`a router has at most ${MIDDLEWARES_MAX} middlewares`)
      const middleware = this.#sections.middlewares.get(withoutProvider(name))
      if (middleware === undefined)
        return refuse(`it needs the middleware ${name.slice(0, 80)}, which no label describes`)
      middlewares.push(middleware)
      for (const member of this.#split(middleware.options.get('chain.middlewares'))) names.add(member)
    }
    return { middlewares, missing: undefined }
  }

  #findService(name: string): Section | undefined {
    const { services } = this.#sections
    const all = [...services.values()]
    return services.get(name) ?? all.find(({ options }) => options.has('loadbalancer.server.port')) ?? all[0]
  }

  #checkStrips(prefix: string, strips: readonly string[], { path }: Place): Entry | undefined {
    const stripsOwnPath = (list: string): boolean => this.#split(list).some(one => trimSlashes(one) === path)
    return strips.every(stripsOwnPath) ? undefined : this.#note(`stripprefix of ${prefix}`, NO_REWRITE)
  }
}

const hasTls = (options: Section['options']): boolean =>
  [...options].some(([name, value]) => name.startsWith('tls') && !isFalse(value))

const isRedirect = ({ options }: Section): boolean =>
  options.has('redirectscheme.scheme') || !isFalse(options.get('headers.sslredirect') ?? 'false')

const isSticky = ({ options }: Section): boolean =>
  options.keys().some(name => name.startsWith('loadbalancer.sticky.cookie')) &&
  !isFalse(options.get('loadbalancer.sticky.cookie'))

const isProtected = ({ site }: Route): boolean => site.problem !== undefined && site.yields === undefined
const isRedirectOnly = ({ site, redirects, isSecure }: Route): boolean =>
  redirects && !isSecure && site.problem === undefined

/** Whether `outer` matches every request of `inner`. Traefik's prefixes are not limited to whole segments. */
const covers = ({ site: outer }: Route, { site: inner }: Route): boolean =>
  (outer.host === '' || outer.host === inner.host) &&
  (outer.isExact ? placeKeyOf(outer) === placeKeyOf(inner) : (inner.path ?? '').startsWith(outer.path ?? ''))

/** Traefik has a router for each scheme, and Tutti one site for both. The strictest router for a place decides. */
const mergeRoutes = (routes: readonly Route[]): readonly LabelSite[] => {
  const protectedRoutes = routes.filter(isProtected)
  const redirecting = routes.filter(isRedirectOnly)
  const secureHosts = new Set(routes.filter(({ isSecure }) => isSecure).map(({ site }) => site.host))
  // Beside routers with TLS, a redirect must not expose further paths over HTTPS.
  const serving = routes.filter(route => !isRedirectOnly(route) || !secureHosts.has(route.site.host))
  const byPlace = new Map<string, Route[]>()
  for (const route of serving) {
    const key = placeKeyOf(route.site)
    byPlace.set(key, [...(byPlace.get(key) ?? []), route])
  }
  return [...byPlace.values()].map(same => {
    const open = same.filter(({ site }) => site.problem === undefined)
    const route = same.find(isProtected) ?? open.find(one => !isRedirectOnly(one)) ?? open[0] ?? same[0]!
    const outranking = protectedRoutes.find(other => other.priority >= route.priority && covers(other, route))
    const { yields: _yields, ...unyielding } = route.site
    const site =
      outranking === undefined || isProtected(route)
        ? route.site
        : { ...unyielding, problem: outranking.site.problem! }
    const allowsHttp =
      (open.length > 0 ? open : same).some(({ isSecure, redirects }) => !isSecure && !redirects) &&
      !redirecting.some(other => other.priority >= route.priority && covers(other, route))
    return allowsHttp ? { ...site, https: 'optional' } : site
  })
}
