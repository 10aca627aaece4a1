/**
 * Virtual time: one queue of events for the whole world, ordered by time, then by the order of scheduling. After each event all promises
 * settle before the next event, so that each run of a seed is the same.
 */
import type { Clock } from '../../node/async/clock.ts'

type Planned = {
  readonly atMs: number
  readonly order: number
  readonly action: () => void
  isCancelled: boolean
}

export type Timeline = {
  nowMs(): number
  plan(delayMs: number, action: () => void): () => void
  /** Runs events until `untilMs`, or until `isDone` returns true. Returns false on timeout. Throws `Livelock`. */
  run(untilMs: number, isDone?: () => boolean): Promise<boolean>
  eventCount(): number
}

/** More events than this within one millisecond are a livelock. */
const EVENTS_PER_MS_MAX = 20_000

/** Thrown when events keep scheduling each other while time does not advance. */
export class Livelock extends Error {}

/** `nextTick` runs after all pending promises, and is cheaper than a turn of the event loop. */
const settled = (): Promise<void> => new Promise(resolve => process.nextTick(resolve))

export const createTimeline = (): Timeline => {
  const heap = new Heap()
  let nowMs = 0
  let order = 0
  let eventCount = 0
  let countedSinceMs = 0
  let countWithinMs = 0
  return {
    nowMs: () => nowMs,
    plan(delayMs, action) {
      const planned: Planned = {
        atMs: nowMs + Math.max(0, delayMs),
        order: order++,
        action,
        isCancelled: false,
      }
      heap.push(planned)
      return () => {
        planned.isCancelled = true
      }
    },
    async run(untilMs, isDone = () => false) {
      await settled()
      for (;;) {
        if (isDone()) return true
        const next = heap.peek()
        if (next === undefined || next.atMs > untilMs) break
        heap.pop()
        if (next.isCancelled) continue
        nowMs = next.atMs
        next.action()
        eventCount++
        if (nowMs >= countedSinceMs + 1) {
          countedSinceMs = nowMs
          countWithinMs = 0
        }
        if (++countWithinMs > EVENTS_PER_MS_MAX) throw new Livelock(`livelock at ${nowMs} ms`)
        await settled()
      }
      nowMs = Math.max(nowMs, untilMs)
      return isDone()
    },
    eventCount: () => eventCount,
  }
}

/**
 * The clock of one machine's daemon. It may run slightly fast or slow, and its wall clock may be off by `skewMs`. While
 * the daemon is paused, due timers wait for `resume`. After the daemon exits, its timers never fire.
 */
export type ProgramClock = Clock & {
  setSkew(skewMs: number): void
  /** Sets the clock rate: 1.02 is 2 % fast. Must be called before the first timer. */
  setRate(rate: number): void
  pause(): void
  resume(): void
  /** Marks the daemon as exited. Its pending timers and actor turns never run. */
  end(): void
  /** Returns a scheduler for the actor turns (message-processing steps) of the current daemon run. */
  turns(): (turn: () => void) => void
}

/** The start of the simulated time, in milliseconds since the epoch. */
const EPOCH_MS = Date.UTC(2026, 0, 1)

export const createProgramClock = (timeline: Timeline): ProgramClock => {
  let skewMs = 0
  let rate = 1
  let isPaused = false
  let life = 0
  /** Actor turns and timers that became due while the daemon was paused. */
  let turns: (() => void)[] = []
  let timers: (() => void)[] = []
  const deliver = (mine: number, action: () => void, waiting: () => (() => void)[]): void => {
    if (mine !== life) return
    if (isPaused) waiting().push(action)
    else action()
  }
  return {
    wallMs: () => EPOCH_MS + Math.floor(timeline.nowMs() * rate) + skewMs,
    monotonicMs: () => timeline.nowMs() * rate,
    after(delayMs, action) {
      const mine = life
      let isCancelled = false
      const cancelPlan = timeline.plan(delayMs / rate, () =>
        deliver(
          mine,
          () => {
            if (!isCancelled) action()
          },
          () => timers,
        ),
      )
      return () => {
        isCancelled = true
        cancelPlan()
      }
    },
    setSkew(value) {
      skewMs = value
    },
    setRate(value) {
      rate = value
    },
    pause() {
      isPaused = true
    },
    resume() {
      if (!isPaused) return
      isPaused = false
      // As in a real event loop, messages that have arrived come before timers.
      const due = [...turns, ...timers]
      turns = []
      timers = []
      const mine = life
      for (const action of due) timeline.plan(0, () => deliver(mine, action, () => timers))
    },
    end() {
      life++
      isPaused = false
      turns = []
      timers = []
    },
    turns() {
      const mine = life
      return turn => queueMicrotask(() => deliver(mine, turn, () => turns))
    },
  }
}

/** The clock of a machine's containers and disk. It keeps running while the daemon is paused. */
export const createMachineClock = (timeline: Timeline, program: Clock): Clock => ({
  wallMs: program.wallMs,
  monotonicMs: () => timeline.nowMs(),
  after: (delayMs, action) => timeline.plan(delayMs, action),
})

/** A binary min-heap by (time, order). */
class Heap {
  readonly #items: Planned[] = []

  peek(): Planned | undefined {
    return this.#items[0]
  }

  push(item: Planned): void {
    const items = this.#items
    let at = items.push(item) - 1
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (!isBefore(item, items[parent] as Planned)) break
      items[at] = items[parent] as Planned
      at = parent
    }
    items[at] = item
  }

  pop(): Planned | undefined {
    const items = this.#items
    const first = items[0]
    const last = items.pop()
    if (first === undefined || last === undefined || items.length === 0) return first
    let at = 0
    for (;;) {
      let child = 2 * at + 1
      if (child >= items.length) break
      if (child + 1 < items.length && isBefore(items[child + 1] as Planned, items[child] as Planned)) child++
      if (!isBefore(items[child] as Planned, last)) break
      items[at] = items[child] as Planned
      at = child
    }
    items[at] = last
    return first
  }
}

const isBefore = (a: Planned, b: Planned): boolean =>
  a.atMs < b.atMs || (a.atMs === b.atMs && a.order < b.order)
