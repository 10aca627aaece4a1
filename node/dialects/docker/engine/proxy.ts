/** Proxies a client's request to this node's engine, and streams the response back. */

import type { Reply } from '../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict, invalid } from '../../../diagnostics/errors.ts'
import type { EngineProxy, EngineResponse } from '../../../runtime/engine-proxy.ts'
import type { Container } from '../model/containers.ts'
import { hasPod } from '../model/plain.ts'
import { pathVersion } from '../protocol/versions.ts'

/** The headers that the engine needs: the body's content type and the client's registry credentials. */
const PASSED_HEADERS = ['content-type', 'x-registry-auth', 'x-registry-config']

export const passedHeaders = ({ headers }: ApiRequest): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(headers).filter(([name]) => PASSED_HEADERS.includes(name)))

type EngineQuery = {
  /** The engine's path, including the query string. */
  readonly path: string
  /** Defaults to the request's method. */
  readonly method?: string
  /** Whether to forward the request's body. */
  readonly hasBody?: boolean
  /** A body to send instead of the request's body. */
  readonly body?: AsyncIterable<Uint8Array>
}

export const callEngine = (
  engine: EngineProxy,
  request: ApiRequest,
  { path, method = request.method, hasBody = false, body }: EngineQuery,
): Promise<EngineResponse> => {
  const version = pathVersion(request)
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

export const engineIdOrNull = ({ status }: Container): string | null =>
  ENGINE_ID.exec(status?.runtimeId ?? '')?.[0] ?? null

/**
 * Returns the engine's ID of a container. Throws E_CONFLICT before the first start, and E_INVALID for a host process on
 * a node without an engine.
 */
export const engineIdOf = (container: Container): string => {
  const id = engineIdOrNull(container)
  if (hasPod(container) && id !== null) return id
  if (hasPod(container) && container.status?.runtimeId != null)
    throw invalid({
      message: `this requires a container engine, and ${container.name} has none`,
      why: 'its node runs it as a host process',
      try: `docker cp ${container.name}:. - for its files; exec, logs, top and stats work too`,
    })
  throw conflict(`Container ${container.name} has not been started yet`)
}
