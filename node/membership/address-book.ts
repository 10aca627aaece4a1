/**
 * Persists the peers' addresses, so that a restarted node needs no seed. Addresses are only hints: the connection's
 * handshake authenticates the peer.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { messageOf } from '../diagnostics/errors.ts'
import type { Log } from '../diagnostics/log.ts'
import { checksummedJson, parseChecksummedJson, writeDurably } from '../files/atomic-write.ts'
import type { PeerAddresses } from './roster.ts'

export type AddressBook = {
  peers(): PeerAddresses
  /** Takes effect at once, and is written to disk soon after. */
  replace(peers: PeerAddresses): void
  /** Resolves when all changes so far are on disk. */
  flushed(): Promise<void>
}

const FILE = 'addresses.json'
/** Format 1 was a bare map of peers, and is still read. */
const FORMAT = 2
const PEERS_MAX = 10_000

/**
 * A corrupt file is treated as empty, because the seeds, the replicated state and multicast discovery also provide
 * addresses.
 */
export const openAddressBook = async (options: {
  readonly directory: string
  readonly log: Log
}): Promise<AddressBook> => {
  const path = join(options.directory, FILE)
  let peers = await load(path, options.log)
  let written = serialize(peers)
  let writing: Promise<void> = Promise.resolve()

  const save = async (): Promise<void> => {
    const text = serialize(peers)
    if (text === written) return
    try {
      await writeDurably(options.directory, FILE, text)
      written = text
    } catch (thrown) {
      options.log.warn('failed to save peer addresses', { path, error: messageOf(thrown) })
    }
  }

  return {
    peers: () => peers,
    replace(next) {
      peers = next
      writing = writing.then(save)
    },
    flushed: () => writing,
  }
}

const serialize = (peers: PeerAddresses): string =>
  checksummedJson({ format: FORMAT, peers: Object.fromEntries(peers) })

const load = async (path: string, log: Log): Promise<PeerAddresses> => {
  try {
    const peers = parsePeers(await readFile(path, 'utf8'))
    if (peers !== null) return peers
    log.warn('ignoring corrupt address file', { path })
  } catch (thrown) {
    const isMissing = (thrown as NodeJS.ErrnoException).code === 'ENOENT'
    if (!isMissing) log.warn('failed to read address file', { path, error: messageOf(thrown) })
  }
  return new Map()
}

const parsePeers = (text: string): PeerAddresses | null => {
  const read = parseChecksummedJson(text)
  if (read === null || (read.format !== undefined && read.format !== FORMAT)) return null
  const peers = read.format === undefined ? read : read.peers
  if (typeof peers !== 'object' || peers === null) return null
  const entries = Object.entries(peers).slice(0, PEERS_MAX)
  const isValid = entries.every(
    ([, addresses]) => Array.isArray(addresses) && addresses.every(address => typeof address === 'string'),
  )
  return isValid ? new Map(entries as [string, string[]][]) : null
}
