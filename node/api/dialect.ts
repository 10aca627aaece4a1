/**
 * The interface of a dialect: one of the APIs that every node serves, such as Docker's or Kubernetes'. A dialect
 * defines its routes and its error format, and has its own folder in `node/dialects/`.
 */
import type { IncomingMessage } from 'node:http'
import type { Pod, Workload } from '../../scheduler/index.ts'
import type { Failure } from '../diagnostics/errors.ts'
import type { Caller } from '../peers/caller.ts'
import type { Authenticate } from './logins/auth.ts'
import type { OperationDeps } from './operations/operation.ts'
import type { Operations } from './operations/operations.ts'
import type { Reply } from './requests/reply.ts'
import type { RequestHead, Route, RouteTable } from './requests/route.ts'

/** The dependencies of a dialect. It may change the cluster only through `operations`. */
export type DialectDeps = OperationDeps & {
  readonly operations: Operations
  /**
   * Lists the settings without effect in a workload's stored documents, across all dialects. If absent, none are
   * listed.
   */
  listIgnoredSettings?(workload: Workload): Promise<readonly string[]>
  /**
   * Computes Marathon's app and task ids. The Mesos dialect lists the same tasks to operators and Mesos-DNS, and lists
   * none if this is absent.
   */
  readonly appNames?: {
    appOfWorkload(workload: Workload): string
    taskOf(app: string, pod: Pod): string
  }
  /**
   * Returns this node's `HOST:PORT` for local processes that support neither TLS nor tokens. The first call opens the
   * listener. Absent if there is no such listener.
   */
  processAddress?(): Promise<string>
}

export type DialectFactory = (deps: DialectDeps) => Dialect

/**
 * Returns the user that the request's impersonation headers name, or the caller if there are none. Throws E_FORBIDDEN
 * or E_INVALID.
 */
export type Impersonate = (
  caller: Caller,
  request: Pick<IncomingMessage, 'url' | 'headers' | 'headersDistinct'>,
) => Caller

/** Translates between one API and the operations. That API's terms stay inside the dialect's folder. */
export type Dialect = {
  readonly name: string
  /**
   * `client` means that clients choose the read consistency with `?consistency=`. If absent, reads are linearizable,
   * and fall back to this node's local state when there is no quorum.
   */
  readonly freshness?: 'client'
  /** Authenticates tokens that this API issues itself. Such tokens are valid for all APIs. */
  readonly authenticate?: Authenticate
  /** Set if this API's clients may impersonate another user. Impersonation then applies to the paths of all APIs. */
  readonly impersonate?: Impersonate
  /** Called once, before the server starts. */
  mount(routes: RouteTable): void
  /**
   * Called once, when this node is or becomes a voter. Loads code that would otherwise delay the first write or an
   * election.
   */
  preload?(): void
  /**
   * Lazily loaded routes. They are added on the first request that this API owns and no mounted route matches. If this
   * function throws, it is called again later; it may throw only before it yields its first route.
   */
  lateRoutes?(): AsyncIterable<Route>
  /**
   * Whether a request belongs to this API, which then handles it, even if only with an error. APIs that share a path
   * distinguish their requests by method and headers. If several own a request, the first in `DIALECTS` wins.
   */
  owns(request: RequestHead): boolean
  /**
   * Formats an error in this API's style. `status` is that of the failure's code, or 405 for a method that the path
   * does not allow. The server adds the headers that HTTP requires, such as `allow`.
   */
  errorReply(failure: Failure, request: RequestHead, status: number): Reply
}
