/**
 * Swarm testing: a profile fixes some of what a seed would draw, so that most of its seeds exercise one subsystem. A bug that one mixed
 * seed in fifty finds is then found by one in a few. Profiles use the same kinds of faults and writes as mixed seeds.
 */
import type { Prng } from '../../harness/prng.ts'
import { drawElectionFaults, type Fault, type Window } from '../faults/faults.ts'
import type { WriteMix } from '../writes.ts'
import { type Features, IMAGES_MAX, NO_FEATURES } from './features.ts'
import type { WorldOptions } from './world.ts'

type Settings = 'machineCount' | 'snapshotEntries' | 'diskFactor' | 'directLearnersMax' | 'votersMax'

/** The seed draws whatever is absent. */
export type Profile = {
  readonly isElectionTest?: boolean
  readonly world?: Partial<Pick<WorldOptions, Settings | 'features' | 'writeMix'>>
  /** The mean time between two writes. */
  readonly paceMs?: number
  /** The mean time between two operations of a register client. */
  readonly registerPaceMs?: number
  readonly drawFaults?: (rng: Prng, window: Window) => readonly Fault[]
}

const PLAIN_WRITES: WriteMix = { hasRoles: false, hasStorage: false, hasConfigs: false }
const PLAIN = { features: NO_FEATURES, writeMix: PLAIN_WRITES } as const

const throughout = ({ fromMs, toMs }: Window) => ({ atMs: fromMs, forMs: toMs - fromMs })

const drawHunts = (rng: Prng, window: Window): readonly Fault[] =>
  drawElectionFaults(rng, window).filter(({ type }) => type !== 'regroup')

/** Draws `count` faults of one kind at random times. */
const drawRepeated = (rng: Prng, window: Window, count: number, draw: (atMs: number) => Fault): Fault[] =>
  Array.from({ length: count }, () => draw(rng.between(window.fromMs, window.toMs - 1_000)))

const reconfiguring = (machineCount: number): Profile => ({
  isElectionTest: true,
  world: { ...PLAIN, machineCount, votersMax: 5, directLearnersMax: 8 },
  drawFaults: (rng, window) => [
    ...drawHunts(rng, window),
    { ...throughout(window), type: 'regroup', paceMs: rng.between(50, 200) },
  ],
})

/** Three machines, and `count` faults of one kind. */
const repeating = (count: number, draw: (rng: Prng, atMs: number) => Fault): Profile => ({
  isElectionTest: false,
  world: { ...PLAIN, machineCount: 3 },
  drawFaults: (rng, window) => drawRepeated(rng, window, count, atMs => draw(rng, atMs)),
})

/** Three healthy machines with a busy client. Only their containers fail. */
const pods = (features: Partial<Features>, writeMix: Partial<WriteMix> = {}): Profile => ({
  isElectionTest: false,
  world: {
    machineCount: 3,
    features: { ...NO_FEATURES, ...features },
    writeMix: { ...PLAIN_WRITES, ...writeMix },
  },
  paceMs: 100,
  drawFaults: (rng, window) =>
    drawRepeated(rng, window, 20, atMs => ({
      type: 'container',
      atMs,
      forMs: 0,
      machine: rng.between(0, 2),
    })),
})

export const PROFILES = {
  mixed: {},
  /** Leaders are taken down all the time. */
  elections: {
    isElectionTest: true,
    world: { ...PLAIN, machineCount: 3, votersMax: 5 },
    drawFaults: drawHunts,
  },
  /** Like `elections`, with many writes in flight when a log is truncated. */
  'slow-disks': {
    isElectionTest: true,
    world: { ...PLAIN, machineCount: 3, votersMax: 5, diskFactor: 20 },
    drawFaults: (rng, window) => [
      ...drawHunts(rng, window),
      ...drawRepeated(rng, window, 10, atMs => ({
        type: 'slow-disk',
        atMs,
        forMs: 2_000,
        machine: rng.between(0, 2),
        factor: 10,
      })),
    ],
  },
  /** Like `elections`, while two learners get the log through relays. */
  relays: {
    isElectionTest: true,
    world: { ...PLAIN, machineCount: 5, votersMax: 3, directLearnersMax: 0 },
    drawFaults: drawHunts,
  },
  /** Like `elections`, while the voter set changes constantly. */
  reconfiguration: reconfiguring(5),
  /** With three machines, a deposed leader soon leads again. */
  'small-reconfiguration': reconfiguring(3),
  /** Logs are compacted often, and machines fail at that moment. */
  snapshots: {
    isElectionTest: false,
    world: { ...PLAIN, machineCount: 3, snapshotEntries: 20 },
    paceMs: 50,
    drawFaults: (rng, window) => [
      {
        ...throughout(window),
        type: 'strike',
        moment: 'compaction',
        isPowerCut: rng.chance(0.5),
        rate: 0.5,
        awayMsMax: 200,
      },
    ],
  },
  /** Machines are partitioned long enough to be declared dead, and then return. */
  partitions: repeating(4, (rng, atMs) => ({
    type: 'partition',
    atMs,
    forMs: rng.between(1_000, 6_000),
    group: [rng.between(0, 2)],
    withLeader: false,
    isOneWay: false,
  })),
  /** Daemons are killed, declared dead, and started again. */
  restarts: repeating(4, (rng, atMs) => ({
    type: 'kill',
    atMs,
    forMs: rng.between(1_000, 6_000),
    machine: rng.between(0, 2),
  })),
  /** Daemons are paused while their machines stay up. */
  stalls: repeating(4, (rng, atMs) => ({
    type: 'pause',
    atMs,
    forMs: rng.between(2_000, 8_000),
    machine: rng.between(0, 2),
    isSuspended: false,
  })),
  /** Leaders are suspended until they are replaced, and wake up believing that they lead. */
  'stalled-leaders': repeating(10, (rng, atMs) => ({
    type: 'pause',
    atMs,
    forMs: rng.between(800, 2_500),
    machine: 'leader',
    isSuspended: true,
  })),
  /** Clients read and write the registers in quick succession, while followers lag behind. */
  registers: {
    isElectionTest: false,
    world: { ...PLAIN, machineCount: 3 },
    paceMs: 1_000,
    registerPaceMs: 30,
    drawFaults: (_, window) => [
      { ...throughout(window), type: 'network', dropRate: 0.05, duplicateRate: 0, delayMsMax: 40 },
    ],
  },
  'init-containers': pods({}, { hasRoles: true }),
  storage: pods({}, { hasStorage: true }),
  'volume-moves': pods({ hasVolumeMoves: true }),
  /** Uses few writes, because any workload update gives its pods the current config and would mask the bug. */
  configs: { ...pods({}, { hasConfigs: true }), paceMs: 500, drawFaults: () => [] },
  secrets: pods({ hasSecrets: true }),
  services: pods({ hasServices: true }),
  'small-disks': pods({ imagesMax: IMAGES_MAX }),
} as const satisfies Readonly<Record<string, Profile>>

export type ProfileName = keyof typeof PROFILES

export const isProfileName = (name: string): name is ProfileName => Object.hasOwn(PROFILES, name)
