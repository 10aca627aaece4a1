/**
 * Finds the dialect (API) that owns a request, and the matching route. This is the only file that imports find-my-way.
 */
import findMyWay from 'find-my-way'
import { Failure } from '../../diagnostics/errors.ts'
import type { Dialect } from '../dialect.ts'
import type { Method, Params, RequestHead, Route, RouteTable } from '../requests/route.ts'

const METHODS: readonly Method[] = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE']
/** Enough for the longest percent-encoded name with its namespace. It equals the size limit of a request head. */
const PARAM_CHARACTERS_MAX = 16 * 1024

export type Match =
  | { readonly type: 'found'; readonly route: Route; readonly params: Params }
  | { readonly type: 'wrong-method'; readonly allowed: readonly Method[] }
  | { readonly type: 'none' }

export type Router = {
  dialectOf(request: RequestHead): Dialect
  /** Throws E_INVALID for malformed percent-encoding, and rethrows errors from `lateRoutes`. */
  match(request: RequestHead): Promise<Match>
}

/**
 * Each dialect has its own route table, so several may use the same path. The first dialect also handles requests that
 * none owns.
 */
export const createRouter = (dialects: readonly [Dialect, ...Dialect[]]): Router => {
  const matchers = new Map(dialects.map(dialect => [dialect, createMatcher(dialect)]))
  const dialectOf: Router['dialectOf'] = request => dialects.find(({ owns }) => owns(request)) ?? dialects[0]
  return { dialectOf, match: request => matchers.get(dialectOf(request))!(request) }
}

/**
 * Loads a dialect's late routes on the first request that needs them, which saves memory when no client uses that API.
 */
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
    // find-my-way is used only for lookup: the route is its `store` value, and the handler is never called.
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
