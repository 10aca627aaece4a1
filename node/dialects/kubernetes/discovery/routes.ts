/**
 * The discovery endpoints, from which clients learn the API's groups, versions and resources before any other request.
 */

import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { basePathOf, type Kind } from '../core/kind.ts'
import { parseAccept } from '../requests/reading/accept.ts'
import { documentReply } from './documents.ts'
import { aggregatedGroups, type Group, type GroupVersion, groupsOf, resourceList } from './resources.ts'
import { publicRoute } from './server.ts'

export const discoveryRoutes = (kinds: readonly Kind[]): readonly Route[] => {
  const groups = groupsOf(kinds)
  const core = groups.filter(({ name }) => name === '')
  const named = groups.filter(({ name }) => name !== '')
  const fixed = (path: string, value: object): Route =>
    publicRoute(path, request => discoveryReply(request, value))
  const addresses = { serverAddressByClientCIDRs: [] }
  return [
    publicRoute('/api', request =>
      negotiateReply(request, core, { kind: 'APIVersions', versions: ['v1'], ...addresses }),
    ),
    publicRoute('/apis', request =>
      negotiateReply(request, named, {
        kind: 'APIGroupList',
        apiVersion: 'v1',
        groups: named.map(groupDocument),
      }),
    ),
    ...named.map(group =>
      fixed(`/apis/${group.name}`, { kind: 'APIGroup', apiVersion: 'v1', ...groupDocument(group) }),
    ),
    ...groups.flatMap(({ versions }) =>
      versions.map(version => fixed(pathOfVersion(version), resourceList(version))),
    ),
  ]
}

/** The base path of a group version, such as `/api/v1` or `/apis/apps/v1`. */
export const pathOfVersion = ({ kinds }: GroupVersion): string => basePathOf(kinds[0]!)

const groupDocument = ({ name, versions }: Group): object => {
  const own = versions.map(({ version }) => ({ groupVersion: `${name}/${version}`, version }))
  return { name, versions: own, preferredVersion: own[0] }
}

const discoveryReply = (
  request: ApiRequest,
  value: object,
  contentType = 'application/json',
): Promise<Reply> => {
  const text = `${JSON.stringify(value)}\n`
  return documentReply(request, { contentType, build: async () => text, version: text })
}

/** Serves aggregated discovery if the Accept header requests it, and otherwise the legacy document `plain`. */
const negotiateReply = (request: ApiRequest, groups: readonly Group[], plain: object): Promise<Reply> => {
  for (const { type, parameters } of parseAccept(request.headers.accept ?? '')) {
    const [as, group, version = ''] = ['as', 'g', 'v'].map(name => parameters.get(name))
    if (type === 'application/json' && as === undefined) break
    if (as !== 'APIGroupDiscoveryList' || group !== 'apidiscovery.k8s.io') continue
    if (type !== 'application/json' || !['v2', 'v2beta1'].includes(version)) continue
    return discoveryReply(
      request,
      aggregatedGroups(groups, `${group}/${version}`),
      `application/json;g=${group};v=${version};as=${as}`,
    )
  }
  return discoveryReply(request, plain)
}
