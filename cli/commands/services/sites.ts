/** `tutti sites`: lists the hostnames that the cluster serves, with their certificates. */
import type { SiteView } from '../../../node/dialects/native/schema/sites.ts'
import type { Command } from '../../command.ts'
import { type Column, showList, WATCH_OPTION } from '../../output/list.ts'

const certificateText = ({ certificate }: SiteView): string | null => {
  if (certificate === null) return null
  const { endsAt, isOrdered, problem } = certificate
  if (endsAt !== null) return `${isOrdered ? '' : 'own, '}until ${endsAt.slice(0, 10)}`
  return problem === null && isOrdered ? 'ordered' : 'none'
}

const rulesText = ({ pathPattern, rules = [] }: SiteView): string =>
  [...(pathPattern == null ? [] : [`path ~ ${pathPattern}`]), ...new Set(rules)].join(', ')

/** The column for rules appears only if a site has some. */
const columns = (sites: readonly SiteView[]): readonly Column<SiteView>[] => [
  { title: 'SITE', cell: site => site.url },
  { title: 'LEADS TO', cell: ({ service, port, redirectsTo }) => redirectsTo ?? `${service}:${port}` },
  { title: 'PODS', cell: site => String(site.ready) },
  { title: 'CERTIFICATE', cell: certificateText },
  ...(sites.some(site => rulesText(site) !== '')
    ? [{ title: 'RULES', cell: (site: SiteView) => rulesText(site) || null }]
    : []),
  { title: 'REASON', cell: ({ problem, certificate }) => problem ?? certificate?.problem ?? '', as: 'text' },
]

export const command: Command = {
  options: [WATCH_OPTION],
  examples: ['tutti sites', 'tutti sites -o json'],
  isEndless: flags => flags.is('watch'),
  run: (call, session) =>
    showList(
      {
        columns,
        name: site => site.url,
        empty: 'no sites. Create one: tutti run --name shop --site shop.example.com IMAGE',
        fetch: session.client.sites,
      },
      call,
      session,
    ),
}
