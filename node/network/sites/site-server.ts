/** The ports of web sites. Until the cluster has a site, nothing is loaded and no port is open. */

import { isLoopback } from '../../../scheduler/index.ts'
import type { SitePortNumbers } from '../../config.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Entrance } from '../proxy/plan.ts'
import type { NetworkView } from '../view.ts'
import type { BusyProxy } from './busy/haproxy.ts'
import type { Certificates } from './certificates.ts'
import type { SiteSecrets } from './secrets.ts'
import type { Web, WebParts } from './web.ts'

export type SitePorts = {
  /** Null: this node answers no sites. */
  readonly ports: SitePortNumbers | null
  /** HAProxy answers, and this program does the rest. */
  readonly isBusy?: boolean
  readonly certificates: () => Certificates
  /** Absent: there are none. */
  readonly secrets?: SiteSecrets
  /** Addresses and ranges of proxies in front of this node. */
  readonly trustedProxies?: readonly string[]
}

export type SiteServer = {
  update(view: NetworkView): void
  entrances(): readonly Entrance[]
  /** Whether HAProxy listens on this TCP port of all addresses, or will. Listeners of this program must then share the port. */
  sharesPort(port: number): boolean
  /** Sentences. */
  problems(): readonly string[]
  /** Why HAProxy does not answer. Null: it does, or it is not wanted. */
  haproxyFailure(): string | null
  stop(): Promise<void>
}

type Parts = Omit<WebParts, 'certificates' | 'secrets' | 'trustedProxies' | 'securePort' | 'onTable'> & {
  /** `entrances` has another answer now. */
  onLoaded(): void
}

/** New certificates, and keys of secrets that come later, change nothing else that this program is told. */
const CERTIFICATES_EVERY_MS = 5_000

export const createSiteServer = (
  { ports, isBusy = false, certificates, secrets = () => null, trustedProxies = [] }: SitePorts,
  { log, onLoaded, ...parts }: Parts,
): SiteServer => {
  let web: Web | null = null
  let busy: BusyProxy | null = null
  /** Why HAProxy does not answer. Null: it does, or is not to. */
  let problem: string | null = null
  let isLoading = false
  let latest: NetworkView | null = null
  let cancelLook = (): void => undefined
  /** One after the other, so that HAProxy has the newest at last. */
  let telling = Promise.resolve()
  let entrances: readonly Entrance[] = []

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
      onTable: tell,
    })
    web = loaded
    if (isBusy) await loadBusy(loaded, { http, https })
    entrances = (['http', 'https'] as const).map(scheme => ({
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

  const loadBusy = async (loaded: Web, { http, https }: SitePortNumbers): Promise<void> => {
    const { hasIpv6, startHaproxy } = await import('./busy/haproxy.ts')
    const address = latest?.self.address ?? ''
    const host = isLoopback(address) ? address : ''
    busy = startHaproxy({
      http: `${host}:${http}`,
      https: `${host}:${https}`,
      hasIpv6: host === '' && hasIpv6(),
      ...(latest?.self.network?.pods === 'addresses' && { services: latest.ranges.services }),
      trustedProxies,
      connectionsMax: parts.connectionsMax,
      clock: parts.clock,
      log,
      serve: loaded.serve,
      onProblem(next) {
        if (next === problem) return
        problem = next
        onLoaded()
      },
    })
    const lookAgain = (): void => {
      cancelLook = parts.clock.after(CERTIFICATES_EVERY_MS, () => {
        tell()
        lookAgain()
      })
    }
    lookAgain()
  }

  const tell = (): void => {
    telling = telling
      .then(async () => {
        if (web === null || busy === null) return
        const { busyInput } = await import('./busy/sites.ts')
        busy.update(
          await busyInput(web.table(), certificates(), address => parts.firewall.isInternal(address)),
        )
      })
      .catch(thrown => log.error('HAProxy is not told of the sites', { error: messageOf(thrown) }))
  }

  const follow = (view: NetworkView): void => {
    web?.update(view)
    if (busy !== null) tell()
  }

  return {
    update(view) {
      latest = view
      follow(view)
      if (isLoading || ports === null || view.sites.length === 0) return
      isLoading = true
      load(ports).catch(thrown => log.error('sites are not answered', { error: messageOf(thrown) }))
    },
    entrances: () => (latest?.sites.length === 0 || (busy !== null && problem === null) ? [] : entrances),
    sharesPort,
    problems: () =>
      problem === null ? [] : [`HAProxy does not answer web sites, so this program does: ${problem}`],
    haproxyFailure: () => problem,
    async stop() {
      cancelLook()
      busy?.stop()
      await web?.stop()
    },
  }
}
