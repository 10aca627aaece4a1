/** `tutti chaos run`: breaks nodes for a while, and judges how the cluster bears it. */
import { writeFileSync } from 'node:fs'
import { Failure, messageOf } from '../../../node/diagnostics/errors.ts'
import { FAULTS, type FaultName } from '../../../node/dialects/native/chaos/schema.ts'
import type { StatusView } from '../../../node/dialects/native/schema.ts'
import { parseAssertion } from '../../chaos/assertion.ts'
import { type Dice, diceOf, pick } from '../../chaos/dice.ts'
import { Judge, type Verdict } from '../../chaos/judge.ts'
import { firstAnswer, type Reached, reachAll } from '../../chaos/reach.ts'
import { EVERY_MS_MIN, type Planned, scheduleOf } from '../../chaos/schedule.ts'
import { CONFIG, pause, recordedWrites, watchAll } from '../../chaos/watch.ts'
import { type Command, type CommandContext, option, usage } from '../../command.ts'
import { elapsed } from '../../output/time.ts'

const FOR_MS = 120_000
const EVERY_MS = 15_000
const ANSWER_MS = 3_000
/** After the last fault, until all is as before. */
const RECOVERED_WITHIN_MS = 60_000
/** Killing containers harms only the workload itself, and a wrong clock only its times. */
const USUAL: readonly FaultName[] = ['kill', 'pause', 'cut-off', 'slow', 'kill-container']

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
  /** Faults whose turn came, and that no node has made. */
  readonly missedCount: number
  /** Whether all nodes were back in time. */
  readonly isRecovered: boolean
}

const faultsOf = (names: readonly string[]): readonly FaultName[] => {
  const wrong = names.find(name => !FAULTS.includes(name as FaultName))
  if (wrong !== undefined)
    throw usage(`there is no fault "${wrong}"`, { why: `there are ${FAULTS.join(', ')}` })
  return names.length === 0 ? USUAL : (names as readonly FaultName[])
}

/** Null: nobody knows a leader now. */
const targetOf = async (
  { target }: Planned,
  nodes: readonly Reached[],
  dice: Dice,
): Promise<string | null> => {
  if (target === 'random') return pick(nodes, dice)?.name ?? null
  return (await firstAnswer(nodes, ANSWER_MS, client => client.status()))?.leader ?? null
}

/** Whether all nodes of the run are back. Others may have been dead before. */
const recovered = async (nodes: readonly Reached[], signal: AbortSignal): Promise<boolean> => {
  const untilMs = performance.now() + RECOVERED_WITHIN_MS
  const isWhole = (status: StatusView | null): boolean =>
    status?.hasQuorum === true && status.nodes.alive >= nodes.length
  for (;;) {
    const answers = await Promise.all(
      nodes.map(node => firstAnswer([node], ANSWER_MS, client => client.status())),
    )
    if (answers.every(isWhole)) return true
    if (performance.now() > untilMs || signal.aborted) return false
    await pause(500, signal)
  }
}

const inflictAll = async (
  planned: readonly Planned[],
  { nodes, dice, startedMs, session }: Running,
): Promise<Pick<ChaosReport, 'faults' | 'missedCount'>> => {
  const faults: ChaosReport['faults'][number][] = []
  let missedCount = 0
  for (const next of planned) {
    await pause(startedMs + next.atMs - performance.now(), session.signal)
    if (session.signal.aborted) break
    const node = await targetOf(next, nodes, dice)
    const { fault, forMs } = next.request
    const atMs = Math.round(performance.now() - startedMs)
    let why = 'nobody leads now'
    const told =
      node === null
        ? null
        : await firstAnswer(nodes, ANSWER_MS, client =>
            client
              .with({ node })
              .breakNode(next.request)
              .catch(thrown => {
                why = messageOf(thrown)
                throw thrown
              }),
          )
    if (node !== null && told !== null) faults.push({ atMs, fault, node, forMs })
    else missedCount++
    const what = `${fault} ${node ?? 'the leader'}`
    const how = told === null ? `: not done, ${why}` : ` for ${elapsed(forMs)}`
    session.terminal.note(` ${elapsed(atMs).padStart(6)}  ${what}${how}\n`)
  }
  return { faults, missedCount }
}

type Running = {
  readonly nodes: readonly Reached[]
  readonly dice: Dice
  readonly startedMs: number
  readonly session: CommandContext
}

const share = ({ tries, failures }: Verdict['writes'] | NonNullable<Verdict['requests']>): string =>
  tries === 0 ? 'none' : `${(((tries - failures) / tries) * 100).toFixed(1)} %`

