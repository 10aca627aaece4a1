/** The handler type for peer calls about this node's volumes. */
import type { PeerReply, VolumeCall } from './peer-message.ts'

export type VolumeHandler = (call: VolumeCall, from: string, signal: AbortSignal) => AsyncIterable<PeerReply>

/** The handler for a node whose runtime has no volumes. */
export const noVolumes: VolumeHandler = async function* ({ action }) {
  if (action === 'list') yield { type: 'volumes', volumes: [] }
  else yield { type: 'volume', isDone: false, digest: null, history: [] }
}
