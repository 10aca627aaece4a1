/** What the routes of Docker's API need from the node, and the form of the functions behind them. */
import type { DialectDeps } from '../../api/dialect.ts'
import type { ApiRequest } from '../../api/requests/request.ts'
import type { Answer } from '../../api/requests/route.ts'

export type DockerDeps = DialectDeps

/** Does something for a request. `Given`: what that is about, such as a container. */
export type Act<Given extends readonly unknown[] = [], Result = Answer> = (
  deps: DockerDeps,
  request: ApiRequest,
  ...given: Given
) => Promise<Result>
