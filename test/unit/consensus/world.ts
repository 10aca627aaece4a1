/**
 * A test cluster of a few consensus nodes, with virtual time, simulated disks, and a network that tests can partition.
 */
import { type ActorSystem, createActorSystem } from '../../../node/actor/system.ts'
import {
  type ConsensusOptions,
  createConsensus,
  type RunningConsensus,
} from '../../../node/consensus/create.ts'
import { classifyError, failureOfDiskError } from '../../../node/consensus/disk-failure.ts'
import type { LogStore, SnapshotStore } from '../../../node/consensus/storage.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import { memoryNetwork } from '../../../node/transport/memory/memory.ts'
import type { MemoryTransport } from '../../../node/transport/memory/transport.ts'
import type { Command } from '../../../scheduler/index.ts'
import { prng } from '../../harness/prng.ts'
import {
  createMachineClock,
  createProgramClock,
  createTimeline,
  type ProgramClock,
} from '../../simulation/timeline.ts'
import { SimulatedDisk } from '../../simulation/world/disk.ts'

export type TestNode = {
  readonly id: string
  readonly disk: SimulatedDisk
  readonly clock: ProgramClock
  readonly system: ActorSystem
  readonly random: () => number
  readonly consensus: RunningConsensus
  readonly transport: MemoryTransport
  /** Each change of this node's leadership, in order. */
  readonly leadership: boolean[]
}

export type World = {
  readonly nodes: Map<string, TestNode>
  start(id: string, options?: { readonly bootstrap?: boolean }): Promise<TestNode>
  /** Kills the process. Connections to it are reset, unless `silently` is set. */
  kill(id: string, options?: { readonly silently: boolean }): void
  /** Cuts these links in both directions, without a reset. All other links work again. */
  cut(...pairs: readonly (readonly [string, string])[]): void
  /** How many writes shared each fsync of this node so far. */
  syncs(id: string): readonly number[]
  /** From now on, each fsync of this node fails. */
  breakDisk(id: string): void
  /** The fsync of this node's next snapshot fails. */
  breakSnapshots(id: string): void
  /** Drops one in `every` messages of the `propose` channel. 0 drops none. */
  dropProposals(every: number): void
  /** Sends a message on the `propose` channel as `from`, and resolves with the response. */
  propose(from: string, to: string, message: unknown): Promise<unknown>
  until(what: string, condition: () => boolean, withinMs?: number): Promise<void>
  pass(ms: number): Promise<void>
  leader(): TestNode
  /** Advances the virtual time until the promise settles. */
  settle<T>(promise: Promise<T>, withinMs?: number): Promise<T>
}

const LATENCY_MS = 1
const PORT = 7701

