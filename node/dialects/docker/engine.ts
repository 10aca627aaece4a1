/** Passes what a client asks on to the engine of this node, and the answer back as it comes. */

import type { Reply } from '../../api/requests/reply.ts'
import type { ApiRequest } from '../../api/requests/request.ts'
import { conflict, invalid } from '../../diagnostics/errors.ts'
import type { EngineProxy, EngineResponse } from '../../runtime/engine-proxy.ts'
import type { Container } from './containers/containers.ts'
import { hasPod } from './containers/plain.ts'
import { spokenVersion } from './versions.ts'

/** What the engine needs to know beside the path: the form of the body, and who its registries take the client for. */
const PASSED_HEADERS = ['content-type', 'x-registry-auth', 'x-registry-config']

export const passedHeaders = ({ headers }: ApiRequest): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => PASSED_HEADERS.includes(name)))

type EngineQuery = {
  /** As the engine knows it, with its query. */
  readonly path: string
  /** Absent: that of the request. */
  readonly method?: string
  /** Passes the body of the request on. */
  readonly hasBody?: boolean
  /** Instead of the body of the request. */
  readonly body?: AsyncIterable<Uint8Array>
}

export const askEngine = (
  engine: EngineProxy,
  request: ApiRequest,
  { path, method = request.method, hasBody = false, body }: EngineQuery,
): Promise<EngineResponse> => {
  const version = spokenVersion(request)
  const sent = body ?? (hasBody ? request.bytes() : undefined)
  return engine.ask({
    method,
    path,
    ...(version === undefined ? {} : { version }),
    headers: passedHeaders(request),
    ...(sent === undefined ? {} : { body: sent }),
    signal: request.signal,
  })
}

export const replyOf = ({ status, headers, body }: EngineResponse): Reply => ({ status, headers, body })

const ENGINE_ID = /^[0-9a-f]{64}/

/** The id by which its engine knows a container. Throws E_CONFLICT before its first start, and E_INVALID for a command of a node without an engine. */
export const engineIdOf = (container: Container): string => {
  const { runtimeId = null } = container.status ?? {}
  const [id] = ENGINE_ID.exec(runtimeId ?? '') ?? []
  if (hasPod(container) && id !== undefined) return id
  if (hasPod(container) && runtimeId !== null)
    throw invalid({
      message: `this takes a container engine, and ${container.name} has none`,
      why: 'its node runs it as a command of the machine',
      try: `docker cp ${container.name}:. - for its files; exec, logs, top and stats work too`,
    })
  throw conflict(`Container ${container.name} has not been started yet`)
}
