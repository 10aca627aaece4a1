/**
 * A node whose data directory is read-only waits for it at its start, as for a full one. A kernel makes a disk read-only after errors. Meanwhile
 * the other nodes keep its pods for it, which run on.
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
/** The cluster must hear of the node again before it gives its pods away. */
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

/** Resolves when the directory may be written. Throws E_DISK_FAILED for a new node, which has nothing to wait for. */
export const untilWritable = async (parts: Parts): Promise<void> => {
  const { directory, clock, log } = parts
  if (!isReadOnly(directory)) return
  const text = { message: `the file system of the data directory ${directory} is read-only` }
  const hint = 'look for errors of the disk (dmesg), then: mount -o remount,rw'
  if (readRecord(directory) === null) throw new Failure('E_DISK_FAILED', { ...text, try: hint })
  log.warn('this node waits for its disk; its pods run on as they are', { reason: text.message, try: hint })
  const keeper = await keepPods(parts).catch(thrown => {
    log.warn('the other nodes are not told that this one waits', { error: messageOf(thrown) })
    return null
  })
  while (isReadOnly(directory)) await new Promise<void>(resolve => void clock.after(RETRY_MS, resolve))
  await keeper?.stop()
  log.info('the data directory can be written again', {})
}

/** Repeats the announcement of the stop until `stop`. */
const keepPods = async ({ directory, clock, log }: Parts): Promise<{ stop(): Promise<void> }> => {
  const { peerId, privateKey } = await loadIdentity(directory)
  const peers = (await openAddressBook({ directory, log })).peers()
  const transport = await createLibp2pTransport({ privateKey, listen: '127.0.0.1:0', clock, log })
  const announcements = createAnnouncements({
    clock,
    random: Math.random,
    peers: () => [...peers.keys()],
    send: (to, ask) => transport.send(to, 'propose', ask),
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
      .catch(thrown => log.warn('the other nodes may not keep the pods', { error: messageOf(thrown) }))
  }
  announce()
  return {
    async stop() {
      cancel()
      await transport.stop()
    },
  }
}