const summary = (report: ChaosReport): string => {
  const { writes, requests, elections, broken, faults, missedCount, seed, isRecovered } = report
  const lines = [
    `${faults.length} faults${missedCount === 0 ? '' : `, ${missedCount} not done`} · seed ${seed}`,
    `writes: ${share(writes)} of ${writes.tries} · longest gap ${elapsed(writes.longestGapMs)} · ${writes.lost.length} acknowledged and lost`,
    ...(requests === null
      ? []
      : [
          `requests: ${share(requests)} of ${requests.tries} · longest gap ${elapsed(requests.longestGapMs)}`,
        ]),
    `elections: ${elections}`,
    ...Object.entries(broken).map(
      ([text, times]) => `${text}: ${times.length === 0 ? 'held' : `broken ${times.length} times`}`,
    ),
    ...(isRecovered ? [] : ['not all nodes are back']),
  ]
  return `${lines.join('\n')}\n`
}

export const command: Command = {
  options: [
    option('--for <duration>', 'how long; default: 2m'),
    option('--every <duration>', 'a fault begins each time; default: 15s'),
    option('--fault <name>', `only these: ${FAULTS.join(', ')}`, { isRepeatable: true }),
    option('--seed <number>', 'repeats the faults of a run'),
    option('--assert <text>', "such as 'web.healthy>=2'", { isRepeatable: true }),
    option('--load <url>', 'an address of the cluster that is asked all the time'),
    option('--report <file>', 'write the whole report as JSON'),
  ],
  examples: [
    'tutti chaos run --for 2m',
    "tutti chaos run --fault kill --every 20s --assert 'web.healthy>=2' --load http://127.0.0.1:30000",
  ],
  isEndless: () => true,
  async run({ flags }, session) {
    const [forMs, everyMs] = [flags.duration('for') ?? FOR_MS, flags.duration('every') ?? EVERY_MS]
    const assertions = flags.list('assert').map(parseAssertion)
    const faults = faultsOf(flags.list('fault'))
    const [load, file] = [flags.text('load'), flags.text('report')]
    if (everyMs < EVERY_MS_MIN) throw usage(`--every must be at least ${elapsed(EVERY_MS_MIN)}`)
    if (load !== null && !/^https?:/.test(URL.parse(load)?.protocol ?? ''))
      throw usage(`--load must be an address such as http://127.0.0.1:30000, got "${load}"`)
    // Known now, not after the run. An earlier report stays until then.
    if (file !== null) save(file, '', 'a')
    const seed = flags.whole('seed') ?? Math.floor(Math.random() * 2 ** 31)
    const dice = diceOf(seed)
    await checkAllowed(session)
    const nodes = await reachAll(session, forMs)
    // One may be left of a run that was ended.
    await session.client.removeConfig('config', CONFIG).catch(() => undefined)
    await session.client.putConfig('config', { name: CONFIG, create: true })
    const [startedMs, startedAt] = [performance.now(), new Date().toISOString()]
    const judge = new Judge(startedMs)
    const over = new AbortController()
    const watching = watchAll({ nodes, judge, assertions, load, signal: over.signal })
    const inflicted = await inflictAll(scheduleOf({ forMs, everyMs, faults }, dice), {
      nodes,
      dice,
      startedMs,
      session,
    })
    await pause(startedMs + forMs - performance.now(), session.signal)
    const isRecovered = await recovered(nodes, session.signal)
    over.abort()
    await watching
    const recorded = await recordedWrites(nodes)
    if (recorded === null) throw new Failure('E_UNREACHABLE', 'no node tells which writes it has')
    const ranMs = Math.round(performance.now() - startedMs)
    const verdict = judge.verdict(recorded, performance.now())
    const report: ChaosReport = { seed, startedAt, ranMs, ...inflicted, isRecovered, ...verdict }
    await firstAnswer(nodes, ANSWER_MS, client => client.removeConfig('config', CONFIG))
    await session.terminal.write(session.format === 'json' ? `${JSON.stringify(report)}\n` : summary(report))
    if (file !== null) save(file, `${JSON.stringify(report, null, 2)}\n`, 'w')
    session.signal.throwIfAborted()
    // A cluster that nothing has broken is not proven.
    return report.isGood && isRecovered && report.faults.length > 0 ? 0 : 8
  },
}

/** Before a token is made and anything else happens. */
const checkAllowed = async ({ client }: CommandContext): Promise<void> => {
  const other = (await client.nodes()).find(
    ({ state, labels }) => state === 'alive' && labels.chaos !== 'allowed',
  )
  if (other === undefined) return
  throw new Failure('E_FORBIDDEN', {
    message: `nothing may be broken on ${other.name}`,
    why: 'its label chaos is not "allowed"',
    try: 'on a cluster that nobody needs: tutti start --label chaos=allowed',
  })
}

const save = (file: string, text: string, flag: 'a' | 'w'): void => {
  try {
    writeFileSync(file, text, { flag })
  } catch (thrown) {
    throw usage(`the report cannot be written to ${file}`, { why: messageOf(thrown) })
  }
}
