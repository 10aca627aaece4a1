/** Stops, restarts or removes the workloads of a project in the order of their dependencies. */
import { setTimeout as pause } from 'node:timers/promises'
import { hasCode } from '../../../node/diagnostics/errors.ts'
import type { WorkloadView } from '../../../node/dialects/native/schema/api.ts'
import { inNamespace, isOneOff, namespaceOf, STOP_GRACE_MS } from '../../../scheduler/index.ts'
import type { Call, CommandContext } from '../../command.ts'
import { escapeLine } from '../../output/escape.ts'
import { ENDED } from '../../output/pod-state.ts'
import { report, type Written, waitForAll } from '../../output/report.ts'

export type ProjectAction = 'stop' | 'restart' | 'remove'

/**
 * `written` holds the results that are not reported yet. Table formats report each stage immediately; machine-readable
 * formats get one document at the end.
 */
export type ProjectOutcome = { readonly code: number; readonly written: readonly Written[] }

const POLL_MS = 200
/** Extra time beyond a pod's grace period, for draining its connections and reporting its exit. */
const STOP_SLACK_MS = 20_000

/** Each stage depends only on earlier ones. Workloads that depend on each other share the last stage. */
const groupIntoStages = (workloads: readonly WorkloadView[]): readonly (readonly WorkloadView[])[] => {
  const stages: (readonly WorkloadView[])[] = []
  const left = new Map(workloads.map(workload => [workload.name, workload]))
  while (left.size > 0) {
    const free = [...left.values()].filter(
      ({ name, spec }) => !spec.dependsOn?.some(other => left.has(inNamespace(namespaceOf(name), other))),
    )
    const stage = free.length > 0 ? free : [...left.values()]
    for (const { name } of stage) left.delete(name)
    stages.push(stage)
  }
  return stages
}

/**
 * Whether the action applies to the workload. A completed batch is not run again, but a batch that `stop` interrupted
 * is.
 */
const isAffected = ({ spec, stopped, batch, template }: WorkloadView, action: ProjectAction): boolean => {
  if (action === 'remove' || spec.kind !== 'batch') return true
  if (action === 'restart') return stopped && !isOneOff(spec.pod)
  return Boolean(template) || (batch?.state ?? 'running') === 'running'
}

/** Dependents stop first and start last. Each stage is awaited, unless `--detach` is given. */
export const changeProject = async (
  action: ProjectAction,
  workloads: readonly WorkloadView[],
  { flags }: Call,
  session: CommandContext,
): Promise<ProjectOutcome> => {
  const affected = new Set(workloads.filter(workload => isAffected(workload, action)))
  const stages = groupIntoStages(workloads).map(stage => stage.filter(workload => affected.has(workload)))
  const mustSucceed = new Set(
    workloads.flatMap(({ name, spec }) =>
      (spec.dependsOnSuccess ?? []).map(other => inNamespace(namespaceOf(name), other)),
    ),
  )
  const isForPeople = session.format === 'table' || session.format === 'wide'
  const unreported: Written[] = []
  for (const stage of action === 'restart' ? stages : stages.toReversed()) {
    const written: Written[] = []
    for (const { name } of stage) {
      try {
        written.push({ name, result: await session.client[action](name), mustSucceed: mustSucceed.has(name) })
      } catch (thrown) {
        // The workload may be gone already: a run is removed with its schedule, and a one-off command when its
        // client exits.
        if (!hasCode(thrown, 'E_NOT_FOUND')) throw thrown
      }
    }
    if (isForPeople) await report(written, session)
    else unreported.push(...written)
    if (flags.is('detach')) continue
    if (action !== 'restart') await waitForStop(stage, session)
    const code = action === 'restart' ? await waitForAll(written, session) : 0
    if (code !== 0) return { code, written: unreported }
  }
  return { code: 0, written: unreported }
}

/**
 * Waits for the stage's pods to stop, with a timeout, so that one stuck pod does not keep the rest of the project
 * running.
 */
const waitForStop = async (stage: readonly WorkloadView[], session: CommandContext): Promise<void> => {
  const names = new Set(stage.map(({ name }) => name))
  const graceMs = Math.max(0, ...stage.map(({ spec }) => spec.pod.stopGraceMs ?? STOP_GRACE_MS))
  const untilMs = performance.now() + graceMs + STOP_SLACK_MS
  while (names.size > 0) {
    const live = (await session.client.pods()).filter(
      pod => names.has(pod.workload) && pod.id !== null && !ENDED.has(pod.state) && !pod.isNodeDead,
    )
    if (live.length === 0) return
    if (performance.now() > untilMs)
      return session.terminal.note(`still stopping: ${escapeLine(live.map(pod => pod.name).join(', '))}\n`)
    await pause(POLL_MS, undefined, { signal: session.signal })
  }
}
