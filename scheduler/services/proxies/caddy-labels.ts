/** Translates the labels of caddy-docker-proxy into sites: `caddy: shop.example.com` with `caddy.reverse_proxy: {{upstreams 8080}}`. */
import type { Labels } from '../../model/meta.ts'
import { classifyUnknown, reviewSettings, type UnsupportedSetting } from '../../validate/settings.ts'
import { type LabelReading, type LabelSite, normalizeHost, splitList, trimSlashes } from './places.ts'
import { classifyRequestHeader, NO_BACKEND_TLS, NO_TLS_OPTIONS } from './traefik-settings.ts'

/** `caddy_1` begins another site block. */
const LABEL = /^(caddy(?:_\d+)?)(?:\.(.+))?$/
const UPSTREAMS = /^\{\{ ?upstreams(?: (https?))?(?: (\d{1,5}))? ?\}\}$/
const ADDRESS = /^(https?:\/\/)?([^/:]*)(?::(\d+))?(\/.*)?$/
const ADDRESSES_MAX = 500

type Block = Map<string, string>

/** `port`: of the pod, for blocks that name none. */
export const readCaddyLabels = (labels: Labels, port: number): LabelReading => {
  const blocks = new Map<string, Block>()
  for (const [label, value] of Object.entries(labels)) {
    const [, name, directive = ''] = LABEL.exec(label) ?? []
    if (name !== undefined) blocks.set(name, (blocks.get(name) ?? new Map()).set(directive, value))
  }
  const readings = [...blocks].map(([name, block]) => readBlock(name, block, port))
  const sites = readings.flatMap(({ sites }) => sites)
  if (sites.length > ADDRESSES_MAX) {
    const problem = `a workload has at most ${ADDRESSES_MAX} addresses in Caddy labels`
    return {
      sites: [{ host: '', port: String(port), problem }],
      warnings: [],
      rejections: [problem],
      problem,
    }
  }
  return {
    sites,
    warnings: readings.flatMap(({ warnings }) => warnings),
    rejections: readings.flatMap(({ rejections }) => rejections),
  }
}

const readBlock = (name: string, block: Block, port: number): LabelReading => {
  const addresses = splitList(block.get(''))
  const proxy = block.get('reverse_proxy')
  const isServed = name === 'caddy' && proxy !== undefined && addresses.length > 0
  const directives = [...block].filter(([directive]) => directive !== '')
  const places = addresses.map(parseAddress)
  const settings = directives.map(([directive, value]) => {
    const setting = isServed ? classifyDirective(directive, value) : classifyUnserved(directive)
    return [`${name}.${directive}`, setting] as const
  })
  const otherPort = places.find(
    ({ listenPort }) => !['80', '443', undefined].includes(listenPort),
  )?.listenPort
  const portSetting = { refused: 'Tutti serves routes publicly on the ports 80 and 443 of every node' }
  const review = reviewSettings(
    isServed && otherPort !== undefined ? [...settings, [`the port in ${name}`, portSetting]] : settings,
  )
  const [problem] = review.rejections
  if (!isServed && problem === undefined) return { sites: [], ...review }
  const own = parseUpstreams(proxy ?? '')?.port ?? String(port)
  return {
    sites: places.map(({ site }) => ({ ...site, port: own, ...(problem === undefined ? {} : { problem }) })),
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

/** Any directive that is not listed may restrict access, as `respond`, `import` and `handle` do. */
const classifyDirective = (directive: string, value: string): UnsupportedSetting | null => {
  const [head, option = ''] = directive.split('.', 2)
  if (directive === 'reverse_proxy') {
    if (/^\s*[/@]/.test(value))
      return { refused: "Tutti's proxy has no request matchers; put the path into the address" }
    const upstreams = parseUpstreams(value)
    if (upstreams === null) return { warned: "Tutti's proxy forwards to the pods of this workload" }
    return upstreams.scheme === 'https' ? NO_BACKEND_TLS : null
  }
  if (head === 'reverse_proxy' && option.includes('header_up'))
    return classifyRequestHeader((splitList(value)[0] ?? '').toLowerCase())
  if (head === 'tls' && /client_auth|protocols|ciphers|curves/.test(option)) return NO_TLS_OPTIONS
  return ['reverse_proxy', 'encode', 'tls', 'log', 'header'].includes(head!)
    ? { warned: "Tutti's proxy does not have this directive" }
    : { refused: 'only Caddy has this directive, which may restrict access' }
}

/** Tutti serves nothing for such a block, but the block may protect a path of another one. */
const classifyUnserved = (directive: string): UnsupportedSetting => {
  const setting = classifyUnknown(directive)
  if ('refused' in setting) return setting
  return /(?:^|[._])(?:respond|abort|error|import|remote_ip|client_ip)(?:$|[._])/.test(directive)
    ? { refused: 'only Caddy has this directive, which may restrict access' }
    : { warned: 'Tutti serves only the labels caddy and caddy.reverse_proxy together' }
}
