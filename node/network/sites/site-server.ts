/**
 * The entry point for sites, which are HTTP routes from a hostname and path to a service, like a Kubernetes Ingress.
 * Every node serves all sites on its HTTP and HTTPS ports, either with the built-in reverse proxy (`web.ts`) or with
 * HAProxy in front of it (`haproxy/`). Until the cluster has a site, neither is loaded and no port is bound, which
 * keeps an idle node small.
 */

import { isLoopback } from '../../../scheduler/index.ts'
import type { SitePortNumbers } from '../../config.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Frontend } from '../proxy/plan.ts'
import type { NetworkView } from '../view.ts'
import type { Certificates } from './certificates.ts'
import type { Haproxy } from './haproxy/haproxy.ts'
import { SiteRequestCounts, type SiteRequests } from './request-counts.ts'
import type { SiteSecrets } from './secrets.ts'
import type { Web, WebParts } from './web.ts'

export type SitePorts = {
  /** Null if this node serves no sites. */
  readonly ports: SitePortNumbers | null
  /** Whether HAProxy serves the sites, with the built-in proxy handling what HAProxy cannot. */
  readonly isBusy?: boolean
  readonly certificates: () => Certificates
  /** Defaults to no secrets. */
  readonly secrets?: SiteSecrets
  /** The addresses and CIDRs of proxies in front of this node. */
  readonly trustedProxies?: readonly string[]
}

export type SiteServer = {
  update(view: NetworkView): void
  frontends(): readonly Frontend[]
  /**
   * Whether HAProxy listens, or will listen, on this TCP port on all addresses. The daemon's listeners on that port
   * then need SO_REUSEPORT.
   */
  sharesPort(port: number): boolean
  /** Current problems, as sentences for `tutti doctor`. */
  problems(): readonly string[]
  /** Why HAProxy is not serving. Null if it is, or if it is not enabled. */
  haproxyFailure(): string | null
  /** Returns the requests that this node has served for sites since the previous call. */
  takeRequests(): Promise<readonly SiteRequests[]>
  stop(): Promise<void>
}

type Parts = Omit<
  WebParts,
  'certificates' | 'secrets' | 'trustedProxies' | 'securePort' | 'onTable' | 'requests'
> & {
  /** Called when the result of `frontends` has changed. */
  onLoaded(): void
}

/**
 * HAProxy's input is rebuilt at this interval, because new certificates and a late encryption key do not change the
 * network view.
 */
const POLL_MS = 5_000

export const createSiteServer = (
  { ports, isBusy = false, certificates, secrets = () => null, trustedProxies = [] }: SitePorts,
  { log, onLoaded, ...parts }: Parts,
): SiteServer => {
  const requests = new SiteRequestCounts()
  let web: Web | null = null
  let haproxy: Haproxy | null = null
  /** Why HAProxy is not serving. Null if it is, or if it is not enabled. */
  let problem: string | null = null
  let isLoading = false
  let latest: NetworkView | null = null
  let cancelPoll = (): void => undefined
  /** Serialises updates, so that HAProxy always ends up with the newest input. */
  let syncing = Promise.resolve()
  let frontends: readonly Frontend[] = []

  const sharesPort = (port: number): boolean =>
    isBusy && process.platform === 'linux' && (port === ports?.http || port === ports?.https)

  const load = async ({ http, https }: SitePortNumbers): Promise<void> => {
    const { createWeb } = await import('./web.ts')
    const loaded = createWeb({
      ...parts,
      log,
      certificates,
      secrets,
      trustedProxies,
      securePort: https,
      onTable: sync,
      requests,
    })
    web = loaded
    if (isBusy) await loadHaproxy(loaded, { http, https })
    frontends = (['http', 'https'] as const).map(scheme => ({
      protocol: 'tcp',
      host: null,
      port: scheme === 'http' ? http : https,
      isDualStack: true,
      reusesPort: sharesPort(http),
      route: { serve: socket => loaded.serve(socket, scheme) },
    }))
    if (latest !== null) follow(latest)
    onLoaded()
  }

  const loadHaproxy = async (loaded: Web, { http, https }: SitePortNumbers): Promise<void> => {
    const { hasIpv6, startHaproxy } = await import('./haproxy/haproxy.ts')
    const address = latest?.self.address ?? ''
    const host = isLoopback(address) ? address : ''
    haproxy = startHaproxy({
      http: `${host}:${http}`,
      https: `${host}:${https}`,
      hasIpv6: host === '' && hasIpv6(),
      ...(latest?.self.network?.pods === 'addresses' && { services: latest.ranges.services }),
      trustedProxies,
      connectionsMax: parts.connectionsMax,
      clock: parts.clock,
      log,
      requests,
      serve: loaded.serve,
      onProblem(next) {
        if (next === problem) return
        problem = next
        onLoaded()
      },
    })
    const poll = (): void => {
      cancelPoll = parts.clock.after(POLL_MS, () => {
        sync()
        poll()
      })
    }
    poll()
  }

  const sync = (): void => {
    syncing = syncing
      .then(async () => {
        if (web === null || haproxy === null) return
        const { haproxyInput } = await import('./haproxy/sites.ts')
        haproxy.update(
          await haproxyInput(web.table(), certificates(), address => parts.firewall.isInternal(address)),
        )
      })
      .catch(thrown => log.error('failed to update the sites in HAProxy', { error: messageOf(thrown) }))
  }

  const follow = (view: NetworkView): void => {
    web?.update(view)
    if (haproxy !== null) sync()
  }

  return {
    update(view) {
      latest = view
      follow(view)
      if (isLoading || ports === null || view.sites.length === 0) return
      isLoading = true
      load(ports).catch(thrown => log.error('sites are not served', { error: messageOf(thrown) }))
    },
    frontends: () => (latest?.sites.length === 0 || (haproxy !== null && problem === null) ? [] : frontends),
    sharesPort,
    problems: () =>
      problem === null ? [] : [`HAProxy is not serving sites, so the built-in proxy does: ${problem}`],
    haproxyFailure: () => problem,
    async takeRequests() {
      await haproxy?.countRequests()
      return requests.take()
    },
    async stop() {
      cancelPoll()
      haproxy?.stop()
      await web?.stop()
    },
  }
}
