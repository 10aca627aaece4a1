/**
 * The routes about Marathon itself (ping, info, leader, plugins), and the launch queue of pods that wait for a node.
 */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import { json } from '../../../api/requests/reply.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { findApp, isApp } from '../deployments/changes.ts'
import { appOf } from '../views/apps.ts'
import { iso } from '../views/tasks.ts'

/** The Marathon version to report. Clients use it for feature detection. */
const VERSION = '1.11.24'

export const infoRoutes = (deps: DialectDeps): readonly Route[] => {
  const { gateway, operations, clock } = deps
  const { workloads, cluster } = operations
  const leader = (): string | null => {
    const { leader: id } = gateway.status()
    const node = [...gateway.state().nodes.values()].find(each => each.id === id)
    return node === undefined ? null : (node.apiAddress ?? node.address)
  }
  return [
    route('GET', '/ping', workloads.list.access, () => ({
      status: 200,
      headers: { 'content-type': 'text/plain' },
      body: 'pong',
    })),
    route('GET', '/v2/info', workloads.list.access, () =>
      json({
        name: 'marathon',
        version: VERSION,
        buildref: 'tutti',
        elected: gateway.status().role === 'leader',
        leader: leader(),
        frameworkId: gateway.state().cluster?.id ?? '',
        marathon_config: { ha: true, features: [] },
        zookeeper_config: {},
        http_config: {},
      } satisfies JsonMap),
    ),
    route('GET', '/v2/leader', workloads.list.access, () => {
      const address = leader()
      if (address === null) throw new Failure('E_NOT_FOUND', 'There is no leader')
      return json({ leader: address })
    }),
    route('DELETE', '/v2/leader', cluster.transfer.access, async request => {
      const { backup, restore } = request.query
      if (backup !== undefined || restore !== undefined)
        throw new Failure('E_USAGE', {
          message: 'a leader change neither creates nor restores a backup',
          try: 'tutti backup FILE, tutti restore FILE',
        })
      await cluster.transfer.run(request, { to: null })
      return json({ message: 'Leadership abdicated' })
    }),
    route('GET', '/v2/plugins', workloads.list.access, () => json({ plugins: [] })),
    route('GET', '/v2/queue', workloads.list.access, async request => {
      const waiting = (await workloads.list.run(request, undefined)).filter(
        workload => isApp(workload) && workload.pending.length > 0,
      )
      return json({
        queue: waiting.map(workload => {
          const since = Math.min(...workload.pending.map(({ sinceMs }) => sinceMs))
          const reasons = new Set(workload.pending.map(({ reason }) => reason))
          return {
            app: appOf(workload),
            count: workload.pending.length,
            delay: { timeLeftSeconds: 0, overdue: true },
            since: iso(since),
            processedOffersSummary: {
              processedOffersCount: 0,
              unusedOffersCount: 0,
              rejectSummaryLastOffers: [...reasons].map(reason => ({ reason, declined: 1, processed: 1 })),
              rejectSummaryLaunchAttempt: [],
            },
            waitedSeconds: Math.round((clock.wallMs() - since) / 1_000),
          }
        }),
      })
    }),
    route('DELETE', '/v2/queue/*', workloads.restart.access, (request, { '*': path = '' }) => {
      // There is no launch delay to reset: the scheduler retries as soon as a node is available.
      findApp(deps, request, path.replace(/\/delay\/?$/, ''))
      return { status: 204, headers: {}, body: '' }
    }),
  ]
}
