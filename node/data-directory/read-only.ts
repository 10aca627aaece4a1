/**
 * Waits at startup while the data directory is read-only, as the node does when the disk is full. The kernel remounts a
 * file system read-only after I/O errors. Meanwhile the node's pods keep running, and it asks the cluster not to
 * reschedule them.
 */
import { accessSync, constants } from 'node:fs'
import { KEEP_PODS_MS, type NodeId } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { createAnnouncements } from '../consensus/announcement.ts'
import { parseReport } from '../consensus/propose.ts'
import { encodeRequest, randomRequestId } from '../consensus/request.ts'
import { Failure, messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { openAddressBook } from '../membership/address-book.ts'
import { loadIdentity } from '../transport/identity.ts'
import { createLibp2pTransport } from '../transport/libp2p.ts'
import { readRecord } from './node-record.ts'

type Parts = { readonly directory: string; readonly clock: Clock; readonly log: Log }

const RETRY_MS = 2_000
/** Renews the shutdown announcement well before its grace period expires and the cluster reschedules the pods. */
const ANNOUNCE_EVERY_MS = KEEP_PODS_MS / 3
const ANNOUNCE_TIMEOUT_MS = 10_000

const isReadOnly = (directory: string): boolean => {
  try {
    accessSync(directory, constants.W_OK)
    return false
  } catch (thrown) {
    return (thrown as NodeJS.ErrnoException).code === 'EROFS'
  }
}

/**
 * Resolves when the directory is writable. Throws E_DISK_FAILED for a new node, which has no state worth waiting for.
 */
export const untilWritable = async (parts: Parts): Promise<void> => {
  const { directory, clock, log } = parts
  if (!isReadOnly(directory)) return
  const text = { message: `the file system of the data directory ${directory} is read-only` }
  const hint = 'check for disk errors (dmesg), then: mount -o remount,rw'
  if (readRecord(directory) === null) throw new Failure('E_DISK_FAILED', { ...text, try: hint })
  log.warn('this node waits for its disk; its pods keep running', { reason: text.message, try: hint })
  const announcer = await startAnnouncing(parts).catch(thrown => {
    log.warn('failed to notify the cluster that this node is waiting', { error: messageOf(thrown) })
    return null
  })
  while (isReadOnly(directory)) await new Promise<void>(resolve => void clock.after(RETRY_MS, resolve))
  await announcer?.stop()
  log.info('the data directory is writable again', {})
}

/**
 * Periodically announces a graceful shutdown (`node/Stop`) through the peers, which keeps the pods assigned to this
 * node, until `stop` is called.
 */
const startAnnouncing = async ({ directory, clock, log }: Parts): Promise<{ stop(): Promise<void> }> => {
  const { peerId, privateKey } = await loadIdentity(directory)
  const peers = (await openAddressBook({ directory, log })).peers()
  const transport = await createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock, log })
  const announcements = createAnnouncements({
    clock,
    random: Math.random,
    peers: () => [...peers.keys()],
    send: (to, request) => transport.send(to, 'propose', request),
  })
  transport.onMessage('propose', (_from, message) => {
    const report = parseReport(message)
    if (report !== null) announcements.reported(report)
  })
  transport.admit(new Set(peers.keys()))
  for (const [peer, addresses] of peers) transport.setAddresses(peer, addresses)
  await transport.start()
  let cancel = (): void => undefined
  const announce = (): void => {
    cancel = clock.after(ANNOUNCE_EVERY_MS, announce)
    const requestId = randomRequestId(Math.random)
    const stop = { type: 'node/Stop', atMs: clock.wallMs(), id: peerId as NodeId } as const
    const data = encodeRequest({ requestId, command: { ...stop, keepPodsMs: KEEP_PODS_MS } })
    announcements
      .write({ requestId, data, timeoutMs: ANNOUNCE_TIMEOUT_MS, own: null })
      .catch(thrown =>
        log.warn('the cluster may reschedule the pods of this node', { error: messageOf(thrown) }),
      )
  }
  announce()
  return {
    async stop() {
      cancel()
      await transport.stop()
    },
  }
}
