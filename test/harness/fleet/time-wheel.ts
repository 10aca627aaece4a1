/**
 * A timing wheel with millisecond slots, for millions of events on virtual time. Scheduling and running an event take
 * constant time. Within a slot, events run in the order in which they were scheduled.
 */

/** A power of two that exceeds the longest timers, so that a slot rarely holds an event of a later revolution. */
const SLOTS = 1 << 17

export class TimeWheel<Event extends { atMs: number }> {
  readonly #slots: Event[][] = []
  readonly #run: (event: Event) => void
  nowMs = 0

  constructor(run: (event: Event) => void) {
    this.#run = run
  }

  /**
   * Schedules the event at least `delayMs` from now, and sets its `atMs`. With 0, it runs later in the current
   * millisecond.
   */
  plan(delayMs: number, event: Event): void {
    event.atMs = this.nowMs + Math.max(0, Math.ceil(delayMs))
    const index = event.atMs & (SLOTS - 1)
    const slot = this.#slots[index]
    if (slot === undefined) this.#slots[index] = [event]
    else slot.push(event)
  }

  /**
   * Runs until `untilMs`, or until `isDone` is true at the end of a millisecond. Returns whether `isDone` became true.
   */
  run(untilMs: number, isDone: () => boolean = () => false): boolean {
    for (;;) {
      this.#runSlot()
      if (isDone()) return true
      if (this.nowMs >= untilMs) return false
      this.nowMs++
    }
  }

  #runSlot(): void {
    const index = this.nowMs & (SLOTS - 1)
    const slot = this.#slots[index]
    if (slot === undefined) return
    const later: Event[] = []
    // Events that are scheduled for this millisecond during the loop are appended, and also run.
    for (let position = 0; position < slot.length; position++) {
      const event = slot[position] as Event
      if (event.atMs === this.nowMs) this.#run(event)
      else later.push(event)
    }
    if (later.length > 0) this.#slots[index] = later
    else delete this.#slots[index]
  }
}
