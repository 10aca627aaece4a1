/**
 * Counts false positives of the failure detector in a simulated cluster of 100 members. Five members are slow by two
 * seconds, and 10 % of the messages are lost. The baseline is SWIM without Lifeguard. Slow members do not count as
 * healthy, because they are unresponsive for longer than the suspicion timeout.
 */
import { availableParallelism } from 'node:os'
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads'
import { type Alarms, type AlarmTrial, alarms } from '../harness/fleet/trials.ts'
import { type BenchOptions, type Report, rowOf } from './row.ts'

const MEMBERS = 100
const HOUR_MS = 3_600_000
/** Each seed simulates a quarter of an hour, with its own slow members and kind of slowness. */
const HOURS_PER_SEED = 0.25
const QUICK_HOURS_PER_SEED = 0.05
const KINDS = ['late', 'standing'] as const
/** Plain SWIM has many false positives, so a fraction of the simulated time is enough to measure it. */
const PEER_SHARE = 0.1

export const benchFalseAlarms = async ({ days, isQuick }: BenchOptions, report: Report): Promise<void> => {
  const hours = isQuick ? QUICK_HOURS_PER_SEED : HOURS_PER_SEED
  const daysOf = (seeds: number): number => (seeds * hours * MEMBERS) / 24
  const seeds = Math.max(KINDS.length, Math.round((days * 24) / MEMBERS / hours))
  const peerSeeds = Math.max(KINDS.length, Math.round(seeds * PEER_SHARE))
  const ours = await sumOf(seeds, { hours, isLifeguardOff: false }, report)
  const peer = await sumOf(peerSeeds, { hours, isLifeguardOff: true }, report)
  const row = (name: string, count: (sum: Alarms) => number) =>
    rowOf(`${name} / node-day`, MEMBERS, count(ours) / daysOf(seeds), count(peer) / daysOf(peerSeeds))
  report.note(
    `${daysOf(seeds).toFixed(1)} simulated node-days: ${MEMBERS} members, 5 % of them slow by 2 s, 10 % of all messages lost`,
    `healthy members declared dead: ${ours.ofHealthy}`,
    `peer: ${daysOf(peerSeeds).toFixed(1)} node-days without Lifeguard: ${peer.ofHealthy}. Verdicts are counted at each observer`,
  )
  report.rows(
    row('healthy declared dead', sum => sum.ofHealthy),
    row('slow declared dead', sum => sum.ofSlow),
    row('healthy suspected', sum => sum.suspicions),
  )
}

type Settings = { readonly hours: number; readonly isLifeguardOff: boolean }

/** Sums the results of all seeds, with one worker thread per CPU. */
const sumOf = async (seeds: number, settings: Settings, report: Report): Promise<Alarms> => {
  const sum = { ofHealthy: 0, ofSlow: 0, suspicions: 0 }
  let next = 0
  const take = async (): Promise<void> => {
    for (let seed = next++; seed < seeds; seed = next++) {
      const found = await inWorker(trialOf(seed, settings))
      for (const name of ['ofHealthy', 'ofSlow', 'suspicions'] as const) sum[name] += found[name]
      const kind = `${KINDS[seed % KINDS.length]}${settings.isLifeguardOff ? ', no Lifeguard' : ''}`
      report.progress(
        `seed ${seed} (${kind}): ${found.ofHealthy} healthy and ${found.ofSlow} slow declared dead`,
      )
    }
  }
  await Promise.all(Array.from({ length: availableParallelism() }, take))
  return sum
}

const trialOf = (seed: number, { hours, isLifeguardOff }: Settings): AlarmTrial => ({
  size: MEMBERS,
  seed,
  lossRate: 0.1,
  forMs: hours * HOUR_MS,
  slowShare: 0.05,
  slowness: { kind: KINDS[seed % KINDS.length] as 'late' | 'standing', ms: 2_000 },
  isLifeguardOff,
})

const inWorker = (trial: AlarmTrial): Promise<Alarms> =>
  new Promise((resolve, reject) => {
    const worker = new Worker(new URL(import.meta.url), { workerData: trial })
    worker.once('message', resolve)
    worker.once('error', reject)
  })

if (!isMainThread) parentPort?.postMessage(alarms(workerData as AlarmTrial))
