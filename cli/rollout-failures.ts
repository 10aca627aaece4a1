/** The errors for a rollout whose pods do not become ready: the cause, the pods' last output, and what to try. */

import { Failure } from '../node/diagnostics/errors.ts'
import type { PodView, WorkloadView } from '../node/dialects/native/schema/api.ts'
import type { UpdateView } from '../node/dialects/native/schema/updates.ts'
import type { CommandContext } from './command.ts'
import { ENDED, isUpToDate } from './output/pod-state.ts'

/** A workload and its pods at the time of one poll. */
export type Snapshot = { readonly workload: WorkloadView; readonly pods: readonly PodView[] }

const TAIL_LINES = 5
const LOGS_TIMEOUT_MS = 2_000

/** The error for an update that the cluster has marked as failed. `printed` is the last output of a failed pod. */
export const updateFailed = (
  { name, generation }: WorkloadView,
  { state, undone, reason }: UpdateView,
  printed: readonly string[],
): Failure => {
  const output = printed.length === 0 ? [] : ['last output:', ...printed.map(line => `  ${line}`)]
  const version = undone ?? generation
  const outcome =
    undone === null
      ? 'its pods are left unchanged'
      : state === 'failed'
        ? 'the rollback also failed'
        : 'rolled back to the previous version'
  return new Failure('E_DEPLOY_FAILED', {
    message: `the update of ${name} to version ${version} failed; ${outcome}`,
    why: [reason ?? 'its pods did not become available', ...output].join('\n'),
    try:
      state === 'failed'
        ? `tutti explain ${name} · tutti rollback ${name}`
        : `tutti diff ${name}@${version} · tutti history ${name}`,
  })
}

/**
 * Fetches the last log lines of a pod, from its current or else its previous run. Empty if they are not available
 * quickly.
 */
export const lastLines = async (
  pod: string,
  { client, signal }: CommandContext,
): Promise<readonly string[]> => {
  const limited = client.with({ signal: AbortSignal.any([signal, AbortSignal.timeout(LOGS_TIMEOUT_MS)]) })
  for (const isPrevious of [false, true]) {
    const lines: string[] = []
    try {
      const options = { follow: false, tail: TAIL_LINES, container: null, isPrevious }
      for await (const { stream, line } of limited.logs([pod], options))
        if (stream !== 'gap') lines.push(line)
    } catch {
      // The failure is reported without the log lines.
    }
    if (lines.length > 0) return lines.slice(-TAIL_LINES)
  }
  return []
}

export const deployFailed = ({ workload, pods }: Snapshot, pod: PodView): Failure => {
  const { name, previous = null } = workload
  const where = pod.node === null ? '' : ` on ${pod.node}`
  const reason = pod.reason ?? `it was restarted ${pod.restarts} times and is ${pod.state}`
  const olderCount = pods.filter(
    each => each.id !== null && !isUpToDate(each, workload) && !ENDED.has(each.state),
  ).length
  const older = olderCount === 1 ? '1 old pod keeps' : `${olderCount} old pods keep`
  return new Failure('E_DEPLOY_FAILED', {
    message: `${pod.name} failed${where}${olderCount === 0 ? '' : `; the update has stopped, and ${older} running`}`,
    why: reason,
    try: `tutti logs ${pod.name} · tutti explain ${pod.name} · tutti ${previous === null ? 'rm' : 'rollback'} ${name}`,
  })
}

export const doesNotFit = (workload: WorkloadView): Failure => {
  const [first] = workload.pending
  const more = workload.pending.length - 1
  const name = `${workload.name}.${first?.slot ?? 1}`
  return new Failure('E_PLACEMENT', {
    message: `cannot schedule ${name}${more > 0 ? ` and ${more} more` : ''}`,
    ...(first === undefined ? {} : { why: first.reason }),
    try: `tutti explain ${name} · it stays pending until a node fits`,
  })
}

/**
 * Adds a hint to a placement error if the workload needs an image and no node has a container engine. Returns other
 * errors unchanged.
 */
export const withEngineHint = async (
  thrown: unknown,
  name: string,
  session: CommandContext,
): Promise<unknown> => {
  if (!(thrown instanceof Failure) || thrown.code !== 'E_PLACEMENT') return thrown
  const [workload, nodes] = await Promise.all([session.client.workload(name), session.client.nodes()]).catch(
    () => [null, []] as const,
  )
  const hasImage = workload?.spec.pod.containers.some(container => container.image !== null) === true
  if (!hasImage || nodes.length === 0 || nodes.some(node => node.runtime !== 'process')) return thrown
  return new Failure('E_PLACEMENT', {
    message: thrown.message,
    ...(thrown.why === undefined ? {} : { why: thrown.why }),
    try: 'install Docker or Podman on a node, then start the node again: an image needs a container engine',
  })
}
