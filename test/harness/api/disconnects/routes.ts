/** Wraps the dialects to list their routes, and to track which routes have open streams. */
import type { Dialect, DialectFactory } from '../../../../node/api/dialect.ts'
import { isStream, isTakeover, type Reply } from '../../../../node/api/requests/reply.ts'
import type { Route } from '../../../../node/api/requests/route.ts'

type Factories = readonly [DialectFactory, ...DialectFactory[]]

export type TrackedRoute = Pick<Route, 'method' | 'path' | 'access'> & {
  readonly dialect: string
  /** Whether the route has hijacked a connection. */
  hasTakenOver: boolean
}

export type TrackedRoutes = {
  /** The wrapped dialects. */
  readonly factories: Factories
  /** Lists all routes, including lazily loaded ones. */
  all(): Promise<readonly TrackedRoute[]>
  /** Lists the routes that are still writing a stream. */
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

  const track = (dialect: string, route: Route): Route => {
    const { method, path, access } = route
    const name = `${method} ${path}`
    const key = `${dialect} ${name}`
    const entry = routes.get(key) ?? { dialect, method, path, access, hasTakenOver: false }
    routes.set(key, entry)
    return {
      ...route,
      async handler(request, params) {
        const reply = await route.handler(request, params)
        if (!isStream(reply)) return reply
        if (isTakeover(reply)) {
          entry.hasTakenOver = true
          return { ...reply, connect: connection => during(name, () => reply.connect(connection)) }
        }
        return { ...reply, body: trackBody(reply, name) }
      },
    }
  }

  async function* trackBody({ body }: Reply, name: string): AsyncGenerator<string | Uint8Array> {
    const stream = { name }
    streams.add(stream)
    try {
      yield* body as AsyncIterable<string | Uint8Array>
    } finally {
      streams.delete(stream)
    }
  }

  const wrapFactory =
    (factory: DialectFactory): DialectFactory =>
    deps => {
      const dialect = factory(deps)
      const { name, lateRoutes } = dialect
      const wrapped: Dialect = {
        ...dialect,
        mount: table => dialect.mount({ add: route => table.add(track(name, route)) }),
      }
      if (lateRoutes === undefined) return wrapped
      const trackLate = async function* (): AsyncGenerator<Route> {
        for await (const route of lateRoutes()) yield track(name, route)
      }
      late.push(trackLate)
      return { ...wrapped, lateRoutes: trackLate }
    }

  const [first, ...others] = factories
  return {
    factories: [wrapFactory(first), ...others.map(wrapFactory)],
    async all() {
      for (const load of late) for await (const _ of load());
      return [...routes.values()]
    },
    streaming: () => [...streams].map(({ name }) => name),
  }
}
