/**
 * Runs the real volume migration code of `node/volumes/` on a virtual machine, with a state file that survives daemon
 * restarts.
 */
import type { Clock } from '../../../node/async/clock.ts'
import type { Consensus } from '../../../node/consensus/consensus.ts'
import type { Log } from '../../../node/diagnostics/log.ts'
import { createPeerApi } from '../../../node/peers/peer-api.ts'
import { parseCall } from '../../../node/peers/peer-message.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'
import type { Transport } from '../../../node/transport/transport.ts'
import { copiesFrom } from '../../../node/volumes/copies.ts'
import { startVolumeMover } from '../../../node/volumes/mover.ts'
import { createVolumeHandler } from '../../../node/volumes/responder.ts'
import type { NodeId } from '../../../scheduler/index.ts'

export type VolumeDisk = { copies: string }

const WRITE_MS = 5

export type VolumeParts = {
  readonly self: NodeId
  readonly runtime: Runtime
  readonly consensus: Consensus
  readonly transport: Transport
  readonly clock: Clock
  readonly log: Log
}

/** Starts serving and moving volumes. The returned function stops the mover. */
export const serveVolumes = (
  { runtime: { volumes: store }, transport, ...parts }: VolumeParts,
  disk: VolumeDisk,
): (() => void) => {
  if (store === undefined) return () => undefined
  const { consensus, clock } = parts
  const copies = copiesFrom(disk.copies, async text => {
    await new Promise<void>(done => void clock.after(WRITE_MS, done))
    disk.copies = text
  })
  const respond = createVolumeHandler({
    ...parts,
    store,
    copies,
    state: () => consensus.state(),
    refresh: timeoutMs => consensus.barrier({ timeoutMs }),
  })
  transport.onCall('api', async function* ({ from, request, signal }) {
    yield { type: 'open' }
    const call = parseCall(request)
    if (call.type === 'volume') yield* respond(call, from, signal)
  })
  return startVolumeMover({ ...parts, store, copies, peers: createPeerApi(transport, clock) })
}
