/** A virtual cluster: machines on one timeline and one network, with checkers for all events. */

import { type ErrorCode, Failure } from '../../../node/diagnostics/errors.ts'
import type { Log } from '../../../node/diagnostics/log.ts'
import { MemoryNetwork } from '../../../node/transport/memory/memory.ts'
import type { Channel } from '../../../node/transport/transport.ts'
import { defaultOptions, type Entry, type Message } from '../../../raft/index.ts'
import type { State } from '../../../scheduler/index.ts'
import type { Prng } from '../../harness/prng.ts'
import { drawBehaviors } from '../behaviors.ts'
import type { Check, Checker } from '../checkers/checker.ts'
import type { Moment } from '../faults/faults.ts'
import { Registers } from '../registers.ts'
import { createTimeline, Livelock, type Timeline } from '../timeline.ts'
import { createTrace, type Trace } from '../trace.ts'
import { WriteClient } from '../write-client.ts'
import type { WriteMix } from '../writes.ts'
import { CLUSTER } from './cluster.ts'
import { type Features, NO_FEATURES } from './features.ts'
import { Machine, type MachineWatcher, type Program } from './machine.ts'
import { SimulatedMulticast } from './multicast.ts'
import { SimulatedNetwork } from './network.ts'

export type WorldOptions = {
  readonly rng: Prng
  readonly machineCount: number
  /** The latency multiplier of disks without a fault. */
  readonly diskFactor: number
  /** Entries between two snapshots. A small number makes nodes compact their logs and send snapshots. */
  readonly snapshotEntries: number
  readonly tickMs: number
  /** The clocks of the machines run at slightly different rates. */
  readonly hasClockDrift?: boolean
  /** The machines find each other by multicast. */
  readonly hasDiscovery?: boolean
  readonly features?: Features
  /** If absent, the seed draws the mix. */
  readonly writeMix?: WriteMix
  /** Bytes of entries in one message. A small number makes followers catch up in many steps. */
  readonly appendBytesMax: number
  /** Learners that get the log from the leader. A small number makes small clusters use relays. */
  readonly directLearnersMax: number
  readonly relayFanOut: number
  /** The maximum number of voters. All other nodes are learners. */
  readonly votersMax: number
  readonly checks: readonly Check[]
  /** If set, only failures of this checker count. */
  readonly only: string | null
  readonly print: ((line: string) => void) | null
  readonly isVerbose: boolean
}

export type Failed = { readonly checker: string; readonly what: string; readonly atMs: number }

const TOKEN = { id: 'token-1', secretHash: 'secret-1' }
/** The only error that a simulated fault causes. Any other logged error is a bug. */
const DISK_IS_FULL: ErrorCode = 'E_DISK_FULL'
const START_RETRY_MS = 500
const DRIFT_MAX = 0.03
const JOIN_RETRY_MS = 200

export class World {
  readonly timeline: Timeline = createTimeline()
  readonly rng: Prng
  readonly trace: Trace
  readonly network: SimulatedNetwork
  readonly machines: readonly Machine[]
  readonly writeClient: WriteClient
  readonly registers: Registers
  readonly features: Features
  failed: Failed | null = null
  /** Whether containers may fail. */
  hasFaults = false
  /** True once all faults are over and the cluster has converged. */
  isCalm = false
  /** Called at the moments that `strike` faults wait for. */
  onMoment: (moment: Moment, machine: Machine) => void = () => undefined
  readonly #checkers: readonly Checker[]
  readonly #only: string | null
  /** Machines whose daemon is shutting down. */
  readonly #stopping = new Map<Machine, { readonly isRestarted: boolean }>()
  /** The last index that each running daemon has applied. */
  readonly #seenIndex = new Map<Machine, number>()
  /** The last term in which each machine has sent entries as the leader. */
  readonly #leaderTerms = new Map<Machine, number>()
  #electedTerm = 0
  #leader: Machine | null = null

