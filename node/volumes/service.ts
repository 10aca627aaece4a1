/**
 * Starts everything that a node does for volumes, on injected parts, so that the simulator runs it too. The mover and the
 * responder always run. `replication/` is loaded when a volume first needs it. node/docs/volumes.md has the design.
 */
import { managedVolumes, protocolLevel } from '../../scheduler/index.ts'
import { messageOf } from '../diagnostics/errors.ts'
import type { VolumeHandler } from '../peers/volume-handler.ts'
import type { AuthorizeRead } from './files/volume-files.ts'
import { createVolumeLocks } from './locks.ts'
import { startVolumeMover } from './mover.ts'
import type { ReplicationDeps } from './replication/context.ts'
import type { Replication } from './replication/replication.ts'
import { createVolumeHandler } from './responder.ts'

/** The first protocol in which volumes have a status, and every member understands rsync transfers. */
const STATUS_PROTOCOL = 5

export type VolumeServiceDeps = Omit<ReplicationDeps, 'locks'> & {
  loadReplication(): Promise<(deps: ReplicationDeps) => Replication>
}

export type VolumeService = {
  readonly answer: VolumeHandler
  /** Decides whether a peer may capture or pull this node's volumes. */
  readonly authorize: AuthorizeRead
  /**
   * Throws unless this node's files are the volumes' current data: after a read barrier, this node owns them, no
   * promotion or restore is pending, and the disk has not lost them.
   */
  checkSource(names: readonly string[]): Promise<void>
  /** Throws if the disk has lost the volume's files. Needs no quorum. */
  checkFiles(name: string): Promise<void>
  stop(): void
}

export const startVolumeService = (deps: VolumeServiceDeps): VolumeService => {
  const { consensus, log } = deps
  const locks = createVolumeLocks()
  let loading: Promise<Replication> | null = null
  let isStopped = false

  const replication = (): Promise<Replication> => {
    loading ??= deps.loadReplication().then(start => {
      const started = start({ ...deps, locks })
      if (isStopped) started.stop()
      return started
    })
    return loading
  }

  const load = (): void => {
    replication().catch(thrown =>
      log.error('failed to start volume replication', { error: messageOf(thrown) }),
    )
  }

  const loadIfNeeded = (): void => {
    if (loading === null && managedVolumes(consensus.state()).length > 0) load()
  }

  const unsubscribe = consensus.subscribe(loadIfNeeded)
  // The ledger names the directories that an earlier run may have left.
  if (deps.ledgerFile.text !== '') load()
  else loadIfNeeded()

  const hasStatuses = (): boolean => protocolLevel(consensus.state()) >= STATUS_PROTOCOL
  const stopMover = startVolumeMover({
    ...deps,
    locks,
    receive: async (move, byTar) => (hasStatuses() ? (await replication()).receive(move, byTar) : byTar()),
    hasDiverged: async name => hasStatuses() && (await replication()).hasDiverged(name),
  })
  const checkFiles = async (name: string): Promise<void> => (await replication()).checkFiles(name)

  return {
    answer: createVolumeHandler({
      ...deps,
      state: () => consensus.state(),
      refresh: timeoutMs => consensus.barrier({ timeoutMs }),
      checkFiles,
      answerOther: async call => (await replication()).answer(call),
    }),
    authorize: async request => (await replication()).authorize(request),
    checkSource: async names => (await replication()).checkSource(names),
    checkFiles,
    stop() {
      isStopped = true
      unsubscribe()
      stopMover()
      loading?.then(
        started => started.stop(),
        () => undefined,
      )
    },
  }
}
