/**
 * Compares three Tutti nodes with three etcd nodes, on loopback and with fsync. Closed-loop clients write to all nodes
 * through the public API on Unix sockets. The clusters alternate for two rounds. Each round measures every client
 * count, then failovers. If etcd is not installed, the baselines are this disk's fsync rate and the minimum election
 * timeout.
 */
import { loadavg } from 'node:os'
import { defaultOptions } from '../../raft/index.ts'
import { type Contender, VALUE_BYTES } from './contender.ts'
import { etcdVersion, startEtcd } from './etcd.ts'
import { failOver, medianOf } from './failover.ts'
import { diskFloor } from './floor.ts'
import { type Load, type LoadSummary, load, summarize } from './load.ts'
import { type BenchOptions, type Report, type Row, rowOf } from './row.ts'
import { startTutti } from './tutti.ts'

const ROUNDS = 2
const TRIALS = 20
/**
 * Both clusters get the same unmeasured warm-up, because V8 optimises the code during the first 10,000 writes or so.
 */
const WARM_UP = { clients: 256, ms: 8_000 } as const
const ELECTION_MS = defaultOptions(1).electionTicksMin

type Measured = { readonly loads: Map<number, Load[]>; readonly failoversMs: number[] }

export const benchRaft = async (options: BenchOptions, report: Report): Promise<void> => {
  const version = etcdVersion()
  const loadBefore = loadavg()[0] ?? Number.NaN
  const peer = version === null ? 'this disk (etcd is not installed)' : `etcd ${version}, gRPC`
  report.note(
    `ours: 3 nodes, POST /tutti/v1/workloads; peer: ${peer}; ${VALUE_BYTES}-byte values, all with fsync`,
    `${ROUNDS} rounds each of ${options.seconds} s, one generator in one process, unix sockets, load average before: ${loadBefore.toFixed(1)}`,
  )
  const [ours, theirs] = [emptyMeasured(), emptyMeasured()]
  for (let round = 1; round <= ROUNDS; round++) {
    const logOf = (name: string) => (text: string) => report.progress(`round ${round}, ${name}: ${text}`)
    await runRound(startTutti, options, ours, logOf('Tutti'))
    if (version !== null) await runRound(startEtcd, options, theirs, logOf('etcd'))
    else await runDiskRound(options, theirs)
  }
  // Each row combines all rounds, so none is complete earlier.
  report.rows(...loadRows(ours, theirs), ...failoverRows(ours, theirs))
}

const emptyMeasured = (): Measured => ({ loads: new Map(), failoversMs: [] })

const runRound = async (
  start: () => Promise<Contender>,
  { clients, seconds, trials }: BenchOptions,
  measured: Measured,
  log: (text: string) => void,
): Promise<void> => {
  log('starting and warming up')
  const contender = await start()
  try {
    await contender.settledLeader()
    if (clients.length > 0) await load(contender, WARM_UP.clients, WARM_UP.ms)
    for (const count of clients) {
      const result = await load(contender, count, seconds * 1_000)
      record(measured, count, result)
      log(`${summarize([result]).perSecond.toFixed(0)} commits/s with ${count} clients`)
    }
    log('failovers')
    for (let trial = 0; trial < (trials ?? TRIALS) / ROUNDS; trial++)
      measured.failoversMs.push(await failOver(contender))
  } finally {
    await contender.stop()
  }
}

const runDiskRound = async ({ clients, seconds }: BenchOptions, measured: Measured): Promise<void> => {
  for (const count of clients) record(measured, count, diskFloor(seconds * 1_000))
  measured.failoversMs.push(ELECTION_MS)
}

const record = ({ loads }: Measured, clients: number, result: Load): void => {
  loads.set(clients, [...(loads.get(clients) ?? []), result])
}

const loadRows = (ours: Measured, theirs: Measured): readonly Row[] => {
  const all = [...ours.loads].map(([clients, rounds]) => ({
    clients,
    our: summarize(rounds),
    their: summarize(theirs.loads.get(clients) ?? []),
  }))
  const rows = (name: string, of: (figures: LoadSummary) => number): readonly Row[] =>
    all.map(({ clients, our, their }) => rowOf(name, clients, of(our), of(their)))
  return [
    ...rows('commits/s', figures => figures.perSecond),
    ...rows('p99 ms', figures => figures.p99Ms),
    ...rows('µs/write, nodes', figures => figures.nodeMicros),
    ...rows('µs/write, generator', figures => figures.ownMicros),
  ]
}

const failoverRows = (ours: Measured, theirs: Measured): readonly Row[] =>
  ours.failoversMs.length === 0
    ? []
    : [
        rowOf('failover ms', 1, medianOf(ours.failoversMs), medianOf(theirs.failoversMs)),
        rowOf('failover ms, slowest', 1, Math.max(...ours.failoversMs), Math.max(...theirs.failoversMs)),
      ]
