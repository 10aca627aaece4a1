/**
 * Implements `VolumeFiles` on a Linux host. `capture/` keeps a consistent image beside each volume, and `transfer/`
 * runs rsync over the cluster's transport. Both rely on `changes.ts` to find changed files. This module is loaded only
 * when a node first copies a volume.
 */
import { setMaxListeners } from 'node:events'
import type { Clock } from '../../async/clock.ts'
import { Failure, invalid } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { VolumeDirectories } from '../../runtime/pod-sandbox.ts'
import type { Acceptor, Transport } from '../../transport/transport.ts'
import { createCaptures } from './capture/captures.ts'
import { createImager } from './capture/imager.ts'
import { createPatcher } from './capture/patcher.ts'
import { checkRsync } from './rsync.ts'
import { createClient } from './transfer/client.ts'
import { createServer } from './transfer/server.ts'
import type { AuthorizeRead, VolumeFiles } from './volume-files.ts'

const LIMITS = {
  /** The longest pause of a pod. A capture that needs more fails. */
  pauseMsMax: 10_000,
  /** How long one reader of a capture may delay the next capture. */
  holdMsMax: 15_000,
}

export type HostFilesDeps = {
  readonly directories: VolumeDirectories
  readonly transport: Pick<Transport, 'open'>
  readonly authorize: AuthorizeRead
  readonly clock: Clock
  readonly log: Log
  readonly limits?: Partial<typeof LIMITS>
}

export type HostFiles = VolumeFiles & {
  /** The acceptor for the transport's FILES_SERVICE. */
  readonly accept: Acceptor
  /** Aborts all captures and transfers, and resumes paused pods. */
  stop(): void
}

export const createHostFiles = ({
  directories,
  transport,
  authorize,
  clock,
  log,
  limits,
}: HostFilesDeps): HostFiles => {
  const { pauseMsMax, holdMsMax } = { ...LIMITS, ...limits }
  const { users } = directories
  if (users === undefined) throw invalid('the runtime of this node has no volumes with real files')
  const stopping = new AbortController()
  const stopped = stopping.signal
  setMaxListeners(0, stopped)
  const patcher = createPatcher(clock)
  const imager = createImager({ users, patcher, clock, pauseMsMax })
  const captures = createCaptures({ directories, imager, clock, holdMsMax })
  let checked: Promise<void> | null = null

  /** Only success is cached, so installing rsync needs no restart. */
  const check = async (): Promise<void> => {
    await directories.check?.()
    checked ??= checkRsync().catch(thrown => {
      checked = null
      throw thrown
    })
    await checked
  }

  const capture: VolumeFiles['capture'] = async (names, { pause, signal }) => {
    await check()
    const captured = await captures.capture(names, { pause, signal: AbortSignal.any([signal, stopped]) })
    log.debug('captured volumes', { volumes: names.join(', '), pausedMs: captured.pausedMs })
    return captured
  }

  const files = { ...directories, ...captures, check, capture }
  return {
    ...files,
    ...createClient({ files, patcher, transport, clock, stopped }),
    accept: createServer({ files, authorize, clock, stopped }),
    stop() {
      stopping.abort(new Failure('E_UNREACHABLE', 'the daemon is stopping'))
      patcher.stop()
    },
  }
}
