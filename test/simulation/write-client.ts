/**
 * A client of the simulated cluster. It sends writes to random running nodes, and retries with the same request ID if
 * it gets no response. It reports acknowledgements to the checkers, and sometimes requests a linearizable read.
 */
import { Failure } from '../../node/diagnostics/errors.ts'
import type { Command, Outcome } from '../../scheduler/index.ts'
import type { Prng } from '../harness/prng.ts'
import type { Acknowledged } from './checkers/checker.ts'
import type { SimulationContext } from './context.ts'
import type { Machine } from './world/machine.ts'
import { SecretWrites } from './writes/secrets.ts'
import { drawServiceWrite, withService } from './writes/services.ts'
import { drawMove } from './writes/volume-moves.ts'
import { drawCommand, drawWriteMix, type WriteMix } from './writes.ts'

type Write = { readonly requestId: string; readonly command: Command; attempts: number; isDone: boolean }

const ATTEMPTS_MAX = 8
const TIMEOUT_MS = 2_500
/** A killed daemon does not respond, so the client has its own timeout. */
const CLIENT_TIMEOUT_MS = 3_000
const RETRY_MS = 200
/** The share of writes that are hedged: also sent to a second node while the first may still respond. */
const SECOND_NODE_RATE = 0.1

export class WriteClient {
  readonly #world: SimulationContext
  readonly #rng: Prng
  readonly #mix: WriteMix
  readonly #secrets: SecretWrites
  #writeCount = 0
  #isOpen = true
  /** The number of writes in flight. */
  waitingCount = 0
  acknowledgedCount = 0
  #acknowledgedIndex = 0

  constructor(world: SimulationContext, rng: Prng, mix: WriteMix = drawWriteMix(rng)) {
    this.#world = world
    this.#rng = rng
    this.#mix = mix
    this.#secrets = new SecretWrites(rng.fork('secrets'), world.features.hasSecrets)
  }

