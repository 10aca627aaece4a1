/** Defines native routes. A route compiles only if `endpoints/` lists it, and its handler returns the listed response. */
import type { Access } from '../../../api/requests/access.ts'
import type { Reply, Takeover } from '../../../api/requests/reply.ts'
import { route as anyRoute, type Handler, type Method, type Route } from '../../../api/requests/route.ts'
import type { Endpoints } from '../endpoints/endpoints.ts'
import type { WriteResult } from '../schema/api.ts'

type PathOf<Verb extends Method, Key = keyof Endpoints> = Key extends `${Verb} ${infer Path}` ? Path : never

type ResultOf<Endpoint> = Endpoint extends { json: infer Body }
  ? Reply<Body>
  : Endpoint extends { lines: infer Line }
    ? Reply<AsyncIterable<Line>>
    : Endpoint extends { upgrade: string }
      ? Takeover
      : Reply

export type WriteHandler = Handler<Reply<WriteResult>>

export const route: <Verb extends Method, Path extends PathOf<Verb>>(
  method: Verb,
  path: Path,
  access: Access,
  handler: NoInfer<Handler<ResultOf<Endpoints[`${Verb} ${Path}` & keyof Endpoints]>>>,
) => Route = anyRoute
