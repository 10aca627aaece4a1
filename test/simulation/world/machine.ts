/** A virtual machine with its clocks, disk, containers and Tutti daemon. */
import { assembleNode } from '../../../node/assemble.ts'
import type { Clock } from '../../../node/async/clock.ts'
import type { ConsensusOptions } from '../../../node/consensus/create.ts'
import type { LogWrite } from '../../../node/consensus/storage.ts'
import type { Log } from '../../../node/diagnostics/log.ts'
import { createImageGc } from '../../../node/images/garbage-collector.ts'
import type { AssembledNode, Origin } from '../../../node/lifecycle/node-parts.ts'
import { type Discovery, startDiscovery } from '../../../node/membership/discovery.ts'
import { createFakeRuntime } from '../../../node/runtime/fake/fake.ts'
import { type BehaviorOf, FakeHost } from '../../../node/runtime/fake/host.ts'
import type { MemoryNetwork } from '../../../node/transport/memory/memory.ts'
import type { Channel, Transport } from '../../../node/transport/transport.ts'
import type { VolumeService } from '../../../node/volumes/service.ts'
import { type Cluster, type NodeId, type NodeRegistration, PROTOCOL } from '../../../scheduler/index.ts'
import type { Prng } from '../../harness/prng.ts'
import { virtualKeys } from '../../harness/virtual-keys.ts'
import { createMachineClock, createProgramClock, type ProgramClock, type Timeline } from '../timeline.ts'
import { zoneOf } from '../writes.ts'
import { SimulatedDisk } from './disk.ts'
import type { Features } from './features.ts'
import type { SimulatedMulticast } from './multicast.ts'
import { createVirtualGuard, type VirtualGuard } from './pod-guard.ts'
import { virtualProber } from './prober.ts'
import { createVolumeDisk, serveVolumes, type VolumeDisk } from './volumes.ts'

/** One run of the daemon. `life` counts the runs, and `node` is null until the daemon has read its disk. */
export type Program = {
  readonly life: number
  node: AssembledNode | null
  readonly transport: Transport
  readonly kill: () => void
}

export type MachineParts = {
  readonly position: number
  readonly timeline: Timeline
  readonly network: MemoryNetwork
  readonly rng: Prng
  readonly cluster: Cluster
  readonly diskFactor: number
  readonly behaviorOf: BehaviorOf
  readonly consensusOptions: ConsensusOptions
  readonly watcher: MachineWatcher
  /** Null disables multicast discovery. */
  readonly multicast: SimulatedMulticast | null
  readonly features: Features
}

/** Callbacks for events of a machine. */
export type MachineWatcher = {
  logOf(machine: Machine, life: number): Log
  sent(machine: Machine, to: string, channel: Channel, message: unknown): void
  /** Called when the daemon has finished starting. */
  assembled(machine: Machine, program: Program): void
  /** Called when the daemon exits on its own. `reason` is the thrown value or a message. */
  failed(machine: Machine, reason: unknown): void
  /** Called when the disk starts to write. */
  writing(machine: Machine, writes: readonly LogWrite[]): void
}

const addressesOf = (address: string): Pick<NodeRegistration, 'address' | 'peerAddress'> => ({
  address,
  peerAddress: `${address}:7701`,
})

const PORTS = { first: 20_000, count: 200 }

export class Machine {
  readonly position: number
  readonly id: NodeId
  readonly name: string
  facts: NodeRegistration
  readonly clock: ProgramClock
  readonly disk: SimulatedDisk
  /** The disk's latency multiplier when it has no fault. */
  readonly diskFactor: number
  readonly host: FakeHost
  readonly #guard: VirtualGuard
  program: Program | null = null
  hasPower = true
  isPaused = false
  /** Whether the machine has joined the cluster and may be started. */
  isMember = false
  /**
   * Whether the cluster's creation is in the log. Until then, the first machine bootstraps the cluster at each start.
   */
  isClusterInLog = false
  readonly #parts: MachineParts
  readonly #machineClock: Clock
  #knownPeers: ReadonlyMap<string, readonly string[]> = new Map()
  #lifeCount = 0
  #volumeDisk: VolumeDisk | null = null

  constructor(parts: MachineParts) {
    const { position, timeline, rng } = parts
    this.#parts = parts
    this.position = position
    this.name = `n${position + 1}`
    this.id = `node-${position + 1}` as NodeId
    this.clock = createProgramClock(timeline)
    this.#machineClock = createMachineClock(timeline, this.clock)
    this.disk = new SimulatedDisk(this.#machineClock, rng.fork('disk'), writes =>
      parts.watcher.writing(this, writes),
    )
    this.diskFactor = parts.diskFactor
    this.disk.setSlowness(parts.diskFactor)
    const capacity = { cpuMillis: 2_000 + 1_000 * rng.between(0, 2), memoryBytes: 4 * 1024 ** 3 }
    const { behaviorOf, features } = parts
    this.host = new FakeHost({
      clock: this.#machineClock,
      behaviorOf,
      capacity,
      ...(features.imagesMax === null ? {} : { imagesMax: features.imagesMax }),
    })
    this.#guard = createVirtualGuard(timeline, this.host, () => this.clock.monotonicMs())
    this.facts = {
      id: this.id,
      name: this.name,
      ...addressesOf(`10.0.0.${position + 1}`),
      apiAddress: null,
      labels: { zone: zoneOf(position) },
      capacity,
      runtime: 'fake',
      portRange: [PORTS.first, PORTS.first + PORTS.count - 1],
      version: 'simulated',
      protocol: PROTOCOL,
    }
  }

