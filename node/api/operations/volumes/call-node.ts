/** Sends a request about volumes to a node, which may be this one. */
import type { Node } from '../../../../scheduler/index.ts'
import type { PeerReply } from '../../../peers/peer-message.ts'
import type { VolumeQuestion } from '../../../peers/volume-message.ts'
import type { OperationDeps } from '../operation.ts'

/** Resolves with the node's first response, if it sends one. */
export type CallNode = (
  node: Node,
  query: VolumeQuestion,
  timeoutMs: number,
) => Promise<PeerReply | undefined>

export const createCallNode =
  (deps: OperationDeps): CallNode =>
  async ({ id, name }, query, timeoutMs) => {
    const signal = AbortSignal.timeout(timeoutMs)
    const responses =
      id === deps.node.id
        ? (deps.handleVolume?.({ type: 'volume', ...query }, id, signal) ?? [])
        : deps.peers.volume({ id, name }, query, signal)
    for await (const response of responses) return response
    return undefined
  }
