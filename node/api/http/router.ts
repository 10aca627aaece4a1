/** Finds the API that a request is for, and the route that answers it. The one home of find-my-way. */
import findMyWay from 'find-my-way'
import { Failure } from '../../diagnostics/errors.ts'
import type { Dialect } from '../dialect.ts'
import type { Method, Params, RequestHead, Route, RouteTable } from '../requests/route.ts'

const METHODS: readonly Method[] = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE']
/** Enough for the longest name with its namespace, percent-encoded. The limit of a request's head is the same. */
const PARAM_CHARACTERS_MAX = 16 * 1024

export type Match =
  | { readonly type: 'found'; readonly route: Route; readonly params: Params }
  | { readonly type: 'wrong-method'; readonly allowed: readonly Method[] }
  | { readonly type: 'none' }

export type Router = {
  dialectOf(request: RequestHead): Dialect
  /** Throws E_INVALID for a path whose percent-encoding is broken, and what `lateRoutes` throws. */
  match(request: RequestHead): Promise<Match>
}

/** Each API has its own routes, so several may have the same path. The first API also answers requests that none owns. */
export const createRouter = (dialects: readonly [Dialect, ...Dialect[]]): Router => {
  const matchers = new Map(dialects.map(dialect => [dialect, createMatcher(dialect)]))
  const dialectOf: Router['dialectOf'] = request => dialects.find(({ owns }) => owns(request)) ?? dialects[0]
  return { dialectOf, match: request => matchers.get(dialectOf(request))!(request) }
}

/** Late routes are loaded with the first request that needs one. So a node whose cluster has no clients of that API needs less memory. */
const createMatcher = (dialect: Dialect): Router['match'] => {
  const routes = createRoutes()
  dialect.mount(routes)
  let isComplete = dialect.lateRoutes === undefined
  let loading: Promise<void> | null = null

  const load = async (): Promise<void> => {
    try {
      for await (const route of dialect.lateRoutes!()) routes.add(route)
      isComplete = true
    } finally {
      loading = null
    }
  }

  return async ({ method, path }) => {
    const match = routes.match(method, path)
    if (match.type === 'found' || isComplete) return match
    loading ??= load()
    await loading
    return routes.match(method, path)
  }
}

export const createRoutes = (): RouteTable & { match(method: string, path: string): Match } => {
  const routes = findMyWay({ ignoreTrailingSlash: true, maxParamLength: PARAM_CHARACTERS_MAX })
  return {
    // find-my-way only finds the route, which is its store. It never calls a handler.
    add: route => routes.on(route.method, route.path, () => undefined, route),
    match(method, path) {
      assertDecodable(path)
      const known = METHODS.find(name => name === method)
      const found =
        known === undefined
          ? null
          : (routes.find(known, path) ?? (known === 'HEAD' ? routes.find('GET', path) : null))
      if (found !== null)
        return { type: 'found', route: found.store as Route, params: definedOf(found.params) }
      const allowed = METHODS.filter(name => routes.find(name, path) !== null)
      return allowed.length > 0 ? { type: 'wrong-method', allowed } : { type: 'none' }
    },
  }
}

const assertDecodable = (path: string): void => {
  try {
    decodeURIComponent(path)
  } catch (cause) {
    throw new Failure('E_INVALID', 'the path is not a valid URL path', { cause })
  }
}

const definedOf = (params: Readonly<Record<string, string | undefined>>): Params =>
  Object.fromEntries(Object.entries(params).map(([name, value]) => [name, value ?? '']))
