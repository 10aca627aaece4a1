/**
 * Estimates the staleness of the replica: the time since the last contact with the leader (on the leader, with a
 * quorum) whose commit index is applied locally. It uses clock time, because ticks stop while the process is paused.
 */

/** Limits the recorded contacts. Beyond it, the estimated age may be too high, never too low. */
const CONTACTS_MAX = 256

export class ReplicaAge {
  readonly #ticksMax: number
  /** When the last ticks were due, newest last. */
  readonly #tickedAtMs: number[] = []
  /** The last contact for each commit index that is not applied yet, oldest first. */
  readonly #contacts: { atMs: number; readonly commit: number }[] = []
  #heardCommit = 0
  #freshAtMs: number | null = null

  constructor(ticksMax: number) {
    this.#ticksMax = ticksMax
  }

  ticked(atMs: number): void {
    this.#tickedAtMs.push(atMs)
    if (this.#tickedAtMs.length > this.#ticksMax + 1) this.#tickedAtMs.shift()
  }

  /**
   * Records that entries up to `commit` are committed, and that the last contact was `ageTicks` ago (null if there was
   * none).
   */
  heard(commit: number, ageTicks: number | null): void {
    this.#heardCommit = Math.max(this.#heardCommit, commit)
    // Uses the time of the tick before the contact, which errs towards a higher age.
    const atMs = ageTicks === null ? undefined : this.#tickedAtMs.at(-1 - ageTicks)
    if (atMs === undefined) return
    const last = this.#contacts.at(-1)
    if (last?.commit === this.#heardCommit) last.atMs = Math.max(last.atMs, atMs)
    else if (this.#contacts.length < CONTACTS_MAX) this.#contacts.push({ atMs, commit: this.#heardCommit })
  }

  /** Returns the staleness, or null before the first contact. */
  ageMs(nowMs: number, appliedIndex: number): number | null {
    while (this.#contacts.length > 0 && this.#contacts[0]!.commit <= appliedIndex) {
      const { atMs } = this.#contacts.shift()!
      this.#freshAtMs = Math.max(this.#freshAtMs ?? atMs, atMs)
    }
    return this.#freshAtMs === null ? null : Math.max(0, nowMs - this.#freshAtMs)
  }
}
