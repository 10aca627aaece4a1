/** Asks the engines of the nodes in the version of Docker's API that the client speaks. */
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
import type { DockerDeps } from '../deps.ts'
import { passedHeaders } from '../engine.ts'
import { spokenVersion } from '../versions.ts'

export type EngineQuery = Pick<EngineCall, 'method' | 'path' | 'parameters'>

/** This node, to ask its engine alone. */
export const thisNode = (deps: DockerDeps): Node => {
  const self = deps.gateway.state().nodes.get(deps.node.id as NodeId)
  if (self !== undefined) return self
  throw conflict(`node ${deps.node.name} is no member of the cluster yet`)
}

/** The node that takes new images, builds and what else needs just any engine. Throws E_INVALID when no node has one. */
export const anyEngineNode = (deps: DockerDeps, what: string): NodeId => {
  const [first] = engineNodes(deps)
  if (first !== undefined) return first.id
  throw noEngine(deps.gateway.state(), what)
}

/** What the client says about itself with every question. */
export const spokenBy = (request: ApiRequest): Pick<EngineCall, 'version' | 'headers'> => {
  const version = spokenVersion(request)
  return { ...(version === undefined ? {} : { version }), headers: passedHeaders(request) }
}

/** Throws E_UNREACHABLE, or E_RUNTIME_UNAVAILABLE. */
export const askNode = (
  deps: DockerDeps,
  request: ApiRequest,
  node: Node,
  question: EngineQuery,
): Promise<NodeResponse> => callEngine(deps, request, node, { ...question, ...spokenBy(request) })

/** What all nodes answer that do. Throws when none does. */
export const askAll = (
  deps: DockerDeps,
  request: ApiRequest,
  question: EngineQuery,
): Promise<readonly NodeResponse[]> => callEngines(deps, request, { ...question, ...spokenBy(request) })
