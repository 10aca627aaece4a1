/** What an Ingress asks for, as sites. Pure. */
import {
  compareText,
  hasOwnController,
  reviewIngress,
  reviewSettings,
  type ServedSite,
  type SettingsReview,
  type State,
  type Stored,
} from '../../../../scheduler/index.ts'
import { type JsonMap, mapOf, omitUndefined } from '../../manifests/json.ts'
import { siteHost, sitePath } from '../../manifests/site-names.ts'
import { mapsOf } from '../checks/rules.ts'

const NGINX = 'nginx.ingress.kubernetes.io/'
/** The way to cut off a path that its manual gives: `/api(/|$)(.*)` with `/$2`. */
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
  const secrets = new Map<string, string | undefined>()
  for (const { hosts = [], secretName } of mapsOf(spec, 'tls'))
    for (const host of hosts as readonly string[]) secrets.set(host, (secretName as string) || undefined)
  const common = (host: string): Pick<ServedSite, 'https' | 'certificate' | 'isSticky'> => ({
    ...(secrets.has(host)
      ? omitUndefined({
          certificate: secrets.get(host),
          https: annotations[`${NGINX}ssl-redirect`] === 'false' ? ('optional' as const) : undefined,
        })
      : { https: 'off' }),
    ...(annotations[`${NGINX}affinity`] === 'cookie' ? { isSticky: true } : {}),
  })
  const sites = mapsOf(spec, 'rules').flatMap(rule => {
    const host = hostIn(rule)
    return mapsOf(mapOf(rule, 'http'), 'paths').flatMap((path): readonly ServedSite[] => {
      const place = placeOf(path.backend)
      return place === null ? [] : [{ host, ...place, ...pathFields(path, annotations), ...common(host) }]
    })
  })
  const rest = placeOf(spec.defaultBackend)
  const all = rest === null ? sites : [...sites, { host: '', ...rest, ...common('') }]
  const unique = new Map(all.map(site => [`${site.host} ${site.path} ${site.isExact}`, site]))
  const siteClass = classOf(document)
  return unique.size === 0 ? {} : { sites: [...unique.values()], ...omitUndefined({ siteClass }) }
}

const hostIn = ({ host }: JsonMap): string => (typeof host === 'string' ? (siteHost(host) ?? '') : '')

/** Null: the backend is no service. */
const placeOf = (backend: unknown): Pick<ServedSite, 'service' | 'port'> | null => {
  const { name, port } = mapOf(backend, 'service')
  const { name: portName, number } = mapOf(port)
  return typeof name === 'string' ? { service: name, port: String(portName ?? number ?? '') } : null
}

const pathFields = (
  { path = '/', pathType }: JsonMap,
  annotations: Readonly<Record<string, string>>,
): Pick<ServedSite, 'path' | 'isExact' | 'stripsPath'> => {
  const text = String(path)
  const isExact = pathType === 'Exact'
  const cut = annotations[`${NGINX}rewrite-target`] === CUT_TARGET ? CUT.exec(text)?.[1] : undefined
  return omitUndefined({
    path: sitePath(cut ?? text, isExact),
    isExact: isExact ? (true as const) : undefined,
    stripsPath: cut === undefined ? undefined : (true as const),
  })
}

/** Classifies the annotations, the class and the paths. */
export const reviewIngressDocument = (document: JsonMap): SettingsReview => {
  const annotations = annotationsOf(document)
  const { warnings, rejections } = reviewIngress(annotations, classOf(document))
  const patterns = mapsOf(mapOf(document, 'spec'), 'rules')
    .flatMap(rule => mapsOf(mapOf(rule, 'http'), 'paths'))
    .flatMap(path => pathFields(path, annotations).path ?? [])
    .filter(path => /[()[\]*^$|]/.test(path))
  const literal = { warned: 'Tutti matches paths literally' }
  const ofPaths = reviewSettings(
    patterns.map(path => [`the pattern in the path ${path.slice(0, 80)}`, literal]),
  )
  return { warnings: [...warnings, ...ofPaths.warnings], rejections }
}

/** Every node answers. */
export const addressesOfNodes = ({ nodes }: Pick<State, 'nodes'>): readonly string[] => {
  const addresses = [...nodes.values()].flatMap(({ state, address }) => (state === 'alive' ? [address] : []))
  return [...new Set(addresses)].sort(compareText)
}

/** Until a controller of its class writes where it answers. */
export const balancerOf = (document: JsonMap, state: State): JsonMap => {
  return hasOwnController(state, classOf(document))
    ? {}
    : { ingress: addressesOfNodes(state).map(ip => ({ ip })) }
}