export const createWorld = (options: ConsensusOptions = {}, seed = 1): World => {
  const timeline = createTimeline()
  const rng = prng(seed, 'consensus world')
  const nodes = new Map<string, TestNode>()
  const disks = new Map<string, SimulatedDisk>()
  let cuts: ReadonlySet<string> = new Set()
  const broken = new Set<string>()
  const unsynced = new Set<string>()
  const syncs = new Map<string, readonly number[]>()
  const replies = new Map<string, (message: unknown) => void>()
  let loseEvery = 0
  let proposeCount = 0
  const shouldDrop = (): boolean => loseEvery > 0 && ++proposeCount % loseEvery === 0
  const isCut = (from: string, to: string): boolean => cuts.has(`${from} ${to}`) || cuts.has(`${to} ${from}`)
  const network = memoryNetwork({
    clock: createMachineClock(timeline, createProgramClock(timeline)),
    faults: {
      deliver: (from, to, kind) =>
        isCut(from, to) || (kind === 'propose' && shouldDrop()) ? [] : [LATENCY_MS + rng.random()],
    },
    random: rng.fork('network').random,
  })

  const transportOf = (id: string): MemoryTransport => {
    const transport = network.transport({ self: id, listen: `${hostOf(id)}:${PORT}`, log: silentLog })
    const onMessage = transport.onMessage.bind(transport)
    transport.onMessage = (channel, handler) =>
      onMessage(channel, (from, message) => {
        if (channel === 'propose') replies.get(id)?.(message)
        handler(from, message)
      })
    transport.admit(new Set(PEERS))
    for (const peer of PEERS) transport.setAddresses(peer, [`${hostOf(peer)}:${PORT}`])
    return transport
  }

  const world: World = {
    nodes,
    async start(id, { bootstrap = false } = {}) {
      const clock = createProgramClock(timeline)
      const disk =
        disks.get(id) ??
        new SimulatedDisk(createMachineClock(timeline, clock), rng.fork(`disk of ${id}`), writes =>
          syncs.set(id, [...(syncs.get(id) ?? []), writes.length]),
        )
      disks.set(id, disk)
      const transport = transportOf(id)
      const random = rng.fork(`${id} ${timeline.nowMs()}`).random
      const system = createActorSystem({ clock, random, log: silentLog, yieldTo: clock.turns() })
      const creating = createConsensus({
        system,
        transport,
        clock,
        random,
        log: silentLog,
        logStore: breakable(disk.logStore(), () => broken.has(id)),
        snapshotStore: unsyncable(disk.snapshotStore(), () => unsynced.has(id)),
        id,
        bootstrap,
        options: { startingMs: 0, ...options },
      })
      const consensus = await world.settle(creating)
      const node: TestNode = { id, disk, clock, system, random, consensus, transport, leadership: [] }
      consensus.onLeadership(isLeading => node.leadership.push(isLeading))
      await world.settle(transport.start())
      nodes.set(id, node)
      return node
    },
    kill(id, { silently } = { silently: false }) {
      const node = nodes.get(id)
      nodes.delete(id)
      node?.clock.end()
      node?.disk.crash()
      if (silently) cuts = new Set(PEERS.map(other => `${id} ${other}`))
      node?.transport.kill()
    },
    cut(...pairs) {
      cuts = new Set(pairs.map(([from, to]) => `${from} ${to}`))
    },
    syncs: id => syncs.get(id) ?? [],
    breakDisk: id => void broken.add(id),
    breakSnapshots: id => void unsynced.add(id),
    dropProposals(every) {
      loseEvery = every
    },
    propose(from, to, message) {
      nodes.get(from)!.transport.send(to, 'propose', message)
      return new Promise(resolve => replies.set(from, resolve))
    },
    async until(what, condition, withinMs = 10_000) {
      if (!(await timeline.run(timeline.nowMs() + withinMs, condition)))
        throw new Error(`timed out waiting until ${what}`)
    },
    async pass(ms) {
      await timeline.run(timeline.nowMs() + ms)
    },
    leader() {
      const leading = [...nodes.values()].filter(node => node.consensus.status().role === 'leader')
      const newest = leading.sort((a, b) => b.consensus.status().term - a.consensus.status().term)[0]
      if (newest === undefined) throw new Error('no node is leader')
      return newest
    },
    async settle(promise, withinMs = 30_000) {
      let isDone = false
      const done = promise.finally(() => {
        isDone = true
      })
      done.catch(() => undefined)
      if (!(await timeline.run(timeline.nowMs() + withinMs, () => isDone)))
        throw new Error('the promise did not settle in time')
      return done
    },
  }
  return world
}

const breakable = (logStore: LogStore, isBroken: () => boolean): LogStore => ({
  ...logStore,
  write: one =>
    isBroken() ? Promise.reject(new Failure('E_DISK_FAILED', 'the disk failed')) : logStore.write(one),
})

const unsyncable = (snapshots: SnapshotStore, isBroken: () => boolean): SnapshotStore => ({
  ...snapshots,
  save: one => {
    const eio = Object.assign(new Error('EIO: i/o error, fsync'), { code: 'EIO', syscall: 'fsync' })
    return isBroken()
      ? Promise.reject(failureOfDiskError(classifyError('snapshots', eio)))
      : snapshots.save(one)
  },
})

const PEERS = ['a', 'b', 'c', 'd', 'e']

const hostOf = (id: string): string => `10.0.0.${1 + PEERS.indexOf(id)}`

/** Node `a` creates the cluster. The others join as learners and become voters. */
export const createCluster = async (
  ids: readonly string[],
  options: ConsensusOptions = {},
  seed = 1,
): Promise<World> => {
  const world = createWorld(options, seed)
  const first = await world.start(ids[0]!, { bootstrap: true })
  for (const id of ids.slice(1)) await world.start(id)
  await world.until('the first node is leader', () => first.leadership.at(-1) === true)
  if (ids.length > 1) {
    await world.settle(first.consensus.changeConfiguration({ voters: [first.id], learners: ids.slice(1) }))
    await world.until('all nodes have caught up', () => hasCaughtUp(world))
    await world.settle(first.consensus.changeConfiguration({ voters: ids, learners: [] }))
  }
  return world
}

export const hasCaughtUp = (world: World): boolean => {
  const indexes = [...world.nodes.values()].map(node => node.consensus.state().index)
  return Math.min(...indexes) === Math.max(...indexes) && Math.min(...indexes) > 0
}

let tokenCount = 0

/** A small command that is always accepted. */
export const tokenCommand = (id = `t${++tokenCount}`): Command => ({
  type: 'token/Create',
  atMs: 1_000,
  token: {
    id,
    kind: 'join',
    secretHash: 'x'.repeat(64),
    role: 'viewer',
    labels: {},
    uses: 1,
    expiresAtMs: 9_000_000,
  },
})
