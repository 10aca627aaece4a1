/** The Sites page: the hostnames that the cluster's reverse proxy serves, with their certificates and requests. */
import type { SiteView } from '../../../node/dialects/native/schema/sites.ts'
import { day } from '../../output/time.ts'
import { UsageCharts } from '../charts/usage-charts.tsx'
import { Problem } from '../parts/inline.tsx'
import { useList } from '../parts/polling.ts'
import { Table } from '../parts/table.tsx'
import { linkTo, route } from '../route.ts'

const REFRESH_MS = 5_000

const Address = ({ site: { host, url } }: { readonly site: SiteView }) =>
  host === '' || host.startsWith('*') ? (
    <span class="text">{url}</span>
  ) : (
    <a href={url} rel="noreferrer">
      {url}
    </a>
  )

const formatCertificate = ({ certificate }: SiteView): string => {
  if (certificate === null) return ''
  const { endsAt, isOrdered, problem } = certificate
  if (endsAt !== null) return `until ${day(endsAt)}`
  return problem === null && isOrdered ? 'ordered' : 'none'
}

const nameOf = ({ host, path }: SiteView): string => `${host || '*'}${path}`

export const Sites = () => {
  const { items, problem } = useList<SiteView>('sites', {}, REFRESH_MS)
  const charted = items?.find(site => nameOf(site) === route.value.query.get('site')) ?? items?.[0]
  return (
    <>
      <header class="bar">
        <h1>Sites</h1>
      </header>
      {problem && <Problem problem={problem} />}
      <Table
        caption="Sites"
        rows={items ?? []}
        keyOf={({ url, owner, pathPattern }) => `${url} ${owner} ${pathPattern}`}
        empty={
          <>
            No site yet. Create one: <code>tutti run --name shop --site shop.example.com IMAGE</code>
          </>
        }
        columns={[
          { title: 'Site', cell: site => <Address site={site} /> },
          {
            title: 'Routes to',
            cell: ({ service, owner }) =>
              owner.startsWith('workload/') ? (
                <a href={linkTo(['workloads', service])}>{service}</a>
              ) : (
                service
              ),
          },
          { title: 'Pods', cell: ({ ready }) => ready, isNumber: true },
          {
            title: 'Requests',
            cell: site =>
              site === charted ? (
                <span class="dim">chart below</span>
              ) : (
                <a
                  href={linkTo(['sites'], { site: nameOf(site) })}
                  aria-label={`Show chart of ${nameOf(site)}`}
                >
                  show chart
                </a>
              ),
          },
          { title: 'Certificate', cell: formatCertificate },
          {
            title: 'Reason',
            cell: ({ problem: why, certificate }) =>
              (why ?? certificate?.problem) && <span class="text">{why ?? certificate?.problem}</span>,
          },
        ]}
      />
      {charted && <UsageCharts kind="site" name={nameOf(charted)} title={`Requests to ${nameOf(charted)}`} />}
    </>
  )
}
