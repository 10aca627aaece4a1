/**
 * `tutti chaos run`: injects faults on a schedule, and checks the cluster's guarantees. Test traffic runs throughout.
 * The run passes if no acknowledged write is lost, all user assertions hold, and all nodes recover.
 */
import { writeFileSync } from 'node:fs'
import { Failure, messageOf } from '../../../node/diagnostics/errors.ts'
import type { StatusView } from '../../../node/dialects/native/schema/api.ts'
import { FAULTS, type FaultName } from '../../../node/dialects/native/schema/chaos.ts'
import { parseAssertion } from '../../chaos/assertion.ts'
import { Checker, type Verdict } from '../../chaos/checker.ts'
import { connectAll, firstResponse, type NodeClient } from '../../chaos/node-clients.ts'
import { pick, type Random, seededRandom } from '../../chaos/random.ts'
import { buildSchedule, EVERY_MS_MIN, type Planned } from '../../chaos/schedule.ts'
import { CONFIG, pause, recordedWrites, watchAll } from '../../chaos/traffic.ts'
import { type Command, type CommandContext, option, usage } from '../../command.ts'
import { elapsed } from '../../output/time.ts'

const FOR_MS = 120_000
const EVERY_MS = 15_000
const TIMEOUT_MS = 3_000
/** How long the cluster may take to recover after the last fault. */
const RECOVERED_WITHIN_MS = 60_000
/** The default faults. Killing a container harms only its workload. `clock` is omitted: it affects only timestamps. */
const DEFAULT_FAULTS: readonly FaultName[] = ['kill', 'pause', 'cut-off', 'slow', 'kill-container']

export type ChaosReport = Verdict & {
  readonly seed: number
  readonly startedAt: string
  readonly ranMs: number
  readonly faults: readonly {
    readonly atMs: number
    readonly fault: FaultName
    readonly node: string
    readonly forMs: number
  }[]
  /** The number of scheduled faults that could not be injected. */
  readonly missedCount: number
  /** Whether all nodes recovered in time. */
  readonly isRecovered: boolean
}

const parseFaults = (names: readonly string[]): readonly FaultName[] => {
  const wrong = names.find(name => !FAULTS.includes(name as FaultName))
  if (wrong !== undefined)
    throw usage(`there is no fault "${wrong}"`, { why: `the faults are ${FAULTS.join(', ')}` })
  return names.length === 0 ? DEFAULT_FAULTS : (names as readonly FaultName[])
}

/** Chooses the node for a fault. Null if the target is the leader and no leader is known. */
const chooseTarget = async (
  { target }: Planned,
  nodes: readonly NodeClient[],
  random: Random,
): Promise<string | null> => {
  if (target === 'random') return pick(nodes, random)?.name ?? null
  return (await firstResponse(nodes, TIMEOUT_MS, client => client.status()))?.leader ?? null
}

/** Waits until all nodes of the run are alive and have quorum. Nodes that were dead before the run are ignored. */
const waitForRecovery = async (nodes: readonly NodeClient[], signal: AbortSignal): Promise<boolean> => {
  const untilMs = performance.now() + RECOVERED_WITHIN_MS
  const isHealthy = (status: StatusView | null): boolean =>
    status?.hasQuorum === true && status.nodes.alive >= nodes.length
  for (;;) {
    const statuses = await Promise.all(
      nodes.map(node => firstResponse([node], TIMEOUT_MS, client => client.status())),
    )
    if (statuses.every(isHealthy)) return true
    if (performance.now() > untilMs || signal.aborted) return false
    await pause(500, signal)
  }
}

const injectAll = async (
  planned: readonly Planned[],
  { nodes, random, startedMs, session }: Running,
): Promise<Pick<ChaosReport, 'faults' | 'missedCount'>> => {
  const faults: ChaosReport['faults'][number][] = []
  let missedCount = 0
  for (const next of planned) {
    await pause(startedMs + next.atMs - performance.now(), session.signal)
    if (session.signal.aborted) break
    const node = await chooseTarget(next, nodes, random)
    const { fault, forMs } = next.request
    const atMs = Math.round(performance.now() - startedMs)
    let why = 'there is no leader'
    const response =
      node === null
        ? null
        : await firstResponse(nodes, TIMEOUT_MS, client =>
            client
              .with({ node })
              .breakNode(next.request)
              .catch(thrown => {
                why = messageOf(thrown)
                throw thrown
              }),
          )
    if (node !== null && response !== null) faults.push({ atMs, fault, node, forMs })
    else missedCount++
    const what = `${fault} ${node ?? 'the leader'}`
    const how = response === null ? `: skipped, ${why}` : ` for ${elapsed(forMs)}`
    session.terminal.note(` ${elapsed(atMs).padStart(6)}  ${what}${how}\n`)
  }
  return { faults, missedCount }
}

type Running = {
  readonly nodes: readonly NodeClient[]
  readonly random: Random
  readonly startedMs: number
  readonly session: CommandContext
}

const successRate = ({ tries, failures }: NonNullable<Verdict['requests']>): string =>
  tries === 0 ? 'none' : `${(((tries - failures) / tries) * 100).toFixed(1)} %`

