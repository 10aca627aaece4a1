/** The web sites in a workload file, and what they make of its service. */
import { z } from 'zod'
import { findRedirectTarget, type ServiceSpec, type Site } from '../../../../scheduler/index.ts'
import { omitUndefined } from '../../../api/manifests/json.ts'
import { formatValue, type Parsed } from '../../../api/manifests/quantities.ts'
import { siteHost, sitePath } from '../../../api/manifests/site-names.ts'
import type { ContainerFields } from './container-fields.ts'
import { filled, flag, loose, read, shorthand } from './readers.ts'
import type { Complain, ServiceFields } from './service-fields.ts'
import { RULE_FIELDS, ruleShape, rulesOf, texts } from './site-rule-fields.ts'

const SITES_MAX = 250
/** Where images of web servers listen. A command is told its port. */
const PORT_DEFAULT = 80

const parseHost = (value: unknown): Parsed<string> => {
  const host = value === '' ? '' : siteHost(typeof value === 'string' ? value : ' ')
  if (host !== null) return { ok: true, value: host }
  return { ok: false, message: `must be a host name such as shop.example.com, got ${formatValue(value)}` }
}

/** `shop.example.com`, `example.com/shop`. */
const parseSite = (value: unknown): Parsed<{ readonly host: string; readonly path?: string }> => {
  const [, scheme, host = '', path] =
    typeof value === 'string' ? (/^(\w+:\/\/)?([^/]*)(\/.*)?$/s.exec(value) ?? []) : []
  if (scheme !== undefined)
    return {
      ok: false,
      message: `must begin with the host name, without ${scheme}: it is answered on both ports`,
    }
  const parsed = parseHost(host === '' ? value : host)
  return parsed.ok ? { ok: true, value: omitUndefined({ host: parsed.value, path }) } : parsed
}

const siteShape = {
  host: read(parseHost).optional(),
  path: loose.optional(),
  exact: flag,
  port: z.union([z.number(), loose]).optional(),
  stripPath: flag,
  sticky: flag,
  https: z.enum(['required', 'optional', 'off']).optional(),
  certificate: loose.optional(),
  pathPattern: loose.optional(),
  trustedProxies: texts.optional(),
  ...ruleShape,
  // `asFile` turns the rules of a spec into the fields above, if they can stand for them.
  rules: read<never>(() => ({
    ok: false,
    message: `must be as "tutti workloads -o yaml" shows them; to add a rule, write one of the fields ${RULE_FIELDS.join(', ')} instead`,
  })).optional(),
}

const site = z.preprocess(shorthand(parseSite), z.strictObject(siteShape))

export const sitesField = z
  .preprocess(value => (typeof value === 'string' ? [value] : value), z.array(site).max(SITES_MAX))
  .optional()

type SiteFields = z.infer<typeof site>
type PortFields = NonNullable<ServiceFields['ports']>[number]

type Sited = {
  readonly service: ServiceFields
  /** For each site the position of its port in the service. */
  readonly positions: readonly number[]
}

/** The service with the ports that only sites name. A site without one takes the first of the service, or that of the container. */
export const withSitePorts = (
  sites: readonly SiteFields[],
  service: ServiceFields,
  { containers, complain }: { readonly containers: readonly ContainerFields[]; readonly complain: Complain },
): Sited => {
  if (sites.length === 0) return { service, positions: [] }
  const ports: PortFields[] = [...(service.ports ?? [])]
  const declared = containers.flatMap(container => container.ports ?? []).filter(isTcp)
  const findPosition = (at: number): number => {
    const { port } = sites[at]!
    const wanted = typeof port === 'string' && /^\d+$/.test(port) ? Number(port) : port
    const known = ports.findIndex(
      one =>
        isTcp(one) && (wanted === undefined || [one.name, one.port, one.target].includes(wanted as never)),
    )
    if (known >= 0) return known
    const own = typeof wanted === 'string' ? declared.find(({ name }) => name === wanted) : declared[0]
    if (typeof wanted === 'string' && own === undefined) {
      complain(['sites', at, 'port'], {
        message: `leads to port ${formatValue(port)}, which no container has among its ports`,
      })
      return -1
    }
    const number = typeof wanted === 'number' ? wanted : own?.container || PORT_DEFAULT
    return ports.push({ port: number, ...(typeof wanted === 'string' ? { target: wanted } : {}) }) - 1
  }
  // A site that only redirects takes the port of another site, so that it adds none to the pods.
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
  sites.map(
    (
      {
        host = '',
        path,
        exact,
        stripPath,
        sticky,
        https,
        certificate,
        pathPattern,
        trustedProxies,
        ...ruled
      },
      at,
    ) => ({
      host,
      port: ports[positions[at] ?? -1]?.name ?? '',
      ...omitUndefined({
        path: sitePath(path, exact === true),
        isExact: exact,
        stripsPath: stripPath,
        isSticky: sticky,
        https: https === 'required' ? undefined : https,
        certificate,
        pathPattern,
        trustedProxies,
        rules: filled(rulesOf(ruled)),
      }),
    }),
  )
