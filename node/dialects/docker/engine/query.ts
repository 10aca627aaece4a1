/** Queries the engines of the cluster's nodes, using the client's API version. */

import type { Node, NodeId } from '../../../../scheduler/index.ts'
import {
  callEngine,
  callEngines,
  type EngineCall,
  engineNodes,
  type NodeResponse,
  noEngine,
} from '../../../api/operations/images/engines.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { conflict } from '../../../diagnostics/errors.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { pathVersion } from '../protocol/versions.ts'
import { passedHeaders } from './proxy.ts'

export type EngineQuery = Pick<EngineCall, 'method' | 'path' | 'parameters'>

/** Returns this node's row, for querying only the local engine. */
export const thisNode = (deps: DockerDeps): Node => {
  const self = deps.gateway.state().nodes.get(deps.node.id as NodeId)
  if (self !== undefined) return self
  throw conflict(`node ${deps.node.name} is not a member of the cluster yet`)
}

/**
 * Returns a node for pulls, builds and other work that any engine can do. Throws E_INVALID if no node has an engine.
 */
export const anyEngineNode = (deps: DockerDeps, what: string): NodeId => {
  const [first] = engineNodes(deps)
  if (first !== undefined) return first.id
  throw noEngine(deps.gateway.state(), what)
}

/** Returns the client's API version and the headers to forward with each query. */
export const clientFields = (request: ApiRequest): Pick<EngineCall, 'version' | 'headers'> => {
  const version = pathVersion(request)
  return { ...(version === undefined ? {} : { version }), headers: passedHeaders(request) }
}

/** Throws E_UNREACHABLE, or E_RUNTIME_UNAVAILABLE. */
export const queryNode = (
  deps: DockerDeps,
  request: ApiRequest,
  node: Node,
  query: EngineQuery,
): Promise<NodeResponse> => callEngine(deps, request, node, { ...query, ...clientFields(request) })

/** Returns the responses of all nodes that respond. Throws if none does. */
export const queryAll = (
  deps: DockerDeps,
  request: ApiRequest,
  query: EngineQuery,
): Promise<readonly NodeResponse[]> => callEngines(deps, request, { ...query, ...clientFields(request) })
