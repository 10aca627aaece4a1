/** Requests that only one node can answer: the one that runs the container, or that has the image. */
import type { NodeId } from '../../../scheduler/index.ts'
import { forPeer } from '../../api/operations/images/engines.ts'
import { nameOfNode } from '../../api/requests/names.ts'
import type { ApiRequest } from '../../api/requests/request.ts'
import type { Answer } from '../../api/requests/route.ts'
import { conflict, Failure } from '../../diagnostics/errors.ts'
import type { DockerDeps } from './deps.ts'

/** Answers here when `node` is this one, and otherwise passes the whole request on. The same route then answers there. */
export const answerOn = async (
  { node: self, gateway, peers }: DockerDeps,
  request: ApiRequest,
  node: NodeId,
  here: () => Answer | Promise<Answer>,
): Promise<Answer> => {
  if (node === self.id) return here()
  const state = gateway.state()
  // The other node has sent it here: their states differ for a moment.
  if (request.isForwarded)
    throw conflict({
      message: `what was asked for has just moved to node ${nameOfNode(state, node)}`,
      try: 'the same again',
    })
  const other = state.nodes.get(node)
  if (other?.state === 'alive') return peers.forward(other, forPeer(request))
  throw new Failure('E_UNREACHABLE', {
    message: `node ${nameOfNode(state, node)} does not answer`,
    why: other === undefined || other.state === 'left' ? 'it has left the cluster' : 'it is dead',
    try: 'tutti nodes',
  })
}
