/** The addresses of the peers on disk, so that a restarted node needs no seed. They are hints: the connection proves the identity. */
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
/** The first format had only the peers, and is still read. */
const FORMAT = 2
const PEERS_MAX = 10_000

/** A damaged file counts as empty: the seeds, the log and discovery have addresses too. */
export const openAddressBook = async (options: {
  readonly directory: string
  readonly log: Log
}): Promise<AddressBook> => {
  const path = join(options.directory, FILE)
  let peers = await load(path, options.log)
  let written = textOf(peers)
  let writing: Promise<void> = Promise.resolve()

  const save = async (): Promise<void> => {
    const text = textOf(peers)
    if (text === written) return
    try {
      await writeDurably(options.directory, FILE, text)
      written = text
    } catch (thrown) {
      options.log.warn('addresses of the other nodes not saved', {
        path,
        error: messageOf(thrown),
      })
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

const textOf = (peers: PeerAddresses): string =>
  checksummedJson({ format: FORMAT, peers: Object.fromEntries(peers) })

const load = async (path: string, log: Log): Promise<PeerAddresses> => {
  try {
    const peers = parsePeers(await readFile(path, 'utf8'))
    if (peers !== null) return peers
    log.warn('damaged file of addresses ignored', { path })
  } catch (thrown) {
    const isMissing = (thrown as NodeJS.ErrnoException).code === 'ENOENT'
    if (!isMissing) log.warn('file of addresses not readable', { path, error: messageOf(thrown) })
  }
  return new Map()
}

const parsePeers = (text: string): PeerAddresses | null => {
  const read = parseChecksummedJson(text)
  if (read === null || (read.format !== undefined && read.format !== FORMAT)) return null
  const peers = read.format === undefined ? read : read.peers
  if (typeof peers !== 'object' || peers === null) return null
  const entries = Object.entries(peers).slice(0, PEERS_MAX)
  const isSound = entries.every(
    ([, addresses]) => Array.isArray(addresses) && addresses.every(address => typeof address === 'string'),
  )
  return isSound ? new Map(entries as [string, string[]][]) : null
}