  /** Writes at random times until `close`. */
  open(paceMs: number): void {
    const next = (): void => {
      if (!this.#isOpen) return
      if (this.#rng.chance(0.2)) this.read(this.#pickNode())
      else this.#draw()
      this.#world.timeline.plan(this.#rng.between(1, 2 * paceMs), next)
    }
    next()
  }

  close(): void {
    this.#isOpen = false
  }

  /** Sends many writes at once, all to one node first. */
  burst(machine: Machine, count: number): void {
    for (let left = count; left > 0 && this.#isOpen; left--) this.#draw(machine)
  }

  /** Retries a write until it gets a response. Returns null if all attempts fail. `first` is the node to try first. */
  write(
    command: Command,
    requestId = `request-${++this.#writeCount}`,
    first?: Machine,
  ): Promise<Outcome | null> {
    const write: Write = { requestId, command, attempts: 0, isDone: false }
    this.waitingCount++
    return new Promise(resolve => {
      const settle = (outcome: Outcome | null): void => {
        if (write.isDone) return
        write.isDone = true
        this.waitingCount--
        resolve(outcome)
      }
      this.#attempt(write, settle, first)
    })
  }

  #draw(first?: Machine): void {
    const { machines } = this.#world
    const clock = this.#rng.pick(machines).clock
    const nodeIds = machines.map(machine => machine.id)
    const { hasVolumeMoves, hasServices, imagesMax } = this.#world.features
    const state = hasVolumeMoves ? this.#pickNode()?.node?.consensus.state() : undefined
    const move = state === undefined ? null : drawMove(this.#rng, state, clock.wallMs())
    if (move !== null) return void this.write(move, undefined, first)
    const options = { ...this.#mix, nodeIds, hasVolumeMoves, hasDigests: imagesMax !== null }
    const command = drawCommand(this.#rng, clock.wallMs(), options)
    if (hasServices) return this.#drawServed(command, clock.wallMs(), first)
    if (this.#secrets.isChangeDue()) void this.#changeSecret(first ?? this.#pickNode(), clock.wallMs())
    else void this.write(this.#secrets.used(command), undefined, first)
  }

  #drawServed(command: Command, atMs: number, first?: Machine): void {
    const state = this.#pickNode()?.node?.consensus.state()
    const write = state === undefined ? null : drawServiceWrite(this.#rng, state, atMs)
    const served =
      command.type === 'workload/Apply' ? { ...command, spec: withService(this.#rng, command.spec) } : command
    void this.write(write ?? served, undefined, first)
  }

  /** Only a node can encrypt a secret. Like the API, this first catches up with the newest state. */
  async #changeSecret(machine: Machine | null, atMs: number): Promise<void> {
    if (machine?.node == null) return
    try {
      await machine.node.consensus.barrier({ timeoutMs: TIMEOUT_MS })
      if (machine.node === null) return
      await this.write(await this.#secrets.change(machine.node.vault, atMs), undefined, machine)
    } catch (thrown) {
      if (!(thrown instanceof Failure) || !(EXPECTED.has(thrown.code) || thrown.code === 'E_CONFLICT'))
        this.#world.fail('write-client', `${machine.id} did not encrypt a secret: ${String(thrown)}`)
    }
  }

  #attempt(write: Write, settle: (outcome: Outcome | null) => void, first?: Machine): void {
    if (write.isDone) return
    if (write.attempts++ >= ATTEMPTS_MAX) return settle(null)
    const { timeline } = this.#world
    const again = (): void => void timeline.plan(RETRY_MS, () => this.#attempt(write, settle))
    const machine = first ?? this.#pickNode()
    if (machine?.node == null) return again()
    let isOver = false
    const once = (act: () => void) => () => {
      if (isOver) return
      isOver = true
      cancel()
      act()
    }
    const cancel = timeline.plan(CLIENT_TIMEOUT_MS, once(again))
    if (this.#rng.chance(SECOND_NODE_RATE)) timeline.plan(RETRY_MS, () => this.#attempt(write, settle))
    const { requestId, command } = write
    machine.node.consensus.submit(command, { requestId, timeoutMs: TIMEOUT_MS }).then(
      outcome => {
        const atMs = timeline.nowMs()
        const stateIndex = machine.node?.consensus.state().index ?? outcome.index
        this.#acknowledge(machine, { machine, stateIndex, requestId, command, outcome, atMs })
        once(() => settle(outcome))()
      },
      thrown => {
        if (!(thrown instanceof Failure) || !EXPECTED.has(thrown.code))
          this.#world.fail('write-client', `${command.type} on ${machine.id} failed with ${String(thrown)}`)
        once(again)()
      },
    )
  }

  #acknowledge(machine: Machine, write: Acknowledged): void {
    this.acknowledgedCount++
    this.#acknowledgedIndex = Math.max(this.#acknowledgedIndex, write.outcome.index)
    const result = write.outcome.ok ? 'done' : `refused: ${write.outcome.refusal.code}`
    this.#world.trace.event(
      machine.name,
      `acknowledges ${write.requestId} ${write.command.type} at entry ${write.outcome.index}, ${result}`,
    )
    this.#world.notify(checker => checker.acknowledged?.(write))
  }

  /** Requests a read index from this node, and reports it to the checkers. */
  read(machine: Machine | null): void {
    if (machine?.node == null) return
    const coveredIndex = this.#acknowledgedIndex
    const { program } = machine
    machine.node.consensus.barrier({ timeoutMs: TIMEOUT_MS }).then(
      index => {
        if (machine.program !== program) return
        this.#world.trace.mark(`${machine.name} read ${index}`)
        const stateIndex = machine.node?.consensus.state().index ?? index
        this.#world.notify(checker => checker.read?.({ machine, index, coveredIndex, stateIndex }))
      },
      thrown => {
        if (!(thrown instanceof Failure) || !EXPECTED.has(thrown.code))
          this.#world.fail('write-client', `a read on ${machine.id} failed with ${String(thrown)}`)
      },
    )
  }

  #pickNode(): Machine | null {
    const running = this.#world.machines.filter(machine => machine.node !== null)
    return running.length === 0 ? null : this.#rng.pick(running)
  }
}

/** Errors that a node may return during faults. */
export const EXPECTED: ReadonlySet<string> = new Set([
  'E_TIMEOUT',
  'E_NO_QUORUM',
  'E_NO_LEADER',
  'E_UNREACHABLE',
  'E_BUSY',
  'E_DISK_FULL',
])
