/** The routes of all APIs, as the routing tables have them, and what they do. */
import type { Dialect, DialectFactory } from '../../../../node/api/dialect.ts'
import { isStream, isTakeover, type Reply } from '../../../../node/api/requests/reply.ts'
import type { Route } from '../../../../node/api/requests/route.ts'

type Factories = readonly [DialectFactory, ...DialectFactory[]]

export type TrackedRoute = Pick<Route, 'method' | 'path' | 'access'> & {
  readonly dialect: string
  /** Whether it has taken a connection over. */
  hasTakenOver: boolean
}

export type TrackedRoutes = {
  /** The same dialects. */
  readonly factories: Factories
  /** Also those that are loaded late. */
  all(): Promise<readonly TrackedRoute[]>
  /** Those that still write a stream. */
  streaming(): readonly string[]
}

export const trackRoutes = (factories: Factories): TrackedRoutes => {
  const routes = new Map<string, TrackedRoute>()
  const late: (() => AsyncIterable<Route>)[] = []
  const streams = new Set<{ readonly name: string }>()

  const during = async <T>(name: string, work: () => Promise<T>): Promise<T> => {
    const stream = { name }
    streams.add(stream)
    try {
      return await work()
    } finally {
      streams.delete(stream)
    }
  }

  const noted = (dialect: string, route: Route): Route => {
    const { method, path, access } = route
    const name = `${method} ${path}`
    const key = `${dialect} ${name}`
    const entry = routes.get(key) ?? { dialect, method, path, access, hasTakenOver: false }
    routes.set(key, entry)
    return {
      ...route,
      async handler(request, params) {
        const answer = await route.handler(request, params)
        if (!isStream(answer)) return answer
        if (isTakeover(answer)) {
          entry.hasTakenOver = true
          return { ...answer, connect: connection => during(name, () => answer.connect(connection)) }
        }
        return { ...answer, body: piecesOf(answer, name) }
      },
    }
  }

  async function* piecesOf({ body }: Reply, name: string): AsyncGenerator<string | Uint8Array> {
    const stream = { name }
    streams.add(stream)
    try {
      yield* body as AsyncIterable<string | Uint8Array>
    } finally {
      streams.delete(stream)
    }
  }

  const noting =
    (factory: DialectFactory): DialectFactory =>
    deps => {
      const dialect = factory(deps)
      const { name, lateRoutes } = dialect
      const wrapped: Dialect = {
        ...dialect,
        mount: table => dialect.mount({ add: route => table.add(noted(name, route)) }),
      }
      if (lateRoutes === undefined) return wrapped
      const notedLate = async function* (): AsyncGenerator<Route> {
        for await (const route of lateRoutes()) yield noted(name, route)
      }
      late.push(notedLate)
      return { ...wrapped, lateRoutes: notedLate }
    }

  const [first, ...others] = factories
  return {
    factories: [noting(first), ...others.map(noting)],
    async all() {
      for (const load of late) for await (const _ of load());
      return [...routes.values()]
    },
    streaming: () => [...streams].map(({ name }) => name),
  }
}
