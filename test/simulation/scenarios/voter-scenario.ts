/** A scenario for tests of the quorum. It records the voters, their changes and the leaders. */
import { Failure } from '../../../node/diagnostics/errors.ts'
import type { Command } from '../../../scheduler/index.ts'
import type { Check } from '../checkers/checker.ts'
import { Scenario } from '../scenario.ts'
import type { Machine } from '../world/machine.ts'
import { zoneOf } from '../writes.ts'

/** A cluster with a quorum accepts a write within this time, which covers an election and a retry. */
const ACCEPTED_WITHIN_MS = 5_000
/** The voters are final after this time without a change. A dead voter is replaced within six seconds. */
const SETTLED_MS = 8_000
/** Errors that a node without a quorum returns. */
const NO_QUORUM: ReadonlySet<string> = new Set(['E_NO_QUORUM', 'E_NO_LEADER', 'E_TIMEOUT'])

export class VoterScenario {
  readonly scenario: Scenario
  /** The voters of each committed configuration that is not joint and differs from the one before. */
  readonly history: (readonly string[])[]
  /** The terms of all leaders so far. */
  readonly leaderTerms: number[]
  #writeCount = 0

  private constructor(
    scenario: Scenario,
    { history, leaderTerms }: Pick<VoterScenario, 'history' | 'leaderTerms'>,
  ) {
    this.scenario = scenario
    this.history = history
    this.leaderTerms = leaderTerms
  }

  /** `absent` lists the positions of machines that do not join. */
  static async start(
    machineCount: number,
    seed: number,
    absent: readonly number[] = [],
  ): Promise<VoterScenario> {
    const history: (readonly string[])[] = []
    const leaderTerms: number[] = []
    const watch: Check = () => ({
      name: 'voters',
      elected: (_, term) => void leaderTerms.push(term),
      committed({ entry }) {
        if (entry.type !== 'configuration' || entry.configuration.votersOutgoing.length > 0) return
        const voters = [...entry.configuration.voters].sort()
        if (String(voters) !== String(history.at(-1))) history.push(voters)
      },
    })
    const scenario = await Scenario.start(machineCount, absent, { seed, checks: [watch] })
    const voting = new VoterScenario(scenario, { history, leaderTerms })
    await voting.votersSettled()
    return voting
  }

  /** The voters of the last committed configuration. Available even without a leader. */
  get voters(): readonly Machine[] {
    return (this.history.at(-1) ?? []).map(id => this.scenario.machine(id))
  }

  get alive(): readonly Machine[] {
    return this.scenario.world.machines.filter(machine => machine.program !== null)
  }

  /** Whether a majority of the voters is running. */
  get hasMajority(): boolean {
    const { voters } = this
    return 2 * voters.filter(voter => voter.program !== null).length > voters.length
  }

  /** Waits until the voters do not change any more. */
  async votersSettled(): Promise<void> {
    for (let before = -1; before !== this.history.length; ) {
      before = this.history.length
      await this.scenario.pass(SETTLED_MS)
    }
  }

  /** The number of voters in each zone, largest first. */
  get spread(): string {
    const counts = new Map<string, number>()
    for (const { position } of this.voters)
      counts.set(zoneOf(position), (counts.get(zoneOf(position)) ?? 0) + 1)
    return [...counts.values()].sort((left, right) => right - left).join()
  }

  /**
   * Retries a write on running nodes until it is accepted. Returns the virtual milliseconds taken, or null on timeout.
   */
  async write(): Promise<number | null> {
    const { world } = this.scenario
    const sinceMs = world.timeline.nowMs()
    const command = { ...this.#command(), atMs: sinceMs } as Command
    const outcome = await this.scenario.answer(
      world.writeClient.write(command, `write-${++this.#writeCount}`),
    )
    const tookMs = world.timeline.nowMs() - sinceMs
    return outcome?.ok === true && tookMs <= ACCEPTED_WITHIN_MS ? tookMs : null
  }

  /** Whether every running node rejects a write for lack of a quorum. */
  async refuses(): Promise<boolean> {
    const results = await Promise.all(
      this.alive
        .filter(machine => machine.node !== null)
        .map(machine => {
          const write = this.scenario.submit(machine, this.#command())
          return this.scenario.answer(write.catch((thrown: unknown) => thrown))
        }),
    )
    return results.every(result => result instanceof Failure && NO_QUORUM.has(result.code))
  }

  #command(): Command {
    return { type: 'node/Activate', atMs: 0, id: this.scenario.machine('node-1').id }
  }
}
