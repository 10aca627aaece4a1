/**
 * The workload file fields under `sites` (HTTP routes by host and path), and the ports that they add to the workload's
 * service.
 */

import * as z from 'zod'
import { findRedirectTarget, type ServiceSpec, type Site } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { formatValue, type Parsed } from '../../../api/manifests/quantities.ts'
import { siteHost, sitePath } from '../../../api/manifests/site-names.ts'
import type { ContainerFields } from './container-fields.ts'
import { filled, flag, loose, type Report, read, shorthand, wrapString } from './readers.ts'
import type { ServiceFields } from './service-fields.ts'
import { RULE_FIELDS, ruleShape, rulesOf, texts } from './site-rule-fields.ts'

const SITES_MAX = 250
/** The port on which web server images usually listen. A host process is assigned its port instead. */
const PORT_DEFAULT = 80

const parseHost = (value: unknown): Parsed<string> => {
  const host = value === '' ? '' : siteHost(typeof value === 'string' ? value : ' ')
  if (host !== null) return { ok: true, value: host }
  return { ok: false, message: `must be a host name such as shop.example.com, got ${formatValue(value)}` }
}

/** Parses the shorthand `shop.example.com` or `example.com/shop`. */
const parseSite = (value: unknown): Parsed<{ readonly host: string; readonly path?: string }> => {
  const [, scheme, host = '', path] =
    typeof value === 'string' ? (/^(\w+:\/\/)?([^/]*)(\/.*)?$/s.exec(value) ?? []) : []
  if (scheme !== undefined)
    return {
      ok: false,
      message: `must begin with the host name, without ${scheme}: it is served over both HTTP and HTTPS`,
    }
  const parsed = parseHost(host === '' ? value : host)
  return parsed.ok ? { ok: true, value: omitUndefined({ host: parsed.value, path }) } : parsed
}

const siteShape = {
  /** A hostname, or a wildcard such as `*.example.com`. Default: every name that has no site. */
  host: read(parseHost).optional(),
  /** A path prefix. */
  path: loose.optional(),
  /** If true, matches only the exact path. */
  exact: flag,
  /** The number or name of a port of the service or container. Default: the first. */
  port: z.union([z.number(), loose]).optional(),
  /** If true, removes the path prefix before the request reaches a pod. */
  stripPath: flag,
  /** If true, enables sticky sessions by a cookie. */
  sticky: flag,
  /** `optional` also serves plain HTTP, and `off` only HTTP. Default: `required`. */
  https: z.enum(['required', 'optional', 'off']).optional(),
  /** A secret with `tls.crt` and `tls.key`. By default the cluster orders a certificate. */
  certificate: loose.optional(),
  /** A regular expression that the path must also match. */
  pathPattern: loose.optional(),
  /** Addresses or CIDR ranges of proxies in front, whose `X-Forwarded-For` is trusted. */
  trustedProxies: texts.optional(),
  ...ruleShape,
  // `asFile` converts a spec's `rules` to the fields above. They remain only if those fields cannot express them.
  /** The stored form of the site's rules, as in exported files. */
  rules: read<never>(() => ({
    ok: false,
    message: `must be as "tutti workloads -o yaml" shows them; to add a rule, write one of the fields ${RULE_FIELDS.join(', ')} instead`,
  })).optional(),
}

const site = z.preprocess(shorthand(parseSite), z.strictObject(siteShape))

export const sitesField = z.preprocess(wrapString, z.array(site).max(SITES_MAX)).optional()

type SiteFields = z.infer<typeof site>
type PortFields = NonNullable<ServiceFields['ports']>[number]

type SitePorts = {
  readonly service: ServiceFields
  /** For each site, the index of its port in the service. */
  readonly positions: readonly number[]
}

/**
 * Adds the ports that only sites reference to the service. A site without a port uses the service's first port, or else
 * the container's.
 */
export const withSitePorts = (
  sites: readonly SiteFields[],
  service: ServiceFields,
  { containers, complain }: { readonly containers: readonly ContainerFields[]; readonly complain: Report },
): SitePorts => {
  if (sites.length === 0) return { service, positions: [] }
  const ports: PortFields[] = [...(service.ports ?? [])]
  const declared = containers.flatMap(container => container.ports ?? []).filter(isTcp)
  const findPosition = (at: number): number => {
    const { port } = sites[at]!
    const ref = typeof port === 'string' && /^\d+$/.test(port) ? Number(port) : port
    const known = ports.findIndex(
      one => isTcp(one) && (ref === undefined || [one.name, one.port, one.target].includes(ref as never)),
    )
    if (known >= 0) return known
    const own = typeof ref === 'string' ? declared.find(({ name }) => name === ref) : declared[0]
    if (typeof ref === 'string' && own === undefined) {
      complain(['sites', at, 'port'], {
        message: `targets port ${formatValue(port)}, which no container declares`,
      })
      return -1
    }
    const number = typeof ref === 'number' ? ref : own?.container || PORT_DEFAULT
    return ports.push({ port: number, ...(typeof ref === 'string' ? { target: ref } : {}) }) - 1
  }
  // A site that only redirects reuses the port of another site, so that it adds no port to the pods.
  const needsNoPort = (one: SiteFields): boolean =>
    one.port === undefined && findRedirectTarget({ rules: rulesOf(one) }) !== null
  const early = sites.map((one, at) => (needsNoPort(one) ? null : findPosition(at)))
  const positions = early.map((position, at) => position ?? findPosition(at))
  return { service: { ...service, ports }, positions }
}

const isTcp = ({ protocol = 'tcp' }: { readonly protocol?: string | undefined }): boolean =>
  protocol === 'tcp'

export const completeSites = (
  sites: readonly SiteFields[],
  positions: readonly number[],
  { ports = [] }: Pick<ServiceSpec, 'ports'> = {},
): readonly Site[] =>
  sites.map(({ host = '', path, exact, https, ...fields }, at) => ({
    host,
    port: ports[positions[at] ?? -1]?.name ?? '',
    ...omitUndefined({
      path: sitePath(path, exact === true),
      isExact: exact,
      stripsPath: fields.stripPath,
      isSticky: fields.sticky,
      https: https === 'required' ? undefined : https,
      certificate: fields.certificate,
      pathPattern: fields.pathPattern,
      trustedProxies: fields.trustedProxies,
      rules: filled(rulesOf(fields)),
    }),
  }))
