/** The contract of both site proxies for the usage history: each request and each 5xx response is counted once, by site. */
import { isDeepStrictEqual } from 'node:util'
import { type SiteWorld, site } from '../../harness/network/site-world.ts'
import { until } from '../../harness/run-command.ts'

export const checkRequestCounts = async (world: SiteWorld): Promise<void> => {
  const app = await world.app('app', ({ url }, response) =>
    response.writeHead(url === '/broken' ? 500 : 404).end(),
  )
  const totals: Record<string, number> = {}
  const counted = (expected: object) =>
    until('the counts', 10_000, async () => {
      for (const { site, count, errors } of await world.proxy.takeSiteRequests()) {
        totals[site.host] = (totals[site.host] ?? 0) + count
        totals.errors = (totals.errors ?? 0) + errors
      }
      return isDeepStrictEqual(totals, expected) || null
    })
  await world.serve([site('*.example.com'), site('example.com')], { web: [app.port] })
  for (const path of ['/', '/broken']) await world.ask({ host: 'example.com', path })
  await world.ask({ host: 'www.example.com' })
  await counted({ 'example.com': 2, '*.example.com': 1, errors: 1 })
  await world.ask({ host: 'example.com' })
  await counted({ 'example.com': 3, '*.example.com': 1, errors: 1 })
}
