/** An API that every node serves: its routes, and the form of its errors. Each dialect has a folder of its own. */
import type { IncomingMessage } from 'node:http'
import type { Pod, Workload } from '../../scheduler/index.ts'
import type { Failure } from '../diagnostics/errors.ts'
import type { Caller } from '../peers/caller.ts'
import type { Authenticate } from './logins/auth.ts'
import type { OperationDeps } from './operations/operation.ts'
import type { Operations } from './operations/operations.ts'
import type { Reply } from './requests/reply.ts'
import type { RequestHead, Route, RouteTable } from './requests/route.ts'

/** What a dialect gets. It changes the cluster by `operations` only. */
export type DialectDeps = OperationDeps & {
  readonly operations: Operations
  /** The settings in a workload's documents of all dialects that have no effect. Absent: they are not listed. */
  listIgnoredSettings?(workload: Workload): Promise<readonly string[]>
  /** The ids that Marathon gives to apps and tasks. Mesos lists the same tasks to operators and to Mesos-DNS. Absent: it lists none. */
  readonly appNames?: {
    appOfWorkload(workload: Workload): string
    taskOf(app: string, pod: Pod): string
  }
  /** `HOST:PORT` of this node for commands that run on it and know neither TLS nor tokens. Opened by the first call. Absent: there is none. */
  processAddress?(): Promise<string>
}

export type DialectFactory = (deps: DialectDeps) => Dialect

/** Returns the user that a caller acts as by headers of this API; without them, the caller. Throws E_FORBIDDEN and E_INVALID. */
export type Impersonate = (
  caller: Caller,
  request: Pick<IncomingMessage, 'url' | 'headers' | 'headersDistinct'>,
) => Caller

/** Translates between an API and the operations. Its terms stay in its folder. */
export type Dialect = {
  readonly name: string
  /**
   * `client`: clients choose it by `?consistency=`. Absent: clients expect the newest state, and get this node's own when
   * there is no quorum.
   */
  readonly freshness?: 'client'
  /** For an API with tokens of its own. They open all APIs. */
  readonly authenticate?: Authenticate
  /** For an API whose clients may act as another user. It holds for the paths of all APIs. */
  readonly impersonate?: Impersonate
  /** Called once, before the server starts. */
  mount(routes: RouteTable): void
  /** Called once, when this node is or becomes a voter. Loads code that would otherwise delay the first write or an election. */
  preload?(): void
  /**
   * Further routes, for paths that no other route takes. They are added with the first request for one that this API owns. Absent: none.
   * Called again when it has thrown, which it may do only before the first route.
   */
  lateRoutes?(): AsyncIterable<Route>
  /**
   * Whether a request is for this API, which then answers it, be it by an error. APIs that share a path tell their requests apart by the
   * method and the headers. Of several that own a request, the first in `DIALECTS` has it.
   */
  owns(request: RequestHead): boolean
  /**
   * `status` fits the failure's code, or is 405 for a method that the path does not take. The server adds headers that HTTP
   * requires, such as `allow`.
   */
  errorReply(failure: Failure, request: RequestHead, status: number): Reply
}
