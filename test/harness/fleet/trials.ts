/** Measurements of a simulated fleet: the detection of failures, joins, traffic, and false deaths. */
import { lan, type Message, type NodeId, type Options } from '../../../gossip/index.ts'
import { type FleetMember, type Slowness, SwimFleet } from './swim-fleet.ts'

export type Trial = {
  readonly size: number
  readonly seed: number
  readonly lossRate: number
}

/** Virtual time after the start, before the measurement. */
const SETTLE_MS = 3_000
const TIMEOUT_MS = 30_000

const settled = ({ size, seed, lossRate }: Trial): SwimFleet => {
  const fleet = new SwimFleet({ seed, options: lan(size), lossRate })
  fleet.found(size)
  fleet.run(SETTLE_MS)
  return fleet
}

export type Detection = {
  /** The time until all other members have declared the victim dead. */
  readonly allMs: number
  /** Other members that were declared dead. */
  readonly falseDeaths: number
}

/** One member fails, frozen or killed, in a healthy cluster. */
export const detection = (trial: Trial, failure: 'freeze' | 'crash'): Detection => {
  const fleet = settled(trial)
  const victim = fleet.members[trial.seed % trial.size]!
  const knowing = new Set<NodeId>()
  let falseDeaths = 0
  fleet.onFact = (by, fact) => {
    if (fact.type !== 'member-dead') return
    if (fact.member.id === victim.id) knowing.add(by.id)
    else falseDeaths++
  }
  const sinceMs = fleet.nowMs
  fleet[failure](victim)
  const isKnown = fleet.run(TIMEOUT_MS, () => knowing.size === trial.size - 1)
  return { allMs: isKnown ? fleet.nowMs - sinceMs : Number.POSITIVE_INFINITY, falseDeaths }
}

/**
 * Measures the time from the start of a new member until it and all others have received each other's member records.
 */
export const joining = (trial: Trial): number => {
  const fleet = settled(trial)
  const sinceMs = fleet.nowMs
  let missing = 2 * trial.size
  let newcomer: FleetMember | null = null
  fleet.onFact = (by, fact) => {
    if (!(fact.type === 'member-alive' || fact.type === 'member-changed') || newcomer === null) return
    if (fact.member.incarnation === 0) return
    if ((fact.member.id === newcomer.id) !== (by === newcomer)) missing--
  }
  newcomer = fleet.join()
  const isDone = fleet.run(TIMEOUT_MS, () => missing === 0)
  return isDone ? fleet.nowMs - sinceMs : Number.POSITIVE_INFINITY
}

/** Bytes that a member sends in a second: the average and the maximum. */
export const traffic = (trial: Trial, forMs: number): { readonly mean: number; readonly most: number } => {
  const fleet = settled(trial)
  fleet.isCounting = true
  fleet.run(forMs)
  const rates = fleet.members.map(({ bytes }) => (bytes * 1_000) / forMs)
  return { mean: rates.reduce((sum, rate) => sum + rate, 0) / rates.length, most: Math.max(...rates) }
}

/** Returns the most connections of any member, and the number of pairs that connected in an idle cluster. */
export const connectionCounts = (
  trial: Trial,
  forMs: number,
): { readonly most: number; readonly dialled: number } => {
  const fleet = settled(trial)
  const before = fleet.dialledCount
  fleet.run(forMs)
  return {
    most: Math.max(...fleet.members.map(({ neighbours }) => neighbours.length)),
    dialled: fleet.dialledCount - before,
  }
}

export type Alarms = {
  /** Deaths of healthy members, counted for each observer. */
  readonly ofHealthy: number
  /** Deaths of slow members, which were unresponsive for longer than the suspicion timeout. */
  readonly ofSlow: number
  /** Suspicions of healthy members. */
  readonly suspicions: number
}

export type AlarmTrial = Trial & {
  readonly forMs: number
  readonly slowShare: number
  readonly slowness: Slowness
  readonly isLifeguardOff: boolean
}

/** Counts false positives: no member fails, but some are slow, and the network loses messages. */
export const alarms = (trial: AlarmTrial): Alarms => {
  const { size, seed, lossRate, isLifeguardOff } = trial
  const fleet = new SwimFleet({
    seed,
    lossRate,
    options: isLifeguardOff ? withoutLifeguard(lan(size)) : lan(size),
    ...(isLifeguardOff ? { censor: withoutBuddies } : {}),
  })
  fleet.found(size)
  fleet.run(SETTLE_MS)
  const every = Math.round(1 / trial.slowShare)
  for (const member of fleet.members) if (member.index % every === 0) fleet.slow(member, trial.slowness)
  const counts = { ofHealthy: 0, ofSlow: 0, suspicions: 0 }
  fleet.onFact = (_, fact) => {
    if (!(fact.type === 'member-dead' || fact.type === 'member-suspect')) return
    const isSlow = fleet.byId.get(fact.member.id)?.slow != null
    if (fact.type === 'member-suspect') counts.suspicions += isSlow ? 0 : 1
    else if (isSlow) counts.ofSlow++
    else counts.ofHealthy++
  }
  fleet.run(trial.forMs)
  return counts
}

/** SWIM without Lifeguard: timeouts do not depend on the local health or on confirmations, and stalls are ignored. */
const withoutLifeguard = (options: Options): Options => ({
  ...options,
  awarenessMax: 0,
  confirmationsWanted: 0,
  suspicionMaxMs: options.suspicionMinMs,
  stallMs: 1e9,
})

/**
 * Disables Lifeguard's buddy system and nacks: drops the rumours that inform a suspect of its suspicion, and the nacks
 * of indirect probes.
 */
const withoutBuddies = (message: Message, to: NodeId): Message | null =>
  message.type === 'nack'
    ? null
    : { ...message, rumors: message.rumors.filter(({ member }) => member.id !== to) }

export const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[values.length >> 1] as number
