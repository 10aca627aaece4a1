/** Serves the OpenAPI documents. */

import { json } from '../../../api/requests/reply.ts'
import type { Route } from '../../../api/requests/route.ts'
import type { Kind, KubernetesDeps } from '../core/kind.ts'
import { KUBERNETES_VERSION } from '../core/version.ts'
import { createYielder } from '../core/yielder.ts'
import { type Document, documentReply, hashOf } from '../discovery/documents.ts'
import { groupsOf } from '../discovery/resources.ts'
import { pathOfVersion } from '../discovery/routes.ts'
import { publicRoute } from '../discovery/server.ts'
import { loadDefinitions } from '../schema/definitions.ts'
import { openapi2, openapi2Protobuf } from './openapi-2.ts'
import { openapi3 } from './openapi-3.ts'
import { pathsOf } from './operations.ts'

const VERSION = `v${KUBERNETES_VERSION}`
/** Clients spell this media type with either `@` or a dot. */
const PROTOBUF = /application\/com\.github\.proto-openapi\.spec\.v2[@.]v1\.0\+protobuf/
const PROTOBUF_TYPE = 'application/com.github.proto-openapi.spec.v2.v1.0+protobuf'

export const openapiRoutes = ({ clock }: KubernetesDeps, kinds: readonly Kind[]): readonly Route[] => {
  const versions = groupsOf(kinds).flatMap(group => group.versions)
  const versionOf = async (own: readonly Kind[]): Promise<string> =>
    hashOf((await loadDefinitions()).hash + JSON.stringify(own.flatMap(pathsOf)))
  return [
    publicRoute('/openapi/v3', async () => {
      const paths = await Promise.all(
        versions.map(async version => {
          const path = pathOfVersion(version)
          const hash = await versionOf(version.kinds)
          return [path.slice(1), { serverRelativeURL: `/openapi/v3${path}?hash=${hash}` }] as const
        }),
      )
      return json({ paths: Object.fromEntries(paths) })
    }),
    ...versions.map(version =>
      publicRoute(`/openapi/v3${pathOfVersion(version)}`, async request =>
        documentReply(request, {
          contentType: 'application/json',
          version: await versionOf(version.kinds),
          build: async () => openapi3(await loadDefinitions(), version.kinds, VERSION),
        }),
      ),
    ),
    publicRoute('/openapi/v2', async request => {
      const input = async () => {
        const definitions = await loadDefinitions()
        return { definitions, kinds, version: VERSION, pace: createYielder(clock) }
      }
      const version = await versionOf(kinds)
      const document: Document = PROTOBUF.test(request.headers.accept ?? '')
        ? { contentType: PROTOBUF_TYPE, version, build: async () => openapi2Protobuf(await input()) }
        : { contentType: 'application/json', version, build: async () => openapi2(await input()) }
      return documentReply(request, document)
    }),
  ]
}
