/** A minimal API with GET and PUT routes for the documents of a translation. See `node/docs/dialects.md`. */
import type { DialectFactory } from '../../../node/api/dialect.ts'
import type { Json } from '../../../node/api/manifests/json.ts'
import { renderDocument, type Translation } from '../../../node/api/manifests/shared-workload.ts'
import { json } from '../../../node/api/requests/reply.ts'

export const documentDialect =
  (translation: Translation): DialectFactory =>
  ({ operations: { workloads } }) => ({
    name: translation.name,
    owns: ({ path }) => path.startsWith(`/${translation.name}/`),
    mount(routes) {
      const path = `/${translation.name}/:name`
      routes.add({
        method: 'GET',
        path,
        access: workloads.get.access,
        async handler(request, { name = '' }) {
          const row = await workloads.get.run(request, { name })
          return json({ ...(renderDocument(translation, row) as object), version: row.modifiedIndex })
        },
      })
      routes.add({
        method: 'PUT',
        path,
        access: workloads.applyDocument.access,
        async handler(request, { name = '' }) {
          const document = (await request.body()) as Json
          const lock = request.query.version === undefined ? null : Number(request.query.version)
          const { index, warnings } = await workloads.applyDocument.run(request, {
            translation,
            name,
            document,
            lock,
          })
          return json({ version: index, warnings })
        },
      })
    },
    errorReply: ({ message }, _request, status) => json({ error: message }, status),
  })
