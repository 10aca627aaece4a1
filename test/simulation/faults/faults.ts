/** Draws the faults of a run from its seed, before the run starts. */
import type { Prng } from '../../harness/prng.ts'

/** The position of a machine, or the leader at the start of the fault. */
export type Target = number | 'leader'

/** A moment that a `strike` fault waits for, on any machine. */
export type Moment =
  /** A vote was sent. */
  | 'vote'
  /** A follower has confirmed entries. */
  | 'receipt'
  /** The leader's disk starts to write entries that are not committed yet. */
  | 'append'
  /** A node has won an election, and is about to send its first entries. */
  | 'election'
  /** A snapshot starts to replace a log. */
  | 'snapshot'
  /** A local snapshot is durable, and the log before it is about to be deleted. */
  | 'compaction'

/**
 * A fault ends after `forMs`. The exceptions are `skew`, which is permanent, and `container`, which is instantaneous.
 */
export type Fault = {
  readonly atMs: number
  readonly forMs: number
} & (
  | {
      /** Kills the daemon with SIGKILL. Its containers keep running. */
      readonly type: 'kill'
      readonly machine: Target
    }
  | {
      /** A power cut, which kills the daemon and the containers. */
      readonly type: 'power'
      readonly machine: Target
    }
  | {
      /** A power cut of several machines. Each restarts at a random time. */
      readonly type: 'blackout'
      readonly group: readonly number[]
    }
  | {
      /** SIGTERM: the daemon transfers leadership and exits. Its containers keep running. */
      readonly type: 'stop'
      readonly machine: Target
    }
  | {
      /** SIGSTOP of the daemon. With `isSuspended`, the whole machine is suspended, and messages to it are lost. */
      readonly type: 'pause'
      readonly machine: Target
      readonly isSuspended: boolean
    }
  | {
      /** A kill -9 or a power cut at a critical moment, with probability `rate` each time the moment occurs. */
      readonly type: 'strike'
      readonly moment: Moment
      readonly isPowerCut: boolean
      readonly rate: number
      /** The maximum downtime. A quick restart exposes bugs that are caused by lost writes. */
      readonly awayMsMax: number
    }
  | {
      /**
       * Makes the logs diverge as much as possible. Each new leader reaches only some nodes, gets up to `writesMax`
       * writes at once, and is taken down within `graceMs`, for up to `awayMsMax`.
       */
      readonly type: 'hunt'
      readonly writesMax: number
      readonly graceMs: number
      readonly reachRate: number
      readonly awayMsMax: number
    }
  | {
      /** Repeatedly asks the leader to switch to a random voter set, even right after its election. */
      readonly type: 'regroup'
      readonly paceMs: number
    }
  | {
      /** The machines of `group` reach only each other. With `isOneWay`, they still receive from the others. */
      readonly type: 'partition'
      readonly group: readonly number[]
      readonly withLeader: boolean
      readonly isOneWay: boolean
    }
  | {
      readonly type: 'network'
      readonly dropRate: number
      readonly duplicateRate: number
      readonly delayMsMax: number
    }
  | { readonly type: 'slow-disk'; readonly machine: Target; readonly factor: number }
  | { readonly type: 'full-disk'; readonly machine: Target }
  | { readonly type: 'skew'; readonly machine: number; readonly skewMs: number }
  /** A container crashes. */
  | { readonly type: 'container'; readonly machine: number }
  /** The container engine does not respond. */
  | { readonly type: 'engine'; readonly machine: number }
)

export type FaultType = Fault['type']

/** The part of a run in which faults start. */
export type Window = { readonly fromMs: number; readonly toMs: number }

/** Relative weights. Each seed leaves out some types, so that each type also occurs alone. */
const WEIGHTS: Readonly<Record<FaultType, number>> = {
  kill: 4,
  power: 4,
  blackout: 2,
  stop: 2,
  pause: 3,
  strike: 5,
  hunt: 3,
  regroup: 2,
  partition: 5,
  network: 3,
  'slow-disk': 3,
  'full-disk': 1,
  skew: 1,
  container: 2,
  engine: 1,
}
const KINDS = Object.keys(WEIGHTS) as FaultType[]
const MOMENTS: readonly Moment[] = ['vote', 'vote', 'receipt', 'append', 'election', 'snapshot', 'compaction']

const FAULTS_MAX = 24
const LEFT_OUT_RATE = 0.3
const FAULT_MS_MIN = 100
const FAULT_MS_MAX = 10_000
/** A hunt needs several elections. */
const HUNT_FACTOR = 4

/** All faults start within the window, and most end within it. The caller ends the rest. */
export const drawFaults = (rng: Prng, machineCount: number, window: Window): readonly Fault[] => {
  const weights = KINDS.map(kind => (rng.chance(LEFT_OUT_RATE) ? 0 : WEIGHTS[kind]))
  const total = weights.reduce((sum, weight) => sum + weight, 0)
  if (total === 0) return []
  const faults = Array.from({ length: rng.between(2, FAULTS_MAX) }, () => {
    const atMs = rng.between(window.fromMs, window.toMs - 1_000)
    // Durations are log-uniform, because short outages expose different bugs than long ones.
    const forMs = Math.floor(FAULT_MS_MIN * (FAULT_MS_MAX / FAULT_MS_MIN) ** rng.random())
    const time = { atMs, forMs: Math.min(forMs, window.toMs - atMs) }
    return drawFault(rng, pickWeighted(rng, weights, total), machineCount, time)
  })
  return faults.sort((a, b) => a.atMs - b.atMs)
}

