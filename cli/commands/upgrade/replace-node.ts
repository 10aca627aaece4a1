/** Installs a package on the machine of one node, and waits until the cluster is as healthy as before. */
import { setTimeout as pause } from 'node:timers/promises'
import { Failure, messageOf } from '../../../node/diagnostics/errors.ts'
import type { StatusView } from '../../../node/dialects/native/schema.ts'
import type { Client } from '../../client/client.ts'
import { escapeText } from '../../output/escape.ts'
import { type Machine, runOn } from './machine.ts'
import { clusterProblems, type Problems, podProblems, worsened } from './problems.ts'

export type Replacement = {
  readonly machine: Machine
  readonly script: string
  /** Of the package. */
  readonly path: string
  readonly client: Client
  readonly signal: AbortSignal
  readonly withinMs: number
}

const POLL_MS = 500
/** A node that restarts may accept a request and never answer it. */
const ANSWER_WITHIN_MS = 10_000
/** A new version may start and crash soon afterwards. */
const STEADY_MS = 3_000

/** Throws E_DEPLOY_FAILED when the package can't be installed, or with what is worse at the end of the time. */
export const replaceNode = async (replacement: Replacement): Promise<void> => {
  const { machine, client, signal } = replacement
  // A node that is down gets another version too. The others tell how things are then.
  const before = await look(replacement).catch(() => lookFrom(client))
  const startedMs = performance.now()
  await runOn(machine, replacement.script, { input: replacement.path, signal })
  await untilRestarted(replacement, startedMs)
  await untilAsBefore(replacement, before)
}

type Look = { readonly status: StatusView; readonly problems: Problems }

/** As the node itself sees it. */
const look = ({ client, machine, signal }: Replacement): Promise<Look> =>
  lookFrom(
    client.with({
      node: machine.node,
      signal: AbortSignal.any([signal, AbortSignal.timeout(ANSWER_WITHIN_MS)]),
    }),
  )

const lookFrom = async (client: Client): Promise<Look> => {
  const [status, cluster, pods] = await Promise.all([
    client.status(),
    clusterProblems(client),
    podProblems(client),
  ])
  return { status, problems: new Map([...cluster, ...pods]) }
}

/** Asks until the answer is null, which is the end, or until the time is over: then the last answer is the reason of E_DEPLOY_FAILED. */
const until = async (
  { signal, withinMs }: Replacement,
  what: string,
  ask: () => Promise<string | null>,
): Promise<void> => {
  const deadlineMs = performance.now() + withinMs
  for (;;) {
    const problem = await ask().catch(messageOf)
    signal.throwIfAborted()
    if (problem === null) return
    if (performance.now() > deadlineMs)
      throw new Failure('E_DEPLOY_FAILED', { message: what, why: `${what}:\n${escapeText(problem)}` })
    await pause(POLL_MS, undefined, { signal })
  }
}

const untilRestarted = (replacement: Replacement, startedMs: number): Promise<void> =>
  until(replacement, `${replacement.machine.node} does not come back`, async () => {
    const { status } = await look(replacement)
    return status.uptimeMs < performance.now() - startedMs ? null : 'its program was not restarted'
  })

const untilAsBefore = async (replacement: Replacement, before: Look): Promise<void> => {
  let wellSinceMs: number | null = null
  await until(replacement, 'the cluster is worse than before', async () => {
    const now = await look(replacement).catch(thrown => {
      wellSinceMs = null
      throw thrown
    })
    const worse = [...worsened(before.problems, now.problems)]
    if (!now.status.hasQuorum) worse.push('it has no quorum')
    if (now.status.index < before.status.index) worse.push(`${replacement.machine.node} lacks entries`)
    if (now.status.voters.length < before.status.voters.length) worse.push('it has fewer voters')
    if (worse.length > 0) {
      wellSinceMs = null
      return worse.join('\n')
    }
    wellSinceMs ??= performance.now()
    return performance.now() - wellSinceMs >= STEADY_MS ? null : 'it has been well for a moment only'
  })
}
