/** An API for tests of the server. Its routes return what they receive. */
import type { Dialect } from '../../../node/api/dialect.ts'
import { json } from '../../../node/api/requests/reply.ts'
import type { Route } from '../../../node/api/requests/route.ts'

const access = { role: 'viewer', scope: 'any' } as const

const routes: readonly Route[] = [
  {
    method: 'GET',
    path: '/echo/request/:name',
    access,
    handler: ({ method, query, parameters, headers }, { name }) =>
      json({ method, name, query, parameters, headers }),
  },
  { method: 'POST', path: '/echo/json', access, handler: async request => json(await request.body()) },
  {
    method: 'POST',
    path: '/echo/bytes',
    access,
    handler: request => ({ status: 200, headers: { 'content-type': 'x/y' }, body: request.bytes() }),
  },
  { method: 'HEAD', path: '/echo/bytes', access, handler: () => ({ status: 204, headers: {}, body: '' }) },
  {
    method: 'GET',
    path: '/echo/binary',
    access,
    handler: () => ({ status: 200, headers: {}, body: Uint8Array.of(0, 255, 128, 10) }),
  },
  {
    method: 'POST',
    path: '/echo/connection',
    access,
    handler: async request => {
      const greeting = await request.body()
      return {
        status: 101,
        headers: { 'content-type': 'application/x-raw' },
        async connect(connection) {
          connection.write(`${JSON.stringify(greeting)}\n`)
          if (greeting === 'end') return
          for await (const piece of connection.iterator({ destroyOnReturn: false })) connection.write(piece)
          connection.write('end')
        },
      }
    },
  },
]

export const echoDialect = (): Dialect => ({
  name: 'echo',
  mount: table => routes.forEach(table.add),
  owns: ({ path }) => path.startsWith('/echo/'),
  errorReply: ({ code, message }, { path }, status) => ({
    status,
    headers: { 'content-type': 'text/plain' },
    body: `${path}: ${code} ${message}`,
  }),
})
