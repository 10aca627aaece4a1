/** The reference of Prometheus metrics, from the metric families that a leader and a follower collect. */
import { collectMetrics } from '../../node/dialects/metrics/metrics.ts'
import type { Family } from '../../node/dialects/metrics/text.ts'
import { createDialectDeps } from './dialect-deps.ts'
import { code, page, plain, table } from './markdown.ts'

export const buildMetricsPage = async (): Promise<string> => {
  const own = await collectMetrics(createDialectDeps('follower'))
  const all = await collectMetrics(createDialectDeps('leader'))
  return page([
    '# Metrics',
    'Every node exports these Prometheus metrics at `/metrics`. [Monitoring](../operations/observability.md) explains how to scrape them.\n' +
      'A metric whose description begins with "Whether" is 1 or 0. A sample whose value is unknown is omitted.',
    '## From every node',
    'Each node reports on itself and its containers. Every node also reports `tutti_reload_failed` for each other `member` on which the\n' +
      '`program` `nftables` or `haproxy` has failed to load its configuration.',
    formatFamilies(own),
    '## From the leader',
    'Only the leader reports on the whole cluster. In the metrics of certificates, the `host` of the catch-all site is `*`.',
    formatFamilies(all.filter(({ name }) => !own.some(family => family.name === name))),
  ])
}

const formatFamilies = (families: readonly Family[]): string =>
  table(
    ['metric', 'type', 'labels', 'description'],
    families.map(({ name, type, labelNames, help }) => [
      code(name),
      type,
      labelNames.map(code).join(', '),
      plain(help),
    ]),
  )
