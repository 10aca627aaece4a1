/**
 * Runs the real volume service of `node/volumes/` (moves, standby copies, activation) on a virtual machine, with files
 * that survive daemon restarts.
 */
import type { Clock } from '../../../node/async/clock.ts'
import { withDeadline } from '../../../node/async/stream.ts'
import type { Consensus } from '../../../node/consensus/consensus.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Log } from '../../../node/diagnostics/log.ts'
import { createPeerApi } from '../../../node/peers/peer-api.ts'
import { parseCall } from '../../../node/peers/peer-message.ts'
import type { Runtime } from '../../../node/runtime/runtime.ts'
import type { Transport } from '../../../node/transport/transport.ts'
import { copiesFrom } from '../../../node/volumes/copies.ts'
import { startReplication } from '../../../node/volumes/replication/replication.ts'
import { startVolumeService, type VolumeService } from '../../../node/volumes/service.ts'
import type { NodeId } from '../../../scheduler/index.ts'
import { createFakeFiles, type FilesRequest, type VolumeFileDisk } from './volume-files.ts'

export type VolumeDisk = VolumeFileDisk & { copies: string; ledger: string }

/** `live` is the fake host's table of volumes. */
export const createVolumeDisk = (live: VolumeDisk['live']): VolumeDisk => ({
  live,
  sides: new Map(),
  id: 'first',
  copies: '',
  ledger: '',
})

const WRITE_MS = 5
const CALL_TIMEOUT_MS = 15_000

export type VolumeParts = {
  readonly self: NodeId
  readonly runtime: Pick<Runtime, 'volumes'>
  readonly consensus: Pick<Consensus, 'state' | 'submit' | 'barrier' | 'subscribe' | 'status'>
  readonly transport: Pick<Transport, 'call' | 'onCall'>
  readonly clock: Clock
  readonly log: Log
  fetchImages?(names: readonly string[]): Promise<void>
}

/** `stop` acts like a crash: nothing reaches the disk afterwards. */
export const serveVolumes = (
  { runtime, transport, ...parts }: VolumeParts,
  disk: VolumeDisk,
): VolumeService => {
  const { clock } = parts
  const killed = new AbortController()
  const writeTo = (file: 'copies' | 'ledger') => async (text: string) => {
    await new Promise<void>(done => void clock.after(WRITE_MS, done))
    killed.signal.throwIfAborted()
    disk[file] = text
  }
  const files = createFakeFiles({
    disk,
    clock,
    killed: killed.signal,
    authorize: request => service.authorize(request),
    async call(peer, request, signal) {
      const silent = () => new Failure('E_UNREACHABLE', `${peer.name} does not respond`)
      const responses = transport.call(peer.id, 'api', request, { timeoutMs: CALL_TIMEOUT_MS, signal })
      for await (const response of withDeadline(responses, CALL_TIMEOUT_MS, clock, silent)) return response
      throw silent()
    },
  })
  const service: VolumeService = startVolumeService({
    fetchImages: async () => undefined,
    ...parts,
    store: runtime.volumes!,
    files: async () => files,
    inspect: files.inspect,
    copies: copiesFrom(disk.copies, writeTo('copies')),
    ledgerFile: { text: disk.ledger, write: writeTo('ledger') },
    peers: createPeerApi(transport, clock),
    loadReplication: async () => startReplication,
  })
  transport.onCall('api', async function* ({ from, request, signal }) {
    if ((request as FilesRequest).type === 'files')
      return yield await files.serve(request as FilesRequest, from)
    yield { type: 'open' }
    const call = parseCall(request)
    if (call.type === 'volume') yield* service.answer(call, from, signal)
  })
  return {
    ...service,
    stop() {
      killed.abort()
      service.stop()
    },
  }
}