/**
 * Draws a lossy network and constant leader failures. The result is dozens of elections, crashes right after votes, and
 * entries of many terms on few disks, as in figure 8 of the Raft paper.
 */
export const drawElectionFaults = (rng: Prng, window: Window): readonly Fault[] => {
  const time = { atMs: window.fromMs, forMs: window.toMs - window.fromMs }
  const strike = { moment: 'vote', isPowerCut: rng.chance(0.5), rate: 0.2, awayMsMax: 20 } as const
  return [
    { ...drawHunt(rng, time), graceMs: rng.pick([50, 120, 250]), reachRate: rng.pick([0.5, 0.7]) },
    {
      ...time,
      type: 'network',
      dropRate: rng.random() * 0.2,
      duplicateRate: 0.05,
      delayMsMax: rng.between(1, 50),
    },
    ...(rng.chance(0.5) ? [{ ...time, type: 'strike', ...strike } as const] : []),
    ...(rng.chance(0.4) ? [{ ...time, type: 'regroup', paceMs: rng.between(50, 800) } as const] : []),
  ]
}

const pickWeighted = (rng: Prng, weights: readonly number[], total: number): FaultType => {
  let left = rng.random() * total
  const found = KINDS.find((_, position) => {
    left -= weights[position] as number
    return left < 0
  })
  return found ?? (KINDS.find((_, position) => (weights[position] as number) > 0) as FaultType)
}

const drawFault = (
  rng: Prng,
  type: FaultType,
  machineCount: number,
  time: { readonly atMs: number; readonly forMs: number },
): Fault => {
  const machine = rng.between(0, machineCount - 1)
  const target: Target = rng.chance(0.4) ? 'leader' : machine
  switch (type) {
    case 'kill':
    case 'power':
    case 'stop':
    case 'full-disk':
      return { ...time, type, machine: target }
    case 'pause':
      return { ...time, type, machine: target, isSuspended: rng.chance(0.5) }
    case 'blackout': {
      const all = rng.shuffle(Array.from({ length: machineCount }, (_, position) => position))
      return { ...time, type, group: rng.chance(0.5) ? all : all.slice(0, rng.between(1, machineCount)) }
    }
    case 'strike':
      return drawStrike(rng, time)
    case 'hunt':
      return { ...drawHunt(rng, time), forMs: HUNT_FACTOR * time.forMs }
    case 'regroup':
      return { ...time, type, paceMs: rng.between(50, 2_000) }
    case 'partition':
      return { ...time, type, ...drawGroup(rng, machineCount), isOneWay: rng.chance(0.25) }
    case 'network':
      return {
        ...time,
        type,
        dropRate: rng.random() * 0.3,
        duplicateRate: rng.random() * 0.2,
        delayMsMax: rng.between(5, 400),
      }
    case 'slow-disk':
      return { ...time, type, machine: target, factor: rng.between(10, 300) }
    case 'skew':
      return { ...time, type, machine, skewMs: rng.between(-120_000, 120_000) }
    case 'container':
    case 'engine':
      return { ...time, type, machine }
  }
}

const drawHunt = (
  rng: Prng,
  time: { readonly atMs: number; readonly forMs: number },
): Fault & { readonly type: 'hunt' } => ({
  ...time,
  type: 'hunt',
  writesMax: rng.pick([0, 3, 12]),
  graceMs: rng.pick([10, 50, 250]),
  reachRate: rng.pick([0.3, 0.6, 1]),
  awayMsMax: rng.pick([200, 600, 1_500]),
})

/** Rare moments such as votes get a high crash rate. Frequent ones such as appends get a low rate. */
const drawStrike = (rng: Prng, time: { readonly atMs: number; readonly forMs: number }): Fault => {
  const moment = rng.pick(MOMENTS)
  const rate = moment === 'receipt' || moment === 'append' ? 0.02 : 0.5
  const awayMsMax = rng.pick([20, 200, 2_000])
  return { ...time, type: 'strike', moment, isPowerCut: rng.chance(0.5), rate, awayMsMax }
}

const drawGroup = (rng: Prng, machineCount: number) => {
  const size = rng.between(1, Math.max(1, Math.floor(machineCount / 2)))
  const all = Array.from({ length: machineCount }, (_, position) => position)
  return { group: rng.shuffle(all).slice(0, size), withLeader: rng.chance(0.4) }
}

export const describeFault = (fault: Fault): string => {
  const { atMs: _, forMs, type, ...facts } = fault
  const details = Object.entries(facts).map(([name, value]) => `${name}=${String(value)}`)
  return `${type} ${details.join(' ')} for ${forMs} ms`
}
