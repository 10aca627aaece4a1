/** A route: a method and a path, the access that they require, and the handler. */
import type { Access } from './access.ts'
import type { Reply, Takeover } from './reply.ts'
import type { ApiRequest } from './request.ts'

/** Path parameters, percent-decoded. */
export type Params = Readonly<Record<string, string>>

export type RouteResult = Reply | Takeover

export type Handler<Result = RouteResult> = (request: ApiRequest, params: Params) => Result | Promise<Result>

export type Method = 'GET' | 'HEAD' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'

export type Route = {
  /**
   * A HEAD route is needed only if its headers differ from those of GET. Otherwise the GET route serves HEAD, without a
   * body.
   */
  readonly method: Method
  /**
   * A find-my-way pattern, such as `/tutti/v1/workloads/:name`. A trailing `*` matches the rest of the path, including
   * slashes.
   */
  readonly path: string
  /** The required access, which is checked before the body is read. */
  readonly access: Access
  /**
   * Marks a write that first runs on this node's local state, without a linearizable read. Its commands must use
   * optimistic locks, so that the log rejects anything computed from a stale row. If the request would be rejected, the
   * handler runs again on the latest state. A request with the parameter `dryRun` is never optimistic, because no
   * lock would check its result.
   */
  readonly isOptimistic?: true
  readonly handler: Handler
}

export const route = (method: Method, path: string, access: Access, handler: Handler): Route => ({
  method,
  path,
  access,
  handler,
})

/** The table in which a dialect registers its routes. Adding two routes for one method and path is a bug and throws. */
export type RouteTable = { add(route: Route): void }

/** The parts of a request that are known before its caller is authenticated. */
export type RequestHead = Pick<ApiRequest, 'method' | 'path' | 'query' | 'headers'>
