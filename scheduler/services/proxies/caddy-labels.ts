/**
 * Translates the labels of caddy-docker-proxy into sites, the HTTP routes of Tutti's reverse proxy. An example is
 * `caddy: shop.example.com` with `caddy.reverse_proxy: {{upstreams 8080}}`.
 */
import type { Labels } from '../../model/meta.ts'
import { classifyUnknown, reviewSettings, type UnsupportedSetting } from '../../validate/settings.ts'
import { SITE_RULES_MAX } from '../../validate/site-rules.ts'
import { type Block, nameOf, type PathMatcher, type Step, translateBlock } from './caddy-directives.ts'
import {
  coversPath,
  type LabelReading,
  type LabelSite,
  normalizeHost,
  routeKeyOf,
  splitList,
  trimSlashes,
} from './matchers.ts'
import {
  exceedsRulesLength,
  findRedirectTarget,
  restrictsAccess,
  SITE_RULES_LENGTH_MAX,
  withRules,
} from './site-rules.ts'
import { NO_BACKEND_TLS, NO_TLS_OPTIONS } from './traefik-settings.ts'
import type { Unenforced } from './translation.ts'

/** Captures the site block and the directive. A suffix, as in `caddy_1`, names another site block. */
const LABEL = /^(caddy(?:_\d+)?)(?:\.(.+))?$/
const UPSTREAMS = /^\{\{ ?upstreams(?: (https?))?(?: (\d{1,5}))? ?\}\}$/
const ADDRESS = /^(https?:\/\/)?([^/:]*)(?::(\d+))?(\/.*)?$/
const ADDRESSES_MAX = 500
/** Bounds the parsing cost, which every node pays. */
const LABELS_MAX = 200
/** The port of a block that only redirects. Such a block adds no port to the pods. */
const NO_PORT = 'none'

/** `port` is the pod's port for blocks that name none. */
export const readCaddyLabels = (labels: Labels, port: number, unenforced: Unenforced): LabelReading => {
  const blocks = new Map<string, Map<string, string>>()
  for (const [label, value] of Object.entries(labels)) {
    const [, name, directive = ''] = LABEL.exec(label) ?? []
    if (name !== undefined) blocks.set(name, (blocks.get(name) ?? new Map()).set(directive, value))
  }
  const count = [...blocks.values()].reduce((sum, { size }) => sum + size, 0)
  const addresses = [...blocks.values()].flatMap(block => splitList(block.get('')))
  if (count > LABELS_MAX || addresses.length > ADDRESSES_MAX) return overLimit(port)
  const readings = [...blocks].map(([name, block]) =>
    name === 'caddy' && block.has('reverse_proxy') && splitList(block.get('')).length > 0
      ? readServed(block, port, unenforced)
      : readUnserved(name, block, port),
  )
  const sites = readings.flatMap(({ sites }) => sites)
  if (sites.length > ADDRESSES_MAX || exceedsRulesLength(sites)) return overLimit(port)
  // Drop a redirect-only site if the same host and path are also served. An `http://` block often just redirects to its
  // HTTPS counterpart.
  const served = new Set(sites.filter(site => site.port !== NO_PORT).map(routeKeyOf))
  return {
    sites: sites.filter(site => site.port !== NO_PORT || !served.has(routeKeyOf(site))),
    warnings: readings.flatMap(({ warnings }) => warnings),
    rejections: readings.flatMap(({ rejections }) => rejections),
  }
}

const overLimit = (port: number): LabelReading => {
  const problem = `a workload has at most ${LABELS_MAX} Caddy labels, with ${ADDRESSES_MAX} addresses and paths, and ${SITE_RULES_LENGTH_MAX} characters of rules for all of them`
  return { sites: [{ host: '', port: String(port), problem }], warnings: [], rejections: [problem], problem }
}

const readServed = (block: Block, port: number, unenforced: Unenforced): LabelReading => {
  const proxy = block.get('reverse_proxy')!.replace(/^\s*@\S+/, '')
  return readBlock('caddy', block, parseUpstreams(proxy)?.port ?? String(port), unenforced)
}

const readBlock = (name: string, block: Block, port: string, unenforced: Unenforced): LabelReading => {
  const addresses = splitList(block.get('')).map(parseAddress)
  const { steps, settings } = translateBlock(block, unenforced)
  const hasOtherPort = addresses.some(({ listenPort }) => !['80', '443', undefined].includes(listenPort))
  const hasTwoPaths =
    addresses.some(({ site }) => site.path !== undefined) &&
    steps.some(({ matcher }) => matcher.path !== undefined)
  const review = reviewSettings([
    ...[...block]
      .filter(([directive]) => directive !== '')
      .map(([directive, value]) => {
        const setting = settings.get(directive)
        const isTranslated =
          setting !== undefined && (setting !== null || nameOf(directive) !== 'reverse_proxy')
        return [`${name}.${directive}`, isTranslated ? setting : classifyDirective(directive, value)] as const
      }),
    [
      `the port in ${name}`,
      hasOtherPort ? { refused: 'Tutti serves routes publicly on the ports 80 and 443 of every node' } : null,
    ],
    [
      `the path in ${name}`,
      hasTwoPaths ? { refused: 'directives have path matchers too; use only those' } : null,
    ],
    [
      name,
      steps.flatMap(({ rules }) => rules).length > SITE_RULES_MAX
        ? { refused: `a site has at most ${SITE_RULES_MAX} rules` }
        : null,
    ],
  ])
  const [problem] = review.rejections
  const paths = problem === undefined ? pathsOf(steps) : [{ problem }]
  return {
    sites: addresses.flatMap(({ site }) => paths.map(path => ({ ...site, port, ...path }))),
    ...review,
  }
}

