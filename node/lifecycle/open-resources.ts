/** The first phase of a start: opens the Raft log, the transport, the network and the runtime, and creates, joins or resumes a cluster. */
import type { NodeId, NodeRegistration } from '../../scheduler/index.ts'
import type { Clock } from '../async/clock.ts'
import { type OpenedTransport, openTransport } from '../chaos/chaos.ts'
import type { NodeConfig } from '../config.ts'
import { openSqliteLog } from '../consensus/disk/sqlite-log.ts'
import type { LogStore } from '../consensus/storage.ts'
import {
  checkRecord,
  keepRecord,
  readRecord,
  selectRuntime,
  writeRecord,
} from '../data-directory/node-record.ts'
import { startingWith } from '../data-directory/recorded-log.ts'
import { rejectDuplicate } from '../data-directory/reject-duplicate.ts'
import type { Log } from '../diagnostics/log.ts'
import { dropStartGarbage } from '../measures/memory-use.ts'
import { type AddressBook, openAddressBook } from '../membership/address-book.ts'
import { type Network, openNetwork } from '../network/network.ts'
import { measureDisk } from '../presence/disk-watch.ts'
import { factsOf, peerAddressesOf } from '../presence/facts.ts'
import { backUpLogIn } from '../recovery/log-backup.ts'
import { publishingOn } from '../runtime/advertised-address.ts'
import type { DetectedRuntime, detectRuntime } from '../runtime/detect.ts'
import type { Runtime } from '../runtime/runtime.ts'
import { type Identity, loadIdentity } from '../transport/identity.ts'
import { bindAddressFor } from '../transport/own-address.ts'
import { enterCluster, type InitialMembership } from './enter-cluster.ts'

export type StartContext = {
  readonly config: NodeConfig
  readonly version: string
  readonly clock: Clock
  readonly log: Log
  /** A close function for each open resource. `closeAll` calls them in reverse order. */
  readonly opened: (() => unknown)[]
  /**
   * Requests that the daemon exit: with null after it has left the cluster, or else with the reason for the failure.
   */
  readonly end: (reason: string | null) => void
}

export type NodeResources = StartContext &
  OpenedTransport & {
    readonly identity: Identity
    readonly logStore: LogStore
    readonly keepCopy: (name: string) => Promise<string>
    readonly book: AddressBook
    readonly entry: InitialMembership
    readonly keepRecord: ReturnType<typeof keepRecord>
    readonly runtime: Runtime
    readonly network: Network
    readonly detected: DetectedRuntime
    readonly facts: NodeRegistration
  }

export const openResources = async (
  context: StartContext,
  detect: typeof detectRuntime,
): Promise<NodeResources> => {
  const { config, clock, log, opened } = context
  const { dataDirectory } = config
  const owned = openSqliteLog({ directory: dataDirectory, log })
  opened.push(() => owned.close())
  const saved = await owned.load()
  const logStore = startingWith(saved, owned)
  const record = readRecord(dataDirectory)
  checkRecord(dataDirectory, record, { hasLog: saved !== null })
  const identity = await loadIdentity(dataDirectory)
  const detected = await detect({
    wanted: selectRuntime(config, record),
    wantsCommands: config.runtime !== 'docker',
    dockerSocket: config.dockerSocket,
    environment: process.env,
    directory: dataDirectory,
    clock,
    log,
  })
  const { transport, chaos } = await openTransport(config, identity, { clock, log })
  opened.push(() => transport.stop())
  dropStartGarbage()
  await transport.start()
  const network = await openNetwork({ config, detected, clock, log })
  opened.push(() => network.stop())
  const facts = factsOf({
    config,
    detected,
    network: network.abilities,
    id: identity.peerId as NodeId,
    listening: transport.addresses(),
    version: context.version,
    diskBytes: (await measureDisk(config.dataDirectory))?.totalBytes ?? null,
  })
  const book = await openAddressBook({ directory: dataDirectory, log })
  opened.push(() => book.flushed())
  const entry = await enterCluster({
    config,
    record,
    facts,
    transport,
    book,
    clock,
    checkRanges: network.check,
  })
  if (entry.how !== 'resumed') {
    // The addresses are saved before the record, because a member without them could not reach any peer.
    book.replace(entry.peers)
    await book.flushed()
    await writeRecord(dataDirectory, entry.record)
  }
  if (entry.how === 'resumed')
    await rejectDuplicate({
      identity,
      peers: book.peers(),
      addresses: peerAddressesOf(config, facts),
      formerAddress: record?.peerAddress ?? null,
      name: entry.record.name,
      directory: dataDirectory,
      clock,
      log,
    })
  const runtime = publishingOn(
    await detected.open({ cluster: entry.record.clusterId, node: identity.peerId }, network.pods),
    address => (detected.isLocal ? bindAddressFor(address, config.listen) : address),
  )
  return {
    ...context,
    identity,
    transport,
    chaos,
    logStore,
    keepCopy: backUpLogIn(dataDirectory, owned),
    book,
    entry,
    keepRecord: keepRecord(dataDirectory, entry.how === 'resumed' && record !== null ? record : entry.record),
    runtime,
    network,
    detected,
    facts: { ...facts, name: entry.record.name },
  }
}
