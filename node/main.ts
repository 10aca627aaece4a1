/** Starts a node: opens the disk, the network and the runtime, then the actors and the API. Stops them in reverse order. */
import { randomInt, randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { lan, local } from '../gossip/index.ts'
import type { Author, NodeId, NodeRegistration, RuntimeKind, State } from '../scheduler/index.ts'
import { startCertificates } from './acme/start.ts'
import { podKeyOf } from './agent/assignments/assignments.ts'
import { followPodLimits, followPodNetworks } from './agent/assignments/running-pods.ts'
import { createProber } from './agent/prober.ts'
import { createAuditWriter, noteRefusal } from './api/audit-notes.ts'
import { countAllowed } from './api/operations/limits/limits.ts'
import { type AssembledNode, assembleNode, type NodeParts } from './assemble.ts'
import { coalescingClock, systemClock } from './async/clock.ts'
import { callHook } from './autoscale/machine-hook.ts'
import { type OpenedTransport, openTransport } from './chaos/chaos.ts'
import { type NodeConfig, resolveConfig, type StartOptions } from './config.ts'
import { openSqliteLog } from './consensus/disk/sqlite-log.ts'
import { openSnapshots } from './consensus/snapshots.ts'
import type { LogStore } from './consensus/storage.ts'
import { archivingLogs } from './data-directory/archived-logs.ts'
import { checkAlone } from './data-directory/check-alone.ts'
import { lockDirectory } from './data-directory/lock.ts'
import {
  checkRecord,
  forgetMembership,
  keepRecord,
  makeDataDirectory,
  readRecord,
  wantedRuntime,
  writeRecord,
} from './data-directory/node-record.ts'
import { untilWritable } from './data-directory/read-only.ts'
import { recordedLog, startingWith } from './data-directory/recorded-log.ts'
import { messageOf } from './diagnostics/errors.ts'
import { createLog, type Log } from './diagnostics/log.ts'
import { socketPath } from './files/paths.ts'
import { connectImages } from './images/connect.ts'
import { createNodeApi } from './lifecycle/api-deps.ts'
import { closeAll } from './lifecycle/close-in-order.ts'
import { enterCluster, type InitialMembership } from './lifecycle/enter-cluster.ts'
import { guardProcess } from './lifecycle/uncaught-exceptions.ts'
import { LoopLag } from './measures/loop-lag.ts'
import { dropStartGarbage } from './measures/memory-use.ts'
import { type AddressBook, openAddressBook } from './membership/address-book.ts'
import { startDiscovery } from './membership/discovery.ts'
import { serveJoins } from './membership/join-service.ts'
import { multicast } from './membership/multicast.ts'
import { watchForRemoval } from './membership/removal-check.ts'
import { type Network, openNetwork } from './network/network.ts'
import { watchClocks } from './peers/clock-watch.ts'
import { createPeerApi } from './peers/peer-api.ts'
import { roomAt, watchDisks } from './presence/disk-watch.ts'
import { factsOf, hostOf, peerAddressesOf } from './presence/facts.ts'
import { createPressureCheck } from './presence/machine-pressure.ts'
import { reportFailures } from './presence/report-failures.ts'
import { podsEndWithNode } from './presence/service-unit.ts'
import { backUpLogIn } from './recovery/keep-copy.ts'
import { publishingOn } from './runtime/advertised-address.ts'
import { type DetectedRuntime, detectRuntime } from './runtime/detect.ts'
import { createProcessGuard } from './runtime/guard/process-guard.ts'
import { readListening } from './runtime/ports-in-use.ts'
import type { Runtime } from './runtime/runtime.ts'
import { connectStats } from './stats/connect.ts'
import { reachableUrl } from './transport/host-port.ts'
import { type Identity, loadIdentity } from './transport/identity.ts'
import { createNodeKeys } from './transport/node-keys.ts'
import { bindAddressFor } from './transport/own-address.ts'
import { connectVolumes } from './volumes/connect.ts'

export { keepCompiled } from './measures/memory-use.ts'
export { unitThatEndsPods } from './presence/service-unit.ts'

export type RunningNode = {
  readonly id: string
  readonly name: string
  readonly clusterName: string
  /** What the node did at its start. */
  readonly origin: 'created' | 'joined' | 'resumed'
  readonly runtime: RuntimeKind
  /** The `host:port` for other nodes to join. */
  readonly peerAddress: string
  readonly apiUrl: string | null
  readonly socketPath: string
  readonly dataDirectory: string
  /** Resolves when the node ends by itself: null after a leave, else the reason. */
  readonly ended: Promise<string | null>
  /** Hands leadership over and stops; containers run on. Idempotent. */
  stop(): Promise<void>
}

const VERSION = (
  JSON.parse(readFileSync(new URL('../package.json', import.meta.url), 'utf8')) as { version: string }
).version
/** After a leave, the reply to `tutti leave` must still reach its caller. */
const LEAVE_REPLY_MS = 500

/** The start of a new member waits this long for its replica. After that, `tutti status` shows the reason. */
const READY_WITHIN_MS = 10_000

type Opened = (() => unknown)[]

const lag = new LoopLag(systemClock())
const clock = coalescingClock(lag.clock)

/** Throws Failure. Then nothing runs, and at most an unused data directory is left. `detect`: finds what runs the node's pods. */
export const startNode = async (options: StartOptions, detect = detectRuntime): Promise<RunningNode> => {
  const config = await resolveConfig(options)
  makeDataDirectory(config.dataDirectory)
  const file = config.logFile === null ? {} : { file: config.logFile }
  const log = createLog({ level: config.logLevel, ...file })
  await untilWritable({ directory: config.dataDirectory, clock, log })
  // Taken before any other file is opened, and released last.
  const lock = await lockDirectory(config.dataDirectory)
  const opened: Opened = [() => lock.release()]
  try {
    return await open(config, log, opened, detect)
  } catch (thrown) {
    await closeAll(opened, { clock, log })
    throw thrown
  }
}

const open = async (
  config: NodeConfig,
  log: Log,
  opened: Opened,
  detect: typeof detectRuntime,
): Promise<RunningNode> => {
  const { dataDirectory } = config
  const { promise: ended, resolve: end } = Promise.withResolvers<string | null>()
  opened.push(guardProcess(process, { log, onFatal: end }))
  const owned = openSqliteLog({ directory: dataDirectory, log })
  opened.push(() => owned.close())
  const saved = await owned.load()
  const logStore = startingWith(saved, owned)
  const record = readRecord(dataDirectory)
  checkRecord(dataDirectory, record, { hasLog: saved !== null })
  const identity = await loadIdentity(dataDirectory)
  const detected = await detect({
    wanted: wantedRuntime(config, record),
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
    version: VERSION,
    diskBytes: (await roomAt(config.dataDirectory))?.totalBytes ?? null,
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
    // The addresses come before the record, because a member without them could not reach any peer.
    book.replace(entry.peers)
    await book.flushed()
    await writeRecord(dataDirectory, entry.record)
  }
  if (entry.how === 'resumed')
    await checkAlone({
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
  return run({
    config,
    log,
    opened,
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
    ended,
    end,
  })
}

type Wiring = OpenedTransport & {
  readonly config: NodeConfig
  readonly log: Log
  readonly opened: Opened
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
  readonly ended: Promise<string | null>
  readonly end: (reason: string | null) => void
}

const run = async (wiring: Wiring): Promise<RunningNode> => {
  const { config, log, opened, transport, entry, facts, book, ended, end, chaos } = wiring
  const runtime = archivingLogs(wiring.runtime, config.dataDirectory, log, () => node)
  const clocks = watchClocks({
    peers: createPeerApi(transport, clock),
    connected: () => transport.near(),
    clock,
    random: Math.random,
  })
  opened.push(() => clocks.stop())
  const state = (): State => node.consensus.state()
  const { dataDirectory } = config
  const { stats, measure } = connectStats({
    self: facts.id,
    state,
    transport,
    runtime,
    dataDirectory,
    clock,
    log,
  })
  const watch: NonNullable<NodeParts['watchDisks']> = onChange =>
    watchDisks({ data: dataDirectory, images: wiring.detected.imageDirectory, clock }, onChange)
  const node: AssembledNode = await assembleNode({
    id: facts.id,
    origin:
      entry.record.founded === null
        ? { type: 'member', admission: entry.record.admission ?? null }
        : { type: 'create', cluster: entry.record.founded },
    registration: facts,
    addresses: peerAddressesOf(config, facts),
    clock: chaos?.breakClock(clock) ?? clock,
    random: () => randomInt(2 ** 32) / 2 ** 32,
    log,
    transport,
    keepCopy: wiring.keepCopy,
    logStore: recordedLog(wiring.logStore, () => wiring.keepRecord({ hasLog: true })),
    snapshotStore: openSnapshots({ directory: join(config.dataDirectory, 'snapshots'), log }),
    runtime,
    ...(wiring.detected.isLocal ? { readListening } : {}),
    prober: createProber(runtime),
    guard: createProcessGuard({ directory: config.dataDirectory, runtime: wiring.detected.guard, log }),
    endTraffic: pod =>
      wiring.network.endTraffic(
        pod,
        async () => (await runtime.connections?.(podKeyOf(entry.record.clusterId, pod), pod.ports)) ?? null,
      ),
    keys: createNodeKeys(wiring.identity),
    knownPeers: entry.peers,
    rememberPeers: peers => book.replace(peers),
    onFatal: end,
    onRemoved: () => wiring.network.leave(),
    doPodsEnd: podsEndWithNode(facts.runtime),
    pressures: createPressureCheck(),
    autoscaling: { measure, countAllowed },
    callHook,
    watchDisks: chaos?.breakDisks(watch) ?? watch,
    clockSkewMs: () => clocks.skewMs(),
    swimOptions: config.isOneMachine ? local : lan,
  })
  let hasFailed = false
  void ended.then(reason => {
    hasFailed = reason !== null
  })
  opened.push(() => node.stop({ hasFailed }))
  wiring.network.useVault(node.vault)
  wiring.network.follow(facts.id, node.consensus)
  opened.push(startCertificates({ node, network: wiring.network, clock, log }))
  // From now on the log has the node, and this disk has the log.
  void node.ready
    .then(() => wiring.keepRecord({ ...entry.record, founded: null, admission: null, hasLog: true }))
    .catch(thrown => log.warn('record of this node not saved', { error: messageOf(thrown) }))
  const discovery = startDiscovery({
    clusterId: entry.record.clusterId,
    self: facts.id,
    multicast: multicast(config.listen.host),
    addresses: () => peerAddressesOf(config, facts),
    isMember: id => node.consensus.state().nodes.has(id as NodeId) || entry.peers.has(id),
    known: id => book.peers().get(id) ?? [],
    transport,
    clock,
    log,
  })
  opened.push(() => discovery.stop())
  const notes = createAuditWriter({
    node: facts,
    consensus: node.consensus,
    clock,
    randomId: randomUUID,
    log,
  })
  opened.push(() => notes.stop())
  serveJoins({ transport, consensus: node.consensus, clock, log, onRefused: noteRefusal(notes) })
  const removalWatch = watchForRemoval({
    transport,
    consensus: node.consensus,
    peers: () => book.peers(),
    clock,
    log,
    onLeft: node.removed,
  })
  opened.push(() => removalWatch.stop())
  const leave = async (by: Author) => {
    await node.leave(by)
    wiring.network.leave()
    // After all other writes to the directory, and before the lock is released.
    opened.splice(1, 0, () => forgetMembership(config.dataDirectory))
    clock.after(LEAVE_REPLY_MS, () => end(null))
  }
  const place = { self: facts.id, dataDirectory, consensus: node.consensus }
  const volumes = await connectVolumes({ ...place, runtime, transport, clock, log })
  opened.push(() => volumes.stop())
  const podNetworks = followPodNetworks({ self: facts.id, runtime, consensus: node.consensus, clock, log })
  opened.push(() => podNetworks.stop())
  const podLimits = followPodLimits({ self: facts.id, runtime, consensus: node.consensus, clock, log })
  opened.push(() => podLimits.stop())
  const api = createNodeApi(config, {
    node,
    registration: facts,
    runtime,
    stats,
    detected: wiring.detected,
    transport,
    leave,
    note: notes.note,
    loopLagMs: () => lag.maxMs(),
    answerVolume: volumes.answer,
    networkProblems: wiring.network.problems,
    chaos,
    clock,
    log,
  })
  opened.push(() => api.stop())
  const endImages = connectImages({
    self: facts.id,
    runtime,
    directory: wiring.detected.imageDirectory,
    state,
    transport,
    clock,
    log,
  })
  opened.push(endImages)
  await api.start()
  wiring.network.serveApi(api.listenForPods)
  // Comes before the API stops, which may take seconds. If all nodes stop, this write still needs a majority.
  opened.push(() => hasFailed || node.announceStop())
  // Stops before that announcement, which a later registration would revoke.
  opened.push(reportFailures({ facts, network: wiring.network, consensus: node.consensus, clock, log }))
  if (entry.how !== 'resumed') await Promise.race([node.ready, pause(READY_WITHIN_MS)])
  return {
    id: facts.id,
    name: facts.name,
    clusterName: entry.record.clusterName,
    origin: entry.how,
    runtime: facts.runtime,
    peerAddress: facts.peerAddress,
    apiUrl: reachableUrl(api.url(), hostOf(config)),
    socketPath: socketPath(config.dataDirectory),
    dataDirectory: config.dataDirectory,
    ended,
    stop: () => closeAll(opened, { clock, log }),
  }
}

const pause = (ms: number): Promise<void> => new Promise(resolve => void clock.after(ms, resolve))