  /** The running node, or null while the daemon is down or starting. */
  get node(): AssembledNode | null {
    return this.program?.node ?? null
  }

  /** Stores the peer addresses that a join response would contain. */
  learnPeers(peers: ReadonlyMap<string, readonly string[]>): void {
    this.#knownPeers = peers
  }

  /** Changes the machine's address, effective from the next start. */
  moveTo(address: string): void {
    this.facts = { ...this.facts, ...addressesOf(address) }
  }

  start(): void {
    if (this.program !== null || !this.hasPower) return
    const { network, rng, cluster, watcher, consensusOptions } = this.#parts
    const life = ++this.#lifeCount
    const log = watcher.logOf(this, life)
    const transport = network.transport({ self: this.id, listen: this.facts.peerAddress, log })
    this.#tap(transport)
    const runtime = createFakeRuntime(this.host, { cluster: cluster.id, node: this.id })
    let discovery: Discovery | null = null
    let volumes: VolumeService | null = null
    let stopImageGc = (): void => undefined
    const kill = () => {
      discovery?.stop()
      volumes?.stop()
      stopImageGc()
      transport.kill()
      void runtime.close()
    }
    const program: Program = { life, transport, node: null, kill }
    this.program = program
    const origin: Origin =
      this.position === 0 && !this.isClusterInLog ? { type: 'create', cluster } : { type: 'member' }
    const ownRng = rng.fork(`life ${life}`)
    // Like the real daemon, bind the port before reading the disk.
    const isBound = transport.start()
    const assembled = assembleNode({
      id: this.id,
      origin,
      registration: this.facts,
      clock: this.clock,
      random: () => ownRng.random(),
      log,
      transport,
      logStore: this.disk.logStore(),
      snapshotStore: this.disk.snapshotStore(),
      runtime,
      prober: virtualProber(this.host, this.#machineClock),
      guard: this.#guard,
      checkVolumeFiles: async name => volumes?.checkFiles(name),
      keys: virtualKeys(this.id, () => ownRng.random()),
      knownPeers: this.#knownPeers,
      rememberPeers: peers => {
        if (this.program === program) this.#knownPeers = peers
      },
      yieldTo: this.clock.turns(),
      onFatal: reason => watcher.failed(this, reason),
      consensusOptions,
    })
    Promise.all([assembled, isBound]).then(
      ([node]) => {
        if (this.program !== program) return
        program.node = node
        discovery = this.#announce(node, transport, log)
        stopImageGc = this.#startImageGc(node, log)
        if (this.#parts.features.hasVolumeMoves) {
          const { clock, id: self } = this
          const { consensus } = node
          volumes = serveVolumes({ self, runtime, consensus, transport, clock, log }, this.volumeDisk)
        }
        watcher.assembled(this, program)
      },
      thrown => {
        if (this.program === program) watcher.failed(this, thrown)
      },
    )
  }

  get volumeDisk(): VolumeDisk {
    this.#volumeDisk ??= createVolumeDisk(this.host.volumes)
    return this.#volumeDisk
  }

  /** Starts multicast discovery, like the real daemon. */
  #announce(node: AssembledNode, transport: Transport, log: Log): Discovery | null {
    const { multicast, cluster } = this.#parts
    if (multicast === null) return null
    return startDiscovery({
      clusterId: cluster.id,
      self: this.id,
      multicast: multicast.of(this.id, () => this.facts.address),
      addresses: () => [this.facts.peerAddress],
      isMember: id => node.consensus.state().nodes.has(id as NodeId) || this.#knownPeers.has(id),
      known: id => this.#knownPeers.get(id) ?? [],
      transport,
      clock: this.clock,
      log,
    })
  }

  #startImageGc({ consensus }: AssembledNode, log: Log): () => void {
    const { images } = this.host
    if (images === null) return () => undefined
    const measure = async () => images.room()
    const state = () => consensus.state()
    const self = this.id as NodeId
    const imageGc = createImageGc({ self, images, directory: '', state, clock: this.clock, log, measure })
    images.freeSpace = imageGc.freeSpace
    return imageGc.stop
  }

  /** Kills the daemon with SIGKILL. Its containers keep running. */
  kill(): void {
    this.#end()
    this.disk.crash()
  }

  /** Kills the daemon and the containers. */
  cutPower(): void {
    this.hasPower = false
    this.#end()
    this.disk.crash()
    this.host.crash()
    this.#guard.crash()
  }

  #end(): void {
    const { program } = this
    this.program = null
    this.isPaused = false
    this.clock.end()
    program?.kill()
  }

  #tap(transport: Transport): void {
    const send = transport.send.bind(transport)
    transport.send = (to, channel, message) => {
      this.#parts.watcher.sent(this, to, channel, message)
      return send(to, channel, message)
    }
  }
}
