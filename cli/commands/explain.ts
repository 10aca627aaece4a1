/** `tutti explain`: explains the state and placement of a pod, workload or node, or the meaning of an error code. */
import { nearest } from '../../node/api/manifests/nearest.ts'
import { ERRORS, type ErrorCode, hasCode } from '../../node/diagnostics/errors.ts'
import type { ExplainView, PodView, WorkloadView } from '../../node/dialects/native/schema/api.ts'
import { podHealth, podState, workloadCondition } from '../../node/dialects/native/schema/conditions.ts'
import { argument, type Command, type CommandContext, usage } from '../command.ts'
import { errorCodes, meaningOf } from '../output/codes.ts'
import { escapeLine, escapeLog, escapeText } from '../output/escape.ts'
import { type Column, printOne } from '../output/list.ts'
import { table } from '../output/table.ts'
import { clock } from '../output/time.ts'
import { podFilter } from '../target.ts'

const OUTPUT_LINES = 10
/** The timeout for fetching logs, so that a slow node does not delay the explanation. */
const OUTPUT_MS_MAX = 5_000

type Candidate = ExplainView['decisions'][number]['candidates'][number]

const partsText = (parts: Readonly<Record<string, number>>): string =>
  Object.entries(parts)
    .map(([name, part]) => `${name} ${part.toFixed(2)}`)
    .join(', ')

const columns: readonly Column<Candidate>[] = [
  { title: 'CANDIDATE', cell: candidate => candidate.name },
  { title: 'SCORE', cell: candidate => candidate.score?.toFixed(2) ?? null },
  { title: 'WHY', cell: candidate => candidate.refusal ?? partsText(candidate.parts), as: 'text' },
]

const isCode = (target: string): target is ErrorCode => Object.hasOwn(ERRORS, target)

const explainCode = async (code: ErrorCode, session: CommandContext): Promise<void> => {
  const { means, try: advice } = meaningOf(code)
  const { exit, status } = ERRORS[code]
  const lines = [
    `${code}  (exit ${exit}, HTTP ${status})`,
    means,
    ...(advice === null ? [] : [`try: ${advice}`]),
  ]
  await printOne({ code, means, try: advice, exit, status }, code, () => lines, session)
}

/** The pods that the explanation is about. */
const fetchPods = async (
  { target, decisions }: ExplainView,
  { client }: CommandContext,
): Promise<readonly PodView[]> => {
  const pods = await client.pods({ all: decisions[0]?.podId === target })
  const matching = pods.filter(podFilter([target], pods))
  return matching.length > 0 ? matching : pods.filter(({ node }) => node === target)
}

/** Resolves with undefined if the target is a pod or a node. */
const fetchWorkload = (
  { target }: ExplainView,
  { client }: CommandContext,
): Promise<WorkloadView | undefined> =>
  client.workload(target).catch(thrown => {
    if (hasCode(thrown, 'E_NOT_FOUND', 'E_INVALID')) return undefined
    throw thrown
  })

const isCrashing = (pod: PodView): boolean =>
  !pod.isNodeDead && (['restarting', 'failed'].includes(podState(pod)) || (pod.failures ?? 0) > 0)

/**
 * Fetches the last output of the first crashing pod, from before its last exit. Empty if no pod is crashing, or its
 * node does not respond.
 */
const fetchLastOutput = async (
  pods: readonly PodView[],
  session: CommandContext,
): Promise<readonly string[]> => {
  const pod = pods.find(isCrashing)
  if (!pod?.id) return []
  const crashed =
    pod.containers.find(({ exitCode }) => (exitCode ?? 0) !== 0) ??
    pod.containers.find(({ restarts = 0 }) => restarts > 0)
  const client = session.client.with({
    signal: AbortSignal.any([session.signal, AbortSignal.timeout(OUTPUT_MS_MAX)]),
  })
  const options = { follow: false, tail: OUTPUT_LINES, container: crashed?.name ?? null, isPrevious: true }
  const logs = await Array.fromAsync(client.logs([pod.id], options)).catch(() => [])
  const { style } = session
  const lines = logs.filter(({ stream }) => stream !== 'gap').slice(-OUTPUT_LINES)
  if (lines.length === 0) return []
  return [
    style.paint('bold', `The last output of ${escapeLine(pod.name)}:`),
    ...lines.map(({ line }) => `  ${style.gutter} ${escapeLog(line, false)}`),
    '',
  ]
}

/** The state, and the health if that is a problem: `running, unhealthy`. */
const describeState = (pod: PodView): string => {
  const health = podHealth(pod)
  return health === null || health === 'healthy' ? podState(pod) : `${podState(pod)}, ${health}`
}

const formatExplanation = (
  view: ExplainView,
  workload: WorkloadView | undefined,
  pods: readonly PodView[],
  { style, terminal }: CommandContext,
): readonly string[] => {
  const states = new Map(pods.map(pod => [pod.id, describeState(pod)]))
  const lines = view.sentences.map(escapeText)
  if (workload !== undefined) lines.push(escapeText(`Its state is: ${workloadCondition(workload)}.`))
  for (const decision of view.decisions) {
    const head = `${decision.pod} → ${decision.node} at ${clock(decision.at)}, index ${decision.index}: ${decision.cause}`
    lines.push('', style.paint('bold', escapeText(head)))
    lines.push(
      escapeText(
        `strategy ${decision.strategy}, ${decision.consideredCount} ${decision.consideredCount === 1 ? 'node' : 'nodes'} considered, now ${states.get(decision.podId) ?? (decision.state === 'succeeded' ? 'completed' : decision.state)}`,
      ),
    )
    lines.push(...table(columns, decision.candidates, { style, widthMax: terminal.columns() }))
  }
  return lines
}

export const command: Command = {
  arguments: [argument('target', 'web, web.2, a pod id, node/ash, or E_…', 'one', { completes: 'target' })],
  examples: ['tutti explain web.2', 'tutti explain E_NO_QUORUM'],
  async run({ args: [target = ''] }, session) {
    if (isCode(target)) {
      await explainCode(target, session)
    } else if (target.startsWith('E_')) {
      const guess = nearest(target, errorCodes())
      throw usage(
        `there is no error code ${target}`,
        guess === null ? {} : { why: `did you mean ${guess}?`, try: `tutti explain ${guess}` },
      )
    } else {
      const view = await session.client.explain(target.replace(/^node\//, ''))
      const isForPeople = session.format === 'table' || session.format === 'wide'
      const pods = isForPeople ? await fetchPods(view, session) : []
      const workload = isForPeople ? await fetchWorkload(view, session) : undefined
      const output = await fetchLastOutput(
        pods.filter(({ node }) => node !== view.target),
        session,
      )
      await printOne(
        view,
        view.target,
        () => [...output, ...formatExplanation(view, workload, pods, session)],
        session,
      )
    }
  },
}
