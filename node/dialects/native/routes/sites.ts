/** Routes that list sites (HTTP routes by host and path) and share hostnames between namespaces. */
import { findRedirectTarget } from '../../../../scheduler/index.ts'
import type { DialectDeps } from '../../../api/dialect.ts'
import { describeRule } from '../../../api/operations/services/site-rules.ts'
import type { SiteState } from '../../../api/operations/sites.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { json } from '../../../api/requests/reply.ts'
import { readFields } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { SiteShareRequest, SiteView } from '../schema/sites.ts'
import { route } from './endpoint.ts'
import { callOf, listOf, written } from './envelope.ts'

export const siteRoutes = (deps: DialectDeps): readonly Route[] => {
  const { sites } = deps.operations
  return [
    route('GET', '/sites', sites.list.access, async request => {
      const states = await sites.list.run(callOf(request), {})
      return json(listOf(viewInputOf(deps), states.map(viewOf)))
    }),
    route('POST', '/sites/shares', sites.share.access, async request => {
      const fields = await readFields(request, ['host', 'namespaces'] satisfies (keyof SiteShareRequest)[])
      const [host, namespaces] = [fields.text('host'), fields.texts('namespaces')]
      const result = await sites.share.run(callOf(request), { host, namespaces })
      const message =
        namespaces.length === 0 ? `${host} is not shared` : `${host} is shared with ${namespaces.join(', ')}`
      return written({ ...result, message })
    }),
  ]
}

const viewOf = ({ site, ready, certificate, problem }: SiteState): SiteView => {
  const { host, path = '/', service, port, owner, pathPattern = null, rules = [] } = site
  const scheme = certificate?.endsMs == null ? 'http' : 'https'
  return {
    url: `${scheme}://${host === '' ? '*' : host}${path}`,
    host,
    path,
    pathPattern,
    rules: rules.map(describeRule),
    redirectsTo: findRedirectTarget(site)?.replace(/^\$\{1\}:\/\/|\$\{[34]\}$/g, '') ?? null,
    service,
    port,
    owner,
    ready,
    certificate: certificate && {
      endsAt: certificate.endsMs === null ? null : new Date(certificate.endsMs).toISOString(),
      isOrdered: certificate.isOrdered,
      problem: certificate.problem,
    },
    problem,
  }
}
