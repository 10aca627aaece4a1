/** Lists the cluster's sites (HTTP ingress routes) with their problems, and shares hostnames between namespaces. */
import {
  findHostOverlaps,
  findRedirectTarget,
  findShadowingSites,
  HOST_SHARE,
  hostObjectName,
  isNamespace,
  LITERAL_PATH,
  looksLikePattern,
  namespaceOf,
  portOfSite,
  type ServiceView,
  type SiteView,
  type State,
  servicesOf,
  sitesOf,
} from '../../../scheduler/index.ts'
import { type CertificateReport, createCertificateReporter } from '../../acme/report.ts'
import type { Clock } from '../../async/clock.ts'
import { invalid } from '../../diagnostics/errors.ts'
import { siteHost } from '../manifests/site-names.ts'
import { isOwn } from '../requests/access.ts'
import {
  ADMIN,
  type Call,
  type OperationDeps,
  operation,
  readForWrite,
  VIEWER,
  type Written,
} from './operation.ts'
import { withRefusedPorts } from './services/site-ports.ts'
import { findRulesProblem } from './services/site-rules.ts'
import { putStored, removeStored } from './store/objects.ts'

export type SiteState = {
  readonly site: SiteView
  /** The number of ready pods behind the site. */
  readonly ready: number
  /** Null if the site has no certificate and needs none. */
  readonly certificate: CertificateReport | null
  /** Why the site cannot be served, or null if it can. */
  readonly problem: string | null
}

type StateDeps = {
  readonly vault: Pick<OperationDeps['vault'], 'open'>
  readonly clock: Pick<Clock, 'wallMs'>
}

export const siteStates = async (
  state: State,
  { vault, clock }: StateDeps,
): Promise<readonly SiteState[]> => {
  const describeCertificate = createCertificateReporter(state, vault, clock.wallMs())
  const services = new Map(servicesOf(state).map(service => [service.name, service]))
  const shadowing = findShadowingSites(sitesOf(state))
  const states: SiteState[] = []
  for (const site of sitesOf(state)) {
    const winner = shadowing.get(site)
    const service = services.get(site.service)
    const port = portOfSite(service, site, node => state.nodes.get(node)?.address)
    states.push({
      site,
      ready: port?.endpoints.length ?? 0,
      certificate: await describeCertificate(site),
      problem:
        site.problem ??
        (winner === undefined
          ? ((await findRulesProblem(state, site)) ?? findPortProblem(service, port, site))
          : formatShadowed(site, winner)),
    })
  }
  return states
}

const formatShadowed = (site: SiteView, winner: SiteView): string => {
  if (namespaceOf(site.service) !== namespaceOf(winner.service))
    return 'another namespace had the same site before'
  if (winner.problem !== undefined)
    return `${winner.owner} has the same site, and denies requests: ${winner.problem}`
  return winner.createdIndex > site.createdIndex
    ? `${winner.owner} has the same site, and takes precedence`
    : `${winner.owner} had the same site before`
}

const findPortProblem = (
  service: ServiceView | undefined,
  port: ReturnType<typeof portOfSite>,
  site: SiteView,
): string | null => {
  if (site.owner.startsWith('ingresses/') && looksLikePattern(site.path ?? '')) return LITERAL_PATH
  if (findRedirectTarget(site) !== null) return null
  if (port === null) return `there is no service ${site.service} with a port ${site.port}`
  if (port.endpoints.length > 0 || service?.members.length === 0) return null
  return `port ${site.port} of the pods can't be reached: add it to the ports of the container`
}

/** How long before its expiry a manually managed certificate is reported. */
const EXPIRY_WARNING_MS = 14 * 86_400_000

/** Returns one message for each problem, or null if there are no sites. */
export const findSiteProblems = async (
  state: State,
  { vault, clock }: StateDeps,
): Promise<readonly string[] | null> => {
  const states = await siteStates(state, { vault, clock })
  if (states.length === 0) return null
  const overlaps = findHostOverlaps(state).map(
    ({ host, namespaces }) =>
      `${host || '*'} is used by the namespaces ${namespaces.join(', ')}, and no admin has shared it`,
  )
  return [...new Set([...overlaps, ...states.flatMap(each => formatProblem(each, clock.wallMs()) ?? [])])]
}

/** Returns null if the site has no problem. */
const formatProblem = ({ site, certificate, problem }: SiteState, nowMs: number): string | null => {
  const host = site.host === '' ? '*' : site.host
  if (problem !== null) return `${host}${site.path ?? ''} is not served: ${problem}`
  if (certificate === null) return null
  const { endsMs, isOrdered, problem: why } = certificate
  const reason = why === null ? '' : `: ${why}`
  if (endsMs === null) return why === null ? null : `${host} has no certificate${reason}`
  if (endsMs < nowMs) return `the certificate of ${host} has expired${reason}`
  if (why === null && (isOrdered || endsMs > nowMs + EXPIRY_WARNING_MS)) return null
  return `the certificate of ${host} expires on ${new Date(endsMs).toISOString().slice(0, 10)}${reason}`
}

type HostShare = {
  /** The hostname, or `*` for the catch-all. */
  readonly host: string
  /** The namespaces that may use the hostname besides its owner. An empty list stops sharing it. */
  readonly namespaces: readonly string[]
}

const SHARED_NAMESPACES_MAX = 1_000

const shareHost = async (
  deps: OperationDeps,
  call: Call,
  { host: text, namespaces }: HostShare,
): Promise<Written> => {
  const host = text === '*' ? '' : siteHost(text)
  if (host === null)
    throw invalid({
      message: `"${text.slice(0, 80)}" is not a hostname`,
      try: 'example.com, *.example.com or *',
    })
  if (namespaces.length > SHARED_NAMESPACES_MAX)
    throw invalid(`a hostname is shared with at most ${SHARED_NAMESPACES_MAX} namespaces`)
  const malformed = namespaces.find(namespace => !isNamespace(namespace))
  if (malformed !== undefined) throw invalid(`"${malformed.slice(0, 80)}" is not the name of a namespace`)
  const object = { kind: HOST_SHARE, name: hostObjectName(host) }
  if (namespaces.length > 0) {
    const labels = Object.fromEntries(namespaces.map(namespace => [namespace, '']))
    return putStored(deps, call, { ...object, labels, lock: null })
  }
  const { objects, index } = await readForWrite(deps, call)
  return objects.has(`${object.kind}/${object.name}`)
    ? removeStored(deps, call, object)
    : { index, changed: false }
}

export const siteOperations = (deps: OperationDeps) => ({
  /** Lists the sites that the caller may see. */
  list: operation('list sites', VIEWER, async ({ caller }) => {
    const state = deps.gateway.state()
    const own = (await siteStates(state, deps)).filter(({ site }) => isOwn(site.service, caller))
    return withRefusedPorts(own, state, deps)
  }),
  share: operation('share hostnames', ADMIN, (call, input: HostShare) => shareHost(deps, call, input)),
})
