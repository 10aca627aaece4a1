/** Translates an Ingress into sites, which are the host and path routes of Tutti's reverse proxy. Pure. */
import {
  compareText,
  hasOwnController,
  hasPathPatterns,
  ingressPatternOf,
  readIngress,
  reviewSettings,
  type ServedSite,
  type State,
  type Stored,
  wildcardOf,
} from '../../../../../scheduler/index.ts'
import { type JsonMap, mapOf, omitUndefined } from '../../../../api/manifests/json.ts'
import { siteHost, sitePath } from '../../../../api/manifests/site-names.ts'
import { mapsOf } from '../../validation/rules.ts'

const NGINX = 'nginx.ingress.kubernetes.io/'
/**
 * The idiom for stripping a path prefix from the manual of ingress-nginx: the path `/api(/|$)(.*)` with the rewrite
 * target `/$2`.
 */
const CUT = /^(\/[^()*?$\\[\]]*)\(\/\|\$\)\(\.\*\)$/
const CUT_TARGET = '/$2'

const annotationsOf = (document: JsonMap): Readonly<Record<string, string>> =>
  mapOf(document, 'metadata', 'annotations') as Readonly<Record<string, string>>

export const classOf = (document: JsonMap): string | undefined =>
  (mapOf(document, 'spec').ingressClassName as string | undefined) ??
  annotationsOf(document)['kubernetes.io/ingress.class']

export const sitesOfIngress = (document: JsonMap): Pick<Stored, 'sites' | 'siteClass'> => {
  const spec = mapOf(document, 'spec')
  const annotations = annotationsOf(document)
  const findTls = tlsFinderOf(spec)
  const common = (host: string): Pick<ServedSite, 'https' | 'certificate' | 'isSticky'> => ({
    ...(findTls(host) === undefined
      ? { https: 'off' }
      : omitUndefined({
          certificate: (findTls(host)!.secretName as string) || undefined,
          https: annotations[`${NGINX}ssl-redirect`] === 'false' ? ('optional' as const) : undefined,
        })),
    ...(annotations[`${NGINX}affinity`] === 'cookie' ? { isSticky: true } : {}),
  })
  const sites = mapsOf(spec, 'rules').flatMap(rule => {
    const host = hostIn(rule)
    return mapsOf(mapOf(rule, 'http'), 'paths').flatMap((path): readonly ServedSite[] => {
      const target = parseBackend(path.backend)
      return target === null ? [] : [{ host, ...target, ...pathFields(path, annotations), ...common(host) }]
    })
  })
  const rest = parseBackend(spec.defaultBackend)
  const all = rest === null ? sites : [...sites, { host: '', ...rest, ...common('') }]
  const unique = new Map(
    all.map(site => [`${site.host} ${site.path} ${site.isExact} ${site.pathPattern}`, site]),
  )
  const siteClass = classOf(document)
  return unique.size === 0 ? {} : { sites: [...unique.values()], ...omitUndefined({ siteClass }) }
}

/** Creates a lookup of the `tls` entry for a host: by exact name, then by wildcard, then the entry without hosts. */
const tlsFinderOf = (spec: JsonMap): ((host: string) => JsonMap | undefined) => {
  const hostsOf = ({ hosts }: JsonMap): readonly string[] => (Array.isArray(hosts) ? hosts : [])
  const entries = mapsOf(spec, 'tls')
  const byHost = new Map(
    entries.flatMap(entry => hostsOf(entry).map(host => [siteHost(String(host)), entry])),
  )
  const rest = entries.find(entry => hostsOf(entry).length === 0)
  return host => byHost.get(host) ?? byHost.get(wildcardOf(host)) ?? rest
}

const hostIn = ({ host }: JsonMap): string => (typeof host === 'string' ? (siteHost(host) ?? '') : '')

/** Returns null if the backend is not a Service. */
const parseBackend = (backend: unknown): Pick<ServedSite, 'service' | 'port'> | null => {
  const { name, port } = mapOf(backend, 'service')
  const { name: portName, number } = mapOf(port)
  return typeof name === 'string' ? { service: name, port: String(portName ?? number ?? '') } : null
}

const pathFields = (
  { path = '/', pathType }: JsonMap,
  annotations: Readonly<Record<string, string>>,
): Pick<ServedSite, 'path' | 'isExact' | 'isStringPrefix' | 'pathPattern' | 'stripsPath'> => {
  const text = String(path)
  const isExact = pathType === 'Exact'
  const cut = annotations[`${NGINX}rewrite-target`] === CUT_TARGET ? CUT.exec(text)?.[1] : undefined
  // Other regular expressions are stored as plain paths, which older nodes accept. They are interpreted as patterns
  // when the routing table is built.
  if (!isExact && /[?#]/.test(text) && hasPathPatterns(annotations)) return ingressPatternOf(text)
  return omitUndefined({
    path: sitePath(cut ?? text, isExact),
    isExact: isExact ? (true as const) : undefined,
    stripsPath: cut === undefined ? undefined : (true as const),
  })
}

/**
 * Returns the sites as nodes will serve them, with the warnings and rejections for the annotations, the class and the
 * paths. `name` includes the namespace.
 */
export const readIngressDocument = (
  name: string,
  document: JsonMap,
  cluster?: Parameters<typeof readIngress>[2],
): ReturnType<typeof readIngress> => {
  const reading = readIngress(
    { name, ...omitUndefined({ siteClass: classOf(document) }), ...sitesOfIngress(document) },
    document,
    cluster,
  )
  if (mapsOf(mapOf(document, 'spec'), 'tls').length === 0) return reading
  const plain = new Set(
    reading.sites.flatMap(({ host, https }) => (https === 'off' && host !== '' ? [host] : [])),
  )
  const unlisted = { warned: 'no entry names the host, so it has only plain HTTP' }
  const { warnings } = reviewSettings([...plain].map(host => [`spec.tls for ${host}`, unlisted]))
  return { ...reading, warnings: [...reading.warnings, ...warnings] }
}

/** The addresses of all live nodes, each of which accepts external traffic. */
export const addressesOfNodes = ({ nodes }: Pick<State, 'nodes'>): readonly string[] => {
  const addresses = [...nodes.values()].flatMap(({ state, address }) => (state === 'alive' ? [address] : []))
  return [...new Set(addresses)].sort(compareText)
}

/**
 * The default `status.loadBalancer`, which applies until a controller writes the status. It is empty if the class has
 * its own controller.
 */
export const balancerOf = (document: JsonMap, state: State): JsonMap =>
  hasOwnController(state, classOf(document)) ? {} : { ingress: addressesOfNodes(state).map(ip => ({ ip })) }
