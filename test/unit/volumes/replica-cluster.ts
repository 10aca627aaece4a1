/** Three nodes that run the real volume service on virtual disks and one real replicated state. The test plays the leader. */
import { setImmediate as turn } from 'node:timers/promises'
import type { StateUpdate } from '../../../node/consensus/consensus.ts'
import { Failure } from '../../../node/diagnostics/errors.ts'
import { silentLog } from '../../../node/diagnostics/log.ts'
import type { VolumeStore } from '../../../node/runtime/pod-sandbox.ts'
import type { ContainerRun, Runtime } from '../../../node/runtime/runtime.ts'
import { withVolumeGate } from '../../../node/volumes/gate.ts'
import type { VolumeService } from '../../../node/volumes/service.ts'
import {
  apply,
  type Command,
  emptyState,
  type State,
  VOLUME_KIND,
  type VolumeStatus,
  volumeRefOf,
  volumeStatusOf,
} from '../../../scheduler/index.ts'
import { virtualClock } from '../../harness/virtual-clock.ts'
import { createVolumeDisk, serveVolumes, type VolumeParts } from '../../simulation/world/volumes.ts'
import { id, World } from '../scheduler/fixtures.ts'

export type Name = 'ash' | 'birch' | 'cedar'
type Handler = Parameters<VolumeParts['transport']['onCall']>[1]

const NAMES: readonly Name[] = ['ash', 'birch', 'cedar']
const TICK_MS = 20
const WAIT_MS_MAX = 120_000

const storeOn = (live: Map<string, Uint8Array>): VolumeStore => ({
  list: async () => [...live.keys()].map(name => ({ name, bytes: null })),
  create: async name => void live.set(name, live.get(name) ?? new Uint8Array(0)),
  remove: async name => void live.delete(name),
  async *read(name) {
    yield live.get(name) as Uint8Array
  },
  async write(name, tar) {
    live.set(name, Buffer.concat(await Array.fromAsync(tar)))
  },
})

const textOf = (bytes: Uint8Array | undefined): string | null =>
  bytes === undefined ? null : Buffer.from(bytes).toString()

export class ReplicaCluster {
  readonly world = new World()
  readonly clock = virtualClock(this.world.nowMs)
  readonly disks = {
    ash: createVolumeDisk(new Map()),
    birch: createVolumeDisk(new Map()),
    cedar: createVolumeDisk(new Map()),
  }
  readonly services = new Map<Name, VolumeService>()
  readonly volumes: readonly string[]
  /** Returns true to keep a command from the log. Its sender then gets a timeout. */
  intercept: (command: Command) => boolean = () => false
  fetchImages: () => Promise<void> = async () => undefined
  /** Runs after every tick, to check invariants or to act at a certain moment. */
  onTick: () => void = () => undefined
  #logEpoch = 0
  readonly #handlers = new Map<string, Handler>()
  readonly #listeners = new Set<(update: StateUpdate) => void>()

  /** The pod `db.1` runs on ash with these volumes. Each contains `first`. */
  constructor(volumes: readonly string[] = ['data'], { protocol } = { protocol: 5 }) {
    const { world } = this
    this.volumes = volumes
    world.facts = { protocol }
    world.init(...NAMES)
    for (const name of volumes)
      world.ok({ type: 'object/Put', spec: { type: 'volume', name, node: id('ash') }, checkIndex: 0 })
    const mounts = volumes.map(volume => ({ path: `/${volume}`, source: { volume } }))
    world.apply({ name: 'db', count: 1 }, { mounts }).settle()
    this.write('ash', 'first')
    for (const name of NAMES) this.start(name)
  }

