/**
 * Wires up volume migration. A volume lives on one node. To move it, the replicated state names a target node
 * (`movingTo`). The target pulls the files (`mover.ts`) from the source (`responder.ts`), and then commits itself as
 * the owner. The source deletes its copy only after the target confirms that it has the files (`copies.ts`).
 */
import type { NodeId } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import type { Consensus } from '../consensus/consensus.ts'
import type { Log } from '../diagnostics/log.ts'
import { createPeerApi } from '../peers/peer-api.ts'
import type { VolumeHandler } from '../peers/volume-handler.ts'
import type { Runtime } from '../runtime/runtime.ts'
import type { Transport } from '../transport/transport.ts'
import { openCopies } from './copies.ts'
import { startVolumeMover } from './mover.ts'
import { createVolumeHandler } from './responder.ts'

export type VolumeParts = {
  readonly self: NodeId
  readonly runtime: Pick<Runtime, 'volumes'>
  readonly dataDirectory: string
  readonly consensus: Consensus
  readonly transport: Transport
  readonly clock: Clock
  readonly log: Log
}

/** `answer` handles volume requests from peers. It is null if the runtime has no volumes. */
export const connectVolumes = async ({
  runtime: { volumes: store },
  dataDirectory,
  transport,
  ...parts
}: VolumeParts): Promise<{ readonly answer: VolumeHandler | null; stop(): void }> => {
  if (store === undefined) return { answer: null, stop: () => undefined }
  const { consensus, clock } = parts
  const copies = await openCopies(dataDirectory)
  const answer = createVolumeHandler({
    ...parts,
    store,
    copies,
    state: () => consensus.state(),
    refresh: timeoutMs => consensus.barrier({ timeoutMs }),
  })
  return {
    answer,
    stop: startVolumeMover({ ...parts, store, copies, peers: createPeerApi(transport, clock) }),
  }
}