const summary = (report: ChaosReport): string => {
  const { writes, requests, elections, broken, faults, missedCount, seed, isRecovered } = report
  const lines = [
    `${faults.length} faults${missedCount === 0 ? '' : `, ${missedCount} skipped`} · seed ${seed}`,
    `writes: ${successRate(writes)} of ${writes.tries} · longest gap ${elapsed(writes.longestGapMs)} · ${writes.lost.length} acknowledged and lost`,
    ...(requests === null
      ? []
      : [
          `requests: ${successRate(requests)} of ${requests.tries} · longest gap ${elapsed(requests.longestGapMs)}`,
        ]),
    `elections: ${elections}`,
    ...Object.entries(broken).map(
      ([text, times]) => `${text}: ${times.length === 0 ? 'held' : `violated ${times.length} times`}`,
    ),
    ...(isRecovered ? [] : ['not all nodes have recovered']),
  ]
  return `${lines.join('\n')}\n`
}

export const command: Command = {
  options: [
    option('--for <duration>', 'duration of the run; default: 2m'),
    option('--every <duration>', 'interval between faults; default: 15s'),
    option('--fault <name>', `faults to inject: ${FAULTS.join(', ')}`, { isRepeatable: true }),
    option('--seed <number>', 'random seed, to reproduce a run'),
    option('--assert <text>', "invariant to check, such as 'web.healthy>=2'", { isRepeatable: true }),
    option('--load <url>', 'URL to request continuously during the run'),
    option('--report <file>', 'write the full report as JSON'),
  ],
  examples: [
    'tutti chaos run --for 2m',
    "tutti chaos run --fault kill --every 20s --assert 'web.healthy>=2' --load http://127.0.0.1:30000",
  ],
  isEndless: () => true,
  async run({ flags }, session) {
    const [forMs, everyMs] = [flags.duration('for') ?? FOR_MS, flags.duration('every') ?? EVERY_MS]
    const assertions = flags.list('assert').map(parseAssertion)
    const faults = parseFaults(flags.list('fault'))
    const [load, file] = [flags.text('load'), flags.text('report')]
    if (everyMs < EVERY_MS_MIN) throw usage(`--every must be at least ${elapsed(EVERY_MS_MIN)}`)
    if (load !== null && !/^https?:/.test(URL.parse(load)?.protocol ?? ''))
      throw usage(`--load must be an address such as http://127.0.0.1:30000, got "${load}"`)
    // Fails early if the file is not writable. Appending nothing preserves an earlier report until the run is over.
    if (file !== null) save(file, '', 'a')
    const seed = flags.whole('seed') ?? Math.floor(Math.random() * 2 ** 31)
    const random = seededRandom(seed)
    await checkAllowed(session)
    const nodes = await connectAll(session, forMs)
    // An interrupted run may have left its config behind.
    await session.client.removeConfig('config', CONFIG).catch(() => undefined)
    await session.client.putConfig('config', { name: CONFIG, create: true })
    const [startedMs, startedAt] = [performance.now(), new Date().toISOString()]
    const checker = new Checker(startedMs)
    const over = new AbortController()
    const watching = watchAll({ nodes, checker, assertions, load, signal: over.signal })
    const planned = buildSchedule({ forMs, everyMs, faults }, random)
    const injected = await injectAll(planned, { nodes, random, startedMs, session })
    await pause(startedMs + forMs - performance.now(), session.signal)
    const isRecovered = await waitForRecovery(nodes, session.signal)
    over.abort()
    await watching
    const recorded = await recordedWrites(nodes)
    if (recorded === null) throw new Failure('E_UNREACHABLE', 'no node returned its audit trail')
    const ranMs = Math.round(performance.now() - startedMs)
    const verdict = checker.verdict(recorded, performance.now())
    const report: ChaosReport = { seed, startedAt, ranMs, ...injected, isRecovered, ...verdict }
    await firstResponse(nodes, TIMEOUT_MS, client => client.removeConfig('config', CONFIG))
    await session.terminal.write(session.format === 'json' ? `${JSON.stringify(report)}\n` : summary(report))
    if (file !== null) save(file, `${JSON.stringify(report, null, 2)}\n`, 'w')
    session.signal.throwIfAborted()
    // A run without any injected fault proves nothing, so it fails.
    return report.isGood && isRecovered && report.faults.length > 0 ? 0 : 8
  },
}

/** Requires the label `chaos=allowed` on all live nodes. Runs before anything is created. */
const checkAllowed = async ({ client }: CommandContext): Promise<void> => {
  const other = (await client.nodes()).find(
    ({ state, labels }) => state === 'alive' && labels.chaos !== 'allowed',
  )
  if (other === undefined) return
  throw new Failure('E_FORBIDDEN', {
    message: `fault injection is not allowed on ${other.name}`,
    why: 'its label chaos is not "allowed"',
    try: 'on a test cluster: tutti start --label chaos=allowed',
  })
}

const save = (file: string, text: string, flag: 'a' | 'w'): void => {
  try {
    writeFileSync(file, text, { flag })
  } catch (thrown) {
    throw usage(`the report cannot be written to ${file}`, { why: messageOf(thrown) })
  }
}