  constructor(options: WorldOptions) {
    const { rng, tickMs, snapshotEntries, features = NO_FEATURES } = options
    this.features = features
    this.rng = rng.fork('world')
    this.trace = createTrace({
      nowMs: () => this.timeline.nowMs(),
      print: options.print,
      isVerbose: options.isVerbose,
    })
    this.network = new SimulatedNetwork(rng.fork('weather'), this.trace)
    const networkRng = rng.fork('network')
    const network = new MemoryNetwork({
      clock: {
        wallMs: () => this.timeline.nowMs(),
        monotonicMs: () => this.timeline.nowMs(),
        after: (delayMs, action) => this.timeline.plan(delayMs, action),
      },
      faults: this.network,
      random: () => networkRng.random(),
    })
    const behaviors = rng.fork('behaviors')
    const core = defaultOptions(tickMs)
    const clockRates = rng.fork('clock rates')
    const multicast =
      options.hasDiscovery === true ? new SimulatedMulticast(this.timeline, this.network) : null
    this.machines = Array.from({ length: options.machineCount }, (_, position) => {
      const own = rng.fork(`machine ${position}`)
      const machine = new Machine({
        position,
        timeline: this.timeline,
        network,
        rng: own,
        cluster: { ...CLUSTER, votersMax: options.votersMax },
        diskFactor: options.diskFactor,
        behaviorOf: drawBehaviors(behaviors, () => this.hasFaults, features),
        consensusOptions: {
          tickMs,
          snapshotEntries,
          core: {
            ...core,
            appendBytesMax: options.appendBytesMax,
            directLearnersMax: options.directLearnersMax,
            relayFanOut: options.relayFanOut,
            snapshotChunkBytes: 8 * 1024,
          },
        },
        watcher: this.#watcher(),
        multicast,
        features,
      })
      if (options.hasClockDrift === true) machine.clock.setRate(1 + DRIFT_MAX * (2 * clockRates.random() - 1))
      return machine
    })
    this.writeClient = new WriteClient(this, rng.fork('customer'), options.writeMix)
    this.registers = new Registers(this, rng.fork('registers'))
    this.#only = options.only
    this.#checkers = options.checks.map(check => {
      const checker: Checker = check(what => this.fail(checker.name, what))
      return checker
    })
    this.notify(checker => checker.begin?.(this))
  }

  /** The first failure ends the run. */
  fail(checker: string, what: string): void {
    const isCounted = this.#only === null || checker === this.#only || checker === 'progress'
    if (this.failed !== null || !isCounted) return
    this.failed = { checker, what, atMs: this.timeline.nowMs() }
    this.trace.event('CHECK', `${checker}: ${what}`)
  }

  notify(visit: (checker: Checker) => void): void {
    for (const checker of this.#checkers) visit(checker)
  }

  /** Runs until `isDone`, a failed check or an exception. Returns false on timeout. */
  async run(untilMs: number, isDone: () => boolean = () => false): Promise<boolean> {
    const onRejected = (thrown: unknown) => this.fail('crashes', `uncaught: ${describe(thrown)}`)
    process.on('unhandledRejection', onRejected)
    try {
      return await this.timeline.run(untilMs, () => this.failed !== null || isDone())
    } catch (thrown) {
      this.fail(thrown instanceof Livelock ? 'progress' : 'crashes', describe(thrown))
      return true
    } finally {
      process.off('unhandledRejection', onRejected)
    }
  }

  /** Returns the leader. If several nodes claim to lead, returns the one with the highest term. */
  leader(): Machine | null {
    let leader: Machine | null = null
    let term = -1
    for (const machine of this.machines) {
      const status = machine.node?.consensus.status()
      if (status?.role !== 'leader' || status.term <= term) continue
      term = status.term
      leader = machine
    }
    return leader
  }

  start(machine: Machine): void {
    // A daemon that is still shutting down is restarted afterwards.
    if (this.#stopping.has(machine)) this.#stopping.set(machine, { isRestarted: true })
    if (machine.program !== null || !machine.hasPower) return
    this.trace.event(machine.name, 'starts')
    this.notify(checker => checker.restarted?.(machine))
    machine.start()
  }

  kill(machine: Machine): void {
    if (machine.program === null) return
    this.trace.event(machine.name, 'is killed')
    this.#forget(machine)
    machine.kill()
  }

  cutPower(machine: Machine): void {
    this.trace.event(machine.name, 'loses power')
    this.#forget(machine)
    this.network.setPower(machine.id, false)
    machine.cutPower()
  }

  /** Sends SIGTERM: the daemon shuts down gracefully. */
  stop(machine: Machine): void {
    const { program } = machine
    if (program?.node == null) return this.kill(machine)
    this.trace.event(machine.name, 'gets SIGTERM')
    this.#stopping.set(machine, { isRestarted: false })
    program.node.stop().then(
      () => {
        if (machine.program !== program) return
        this.trace.event(machine.name, 'has stopped')
        const isRestarted = this.#stopping.get(machine)?.isRestarted === true
        this.#forget(machine)
        machine.kill()
        if (isRestarted) this.start(machine)
      },
      thrown => this.fail('stop', `${machine.id} failed to stop: ${String(thrown)}`),
    )
  }

  /** Creates the cluster on the first machine. The others join at the given times. */
  createCluster(joinAtMs: readonly number[]): void {
    const [first] = this.machines
    if (first === undefined) return
    first.isMember = true
    this.start(first)
    const token = { ...TOKEN, kind: 'join', role: 'admin', labels: {}, uses: null } as const
    const expiresAtMs = Date.UTC(2027, 0, 1)
    void this.#writeUntilAccepted('token', () => ({
      type: 'token/Create',
      atMs: first.clock.wallMs(),
      token: { ...token, expiresAtMs },
    }))
    for (const machine of this.machines.slice(1))
      this.timeline.plan(joinAtMs[machine.position] ?? 0, () => void this.join(machine))
  }

  /** Joins a machine to the cluster, with retries, and starts it. */
  async join(machine: Machine): Promise<void> {
    const { id: tokenId, secretHash } = TOKEN
    await this.#writeUntilAccepted(`join ${machine.id}`, () => ({
      type: 'node/Join',
      atMs: machine.clock.wallMs(),
      node: machine.facts,
      tokenId,
      secretHash,
    }))
    const members = this.machines.filter(other => other.isMember)
    machine.learnPeers(new Map(members.map(({ id, facts }) => [id, [facts.peerAddress]])))
    machine.isMember = true
    this.start(machine)
  }

  /** Repeats a write until it is accepted. */
  async #writeUntilAccepted(name: string, command: () => Parameters<WriteClient['write']>[0]): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      const outcome = await this.writeClient.write(command(), `${name} ${attempt}`)
      if (outcome?.ok === true) return
      await new Promise<void>(resolve => void this.timeline.plan(JOIN_RETRY_MS, resolve))
    }
  }

  #forget(machine: Machine): void {
    this.#stopping.delete(machine)
    this.network.setFrozen(machine.id, false)
    this.#seenIndex.delete(machine)
    if (this.#leader === machine) this.#leader = null
  }

  #watcher(): MachineWatcher {
    return {
      logOf: (machine, life) => this.#logOf(machine, life, ''),
      sent: (machine, to, channel, message) => this.#sent(machine, to, channel, message),
      writing: (machine, writes) => {
        this.notify(checker => checker.writing?.({ machine, writes }))
        if (writes.some(({ entries }) => entries.length > 0) && this.#leader === machine)
          this.onMoment('append', machine)
        if (writes.some(({ compact }) => compact !== null)) this.onMoment('compaction', machine)
      },
      assembled: (machine, program) => this.#assembled(machine, program),
      failed: (machine, reason) => {
        // With a full disk, a daemon exits at startup. A supervisor restarts it.
        if (!(reason instanceof Failure && reason.code === DISK_IS_FULL))
          this.fail('crashes', `${machine.id} ended: ${String(reason)}`)
        this.kill(machine)
        this.timeline.plan(START_RETRY_MS, () => this.start(machine))
      },
    }
  }

  #assembled(machine: Machine, program: Program): void {
    const { consensus } = program.node as NonNullable<Program['node']>
    this.trace.event(machine.name, `runs, as of entry ${consensus.state().index}`)
    consensus.subscribe(({ state }) => {
      if (machine.program === program) this.#applied(machine, program, state)
    })
    this.#applied(machine, program, consensus.state())
  }

  #applied(machine: Machine, { life }: Program, state: State): void {
    const before = this.#seenIndex.get(machine) ?? 0
    this.#seenIndex.set(machine, state.index)
    if (state.cluster !== null) machine.isClusterInLog = true
    this.trace.mark(`${machine.name} applied ${state.index}`)
    const entries = appliedEntries(machine.disk.durable()?.entries ?? [], before, state)
    this.notify(checker => checker.applied?.({ machine, life, state, entries }))
  }

  #sent(machine: Machine, to: string, channel: Channel, sent: unknown): void {
    if (channel !== 'raft') return
    const message = sent as Message
    const { type, term } = message
    const atMs = this.timeline.nowMs()
    this.notify(checker => checker.sent?.({ machine, to, message, atMs }))
    if (type === 'voteResult' && message.granted) {
      this.notify(checker => checker.voted?.({ machine, to, term }))
      this.onMoment('vote', machine)
    }
    if (type === 'append' && term > (this.#leaderTerms.get(machine) ?? 0)) {
      this.#leaderTerms.set(machine, term)
      this.onMoment('election', machine)
    }
    if (type === 'appended' || type === 'report')
      this.notify(checker => checker.received?.({ machine, match: message.match }))
    if (type === 'appended') this.onMoment('receipt', machine)
    if (type === 'installSnapshot') {
      const receiver = this.machines.find(({ id }) => id === to)
      if (receiver !== undefined) this.onMoment('snapshot', receiver)
    }
  }

  #logged(machine: Machine, message: string, fields: Readonly<Record<string, unknown>>): void {
    if (message !== 'raft') return
    this.notify(checker => checker.noted?.({ machine, type: String(fields.type), fields }))
    if (fields.type === 'becameLeader') {
      const term = Number(fields.term)
      this.#electedTerm = Math.max(this.#electedTerm, term)
      if (term === this.#electedTerm) this.#leader = machine
      this.trace.event(machine.name, `leads in term ${term}`)
      this.notify(checker => checker.elected?.(machine, term))
    }
    if (fields.type === 'becameFollower' && this.#leader === machine) this.#leader = null
  }

  #logOf(machine: Machine, life: number, who: string): Log {
    const say =
      (level: string) =>
      (message: string, fields: Readonly<Record<string, unknown>> = {}) => {
        if (machine.program?.life !== life) return
        this.trace.mark(`${machine.name} ${level} ${message} ${String(fields.type ?? '')}`)
        this.trace.detail(machine.name, () => `${level} ${who} ${message} ${JSON.stringify(fields)}`)
        if (level === 'error' && fields.code !== DISK_IS_FULL) {
          const what = `${String(fields.actor ?? who)}: ${message}: ${String(fields.error ?? fields.code ?? '')}`
          this.trace.detail(machine.name, () => String(fields.stack))
          this.notify(checker => checker.crashed?.(machine, what))
        }
        this.#logged(machine, message, fields)
      }
    return {
      error: say('error'),
      warn: say('warn'),
      info: say('info'),
      debug: say('debug'),
      child: fields => this.#logOf(machine, life, String(fields.actor ?? who)),
    }
  }
}

const describe = (thrown: unknown): string =>
  thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown)

/**
 * The entries applied after `before`, from the disk. Empty after a snapshot was installed: then the disk still has the entries that the
 * snapshot replaces, which may never have been committed.
 */
const appliedEntries = (stored: readonly Entry[], before: number, state: State): readonly Entry[] => {
  const first = stored[0]?.index ?? 0
  if (stored[state.index - first]?.term !== state.term) return []
  return stored.slice(Math.max(0, before + 1 - first), state.index + 1 - first)
}
