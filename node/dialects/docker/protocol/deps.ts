/** The dependencies of the Docker routes, and the signature of their handlers. */
import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'

export type DockerDeps = DialectDeps

/** A request handler. `Given` lists its extra arguments, such as a container. */
export type Act<Given extends readonly unknown[] = [], Result = RouteResult> = (
  deps: DockerDeps,
  request: ApiRequest,
  ...given: Given
) => Promise<Result>