  /** With `fromIndex`, the node's replica ends at that index until its first read barrier. `aheadMs` skews its clock. */
  start(name: Name, { fromIndex = Number.POSITIVE_INFINITY, aheadMs = 0 } = {}): void {
    const { world } = this
    const clock = { ...this.clock, wallMs: () => this.clock.wallMs() + aheadMs }
    let stale: State | null = fromIndex < world.state.index ? emptyState() : null
    for (const { request, index } of world.log)
      if (stale !== null && index <= fromIndex) apply(stale, request, { index, term: 1 })
    const delay = async (): Promise<void> => {
      await new Promise<void>(done => void clock.after(TICK_MS, done))
      if (this.services.get(name) !== service) throw new Failure('E_UNREACHABLE', 'the daemon is dead')
      stale = null
    }
    const handlers = this.#handlers
    const consensus = {
      state: () => stale ?? world.state,
      status: () => ({ epoch: { number: this.#logEpoch, mark: '' } }),
      barrier: () => delay().then(() => world.state.index),
      subscribe: (listener: (update: StateUpdate) => void) => {
        const forward = (): void => listener({ state: stale ?? world.state })
        this.#listeners.add(forward)
        return () => this.#listeners.delete(forward)
      },
      submit: async (command: Command) => {
        await delay()
        if (this.intercept(command)) throw new Failure('E_TIMEOUT', 'the outcome is unknown')
        return world.do(command)
      },
    } as unknown as VolumeParts['consensus']
    const transport = {
      onCall: (_: string, handler: Handler) => handlers.set(id(name), handler),
      async *call(to: string, _: string, request: unknown, { signal }: { signal: AbortSignal }) {
        await delay()
        const handler = handlers.get(to)
        if (handler === undefined) throw new Failure('E_UNREACHABLE', 'the peer is dead')
        yield* handler({ from: id(name), request, signal } as unknown as Parameters<Handler>[0])
      },
    } as unknown as VolumeParts['transport']
    const runtime = { volumes: storeOn(this.disks[name].live) }
    const fetchImages = () => this.fetchImages()
    const service = serveVolumes(
      { self: id(name), runtime, consensus, transport, clock, log: silentLog, fetchImages },
      this.disks[name],
    )
    this.services.set(name, service)
  }

  kill(name: Name): void {
    this.services.get(name)?.stop()
    this.services.delete(name)
    this.#handlers.delete(id(name))
  }

  /** Restores the cluster from a backup of its state at this index. The running nodes restart with their disks. */
  restoreState(index: number): void {
    const { world } = this
    const running = [...this.services.keys()]
    for (const name of running) this.kill(name)
    const state = emptyState()
    const kept = world.log.splice(0).filter(entry => entry.index <= index)
    for (const entry of kept) apply(state, entry.request, { index: entry.index, term: 1 })
    world.log.push(...kept)
    Object.assign(world, { state })
    this.#logEpoch++
    for (const name of running) this.start(name)
  }

  /** Returns the reason why the node's agent may not start a container with the volume, or null. */
  tryStart(name: Name): Promise<string | null> {
    const runtime = { start: async () => null } as unknown as Runtime
    const { checkFiles } = this.services.get(name)!
    const gated = withVolumeGate(runtime, { self: id(name), state: () => this.world.state, checkFiles })
    const run = { mounts: [{ source: { type: 'volume', name: 'data' } }] } as unknown as ContainerRun
    return gated.start(run).then(
      () => null,
      (thrown: Error) => thrown.message,
    )
  }

  write(name: Name, text: string): void {
    for (const volume of this.volumes) this.disks[name].live.set(volume, Buffer.from(text))
  }

  live(name: Name, volume = 'data'): string | null {
    return textOf(this.disks[name].live.get(volume))
  }

  /** The contents of the sides whose label has this prefix. */
  sides(name: Name, prefix = ''): readonly (string | null)[] {
    return [...this.disks[name].sides]
      .filter(([key]) => key.startsWith(`data ${prefix}`))
      .map(([, bytes]) => textOf(bytes))
  }

  /** The content of the copy that the log names. Undefined if it names none. */
  copy(name: Name, volume = 'data'): string | null | undefined {
    const copy = this.status(volume).standbys.find(({ node }) => node === id(name))?.copy
    return copy && textOf(this.disks[name].sides.get(`${volume} ${copy.id.split('.')[0]}`))
  }

  row(volume = 'data') {
    return VOLUME_KIND.get(this.world.state, volume)!
  }

  status(volume = 'data'): VolumeStatus {
    return volumeStatusOf(this.row(volume))
  }

  get refs() {
    return this.volumes.map(volume => volumeRefOf(this.row(volume)))
  }

  async addStandby(name: Name): Promise<void> {
    this.world.ok({ type: 'volume/SetStandbys', volumes: this.refs, standbys: [id(name)] })
    await this.until('the first copy', () => this.copy(name) !== undefined)
  }

  promote(name: Name): void {
    const copyId = this.status().standbys.find(({ node }) => node === id(name))?.copy?.id ?? ''
    this.world.ok({ type: 'volume/Promote', volumes: this.refs, to: id(name), copyId, isForced: true })
  }

  /** Runs the scheduler and the agents until the pods are as the state requires. */
  runPods(): void {
    for (let round = 0; round < 5; round++) {
      this.world.step()
      this.world.obey()
    }
  }

  async tick(): Promise<void> {
    for (const listener of [...this.#listeners]) listener({ state: this.world.state })
    await turn()
    this.clock.advance(TICK_MS)
    this.world.nowMs = this.clock.wallMs()
    await turn()
    this.onTick()
  }

  async pass(ms: number): Promise<void> {
    for (let passedMs = 0; passedMs < ms; passedMs += TICK_MS) await this.tick()
  }

  /** Waits in virtual time. */
  async until(what: string, condition: () => boolean): Promise<void> {
    for (let waitedMs = 0; !condition(); waitedMs += TICK_MS) {
      if (waitedMs > WAIT_MS_MAX)
        throw new Error(`timed out waiting for ${what}: ${JSON.stringify(this.row())}`)
      await this.tick()
    }
  }
}