/**
 * Returns one entry for the whole site and one for each path that a directive names, each with the rules of all
 * matching directives.
 */
const pathsOf = (steps: readonly Step[]): readonly (PathMatcher & Pick<LabelSite, 'rules'>)[] => {
  const matchers = [{}, ...steps.map(({ matcher }) => matcher)]
  const distinct = new Map(matchers.map(matcher => [routeKeyOf({ host: '', ...matcher }), matcher]))
  return [...distinct.values()].map(path => ({
    ...path,
    ...withRules(steps.filter(({ matcher }) => coversPath(matcher, path)).flatMap(({ rules }) => rules)),
  }))
}

/**
 * Reads a block other than the main `caddy` block with `reverse_proxy`. It is served only if it redirects every
 * request. Older nodes ignore such a block, which exposes nothing.
 */
const readUnserved = (name: string, block: Block, port: number): LabelReading => {
  const directives = [...block.keys()].filter(directive => directive !== '')
  if (!directives.some(directive => nameOf(directive) === 'reverse_proxy')) {
    const reading = readBlock(name, block, NO_PORT, null)
    if (
      reading.sites.length > 0 &&
      reading.sites.every(site => findRedirectTarget(site) !== null && !restrictsAccess(site))
    )
      return reading
  }
  const review = reviewSettings(
    directives.map(directive => [`${name}.${directive}`, classifyUnserved(directive)]),
  )
  const [problem] = review.rejections
  if (problem === undefined) return { sites: [], ...review }
  const own = parseUpstreams(block.get('reverse_proxy') ?? '')?.port ?? String(port)
  return {
    sites: splitList(block.get('')).map(address => ({ ...parseAddress(address).site, port: own, problem })),
    ...review,
  }
}

const parseAddress = (
  address: string,
): { readonly site: Omit<LabelSite, 'port'>; readonly listenPort: string | undefined } => {
  const [, scheme, host = address, listenPort, pattern = ''] = ADDRESS.exec(address) ?? []
  const path = trimSlashes(pattern.split('*', 1)[0]!)
  const site = {
    host: normalizeHost(host),
    ...(path === '' ? {} : { path }),
    ...(scheme === 'http://' ? { https: 'off' as const } : {}),
  }
  return { site, listenPort }
}

const parseUpstreams = (
  text: string,
): { readonly scheme: string | undefined; readonly port: string | undefined } | null => {
  const found = UPSTREAMS.exec(text.trim().replace(/\s+/g, ' '))
  return found && { scheme: found[1], port: found[2] }
}

/**
 * Classifies a label that was not translated into a rule. Unlisted directives are rejected, because they may restrict
 * access, as `import` and `handle` do.
 */
const classifyDirective = (directive: string, value: string): UnsupportedSetting | null => {
  const [head, option = ''] = directive.split('.', 2)
  if (directive === 'reverse_proxy') {
    if (/^\s*\//.test(value))
      return { refused: "Tutti's proxy has no path matcher for it; put the path into the address" }
    const upstreams = parseUpstreams(value.replace(/^\s*@\S+/, ''))
    if (upstreams === null) return { warned: "Tutti's proxy forwards to the pods of this workload" }
    return upstreams.scheme === 'https' ? NO_BACKEND_TLS : null
  }
  if (head === 'reverse_proxy' && option.includes('header_up'))
    return { refused: 'clients could forge the header; write it as the value of header_up' }
  if (head === 'tls' && /client_auth|protocols|ciphers|curves/.test(option)) return NO_TLS_OPTIONS
  return ['reverse_proxy', 'encode', 'tls', 'log', 'header'].includes(head!)
    ? { warned: "Tutti's proxy does not support this directive" }
    : { refused: 'this directive is unsupported, and may restrict access' }
}

/** Classifies a directive of a block that Tutti does not serve. The block may still protect a path of another block. */
const classifyUnserved = (directive: string): UnsupportedSetting => {
  const setting = classifyUnknown(directive)
  if ('refused' in setting) return setting
  return /(?:^|[._])(?:respond|abort|error|import|remote_ip|client_ip)(?:$|[._])/.test(directive)
    ? { refused: 'this directive is unsupported, and may restrict access' }
    : {
        warned:
          'Tutti serves only the labels caddy and caddy.reverse_proxy together, and blocks that only redirect',
      }
}
