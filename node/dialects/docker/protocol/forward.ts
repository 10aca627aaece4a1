/** Forwards requests that only one node can serve: the node that runs the container or has the image. */
import type { NodeId } from '../../../../scheduler/index.ts'
import { forPeer } from '../../../api/operations/images/engines.ts'
import { nameOfNode } from '../../../api/requests/names.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { conflict, Failure } from '../../../diagnostics/errors.ts'
import type { DockerDeps } from './deps.ts'

/**
 * Calls `here` if `node` is this node. Otherwise forwards the whole request to `node`, where the same route handles it.
 */
export const serveOn = async (
  { node: self, gateway, peers }: DockerDeps,
  request: ApiRequest,
  node: NodeId,
  here: () => RouteResult | Promise<RouteResult>,
): Promise<RouteResult> => {
  if (node === self.id) return here()
  const state = gateway.state()
  // Never forward twice. The sender's state briefly differs from this node's.
  if (request.isForwarded)
    throw conflict({
      message: `the requested object has just moved to node ${nameOfNode(state, node)}`,
      try: 'again',
    })
  const other = state.nodes.get(node)
  if (other?.state === 'alive') return peers.forward(other, forPeer(request))
  throw new Failure('E_UNREACHABLE', {
    message: `node ${nameOfNode(state, node)} does not answer`,
    why: other === undefined || other.state === 'left' ? 'it has left the cluster' : 'it is dead',
    try: 'tutti nodes',
  })
}
