/** An example API with a few routes, which shows how little code a new API needs. */
import type { DialectFactory } from '../../../node/api/dialect.ts'
import { json } from '../../../node/api/requests/reply.ts'
import { readFields } from '../../../node/api/requests/request.ts'

export const smallApi: DialectFactory = ({ operations }) => ({
  name: 'small',
  owns: ({ path }) => path.startsWith('/small/'),
  errorReply: ({ message }, _request, status) => json({ oops: message }, status),
  mount(routes) {
    const { images, namespaces, nodes, workloads } = operations
    routes.add({
      method: 'GET',
      path: '/small/apps',
      access: workloads.list.access,
      handler: async request => {
        const rows = await workloads.list.run(request, undefined)
        return json(rows.map(({ spec }) => ({ app: spec.name, size: spec.count })))
      },
    })
    routes.add({
      method: 'GET',
      path: '/small/apps/:name',
      access: workloads.get.access,
      handler: async (request, { name = '' }) => {
        const { spec } = await workloads.get.run(request, { name })
        return json({ app: spec.name, size: spec.count })
      },
    })
    routes.add({
      method: 'PUT',
      path: '/small/apps/:name/size',
      access: workloads.scale.access,
      handler: async (request, { name = '' }) => {
        const count = (await readFields(request, ['size'])).number('size')
        const { changed } = await workloads.scale.run(request, { name, count })
        return json({ changed })
      },
    })
    routes.add({
      method: 'PUT',
      path: '/small/teams/:name',
      access: namespaces.put.access,
      handler: async (request, { name = '' }) => {
        const { changed } = await namespaces.put.run(request, { name, labels: { size: 'small' }, lock: null })
        return json({ changed })
      },
    })
    routes.add({
      method: 'DELETE',
      path: '/small/teams/:name',
      access: namespaces.remove.access,
      handler: async (request, { name = '' }) => json(await namespaces.remove.run(request, { name })),
    })
    routes.add({
      method: 'GET',
      path: '/small/images',
      access: images.list.access,
      handler: async request => {
        const all = await images.list.run(request, {})
        return json(all.map(({ RepoTags, Size }) => ({ names: RepoTags, bytes: Size })))
      },
    })
    routes.add({
      method: 'GET',
      path: '/small/room',
      access: nodes.free.access,
      handler: async request => {
        const all = await nodes.free.run(request, undefined)
        return json(all.map(({ node, free }) => ({ node: node.name, cores: free.cpuMillis / 1_000 })))
      },
    })
  },
})
