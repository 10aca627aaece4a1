/** What a person is told when the pods of a write do not come up: why, what they printed, and what to try. */

import { Failure } from '../node/diagnostics/errors.ts'
import type { PodView, WorkloadView } from '../node/dialects/native/schema.ts'
import type { UpdateView } from '../node/dialects/native/updates/schema.ts'
import type { CommandContext } from './command.ts'
import { ENDED, isAsWanted } from './output/pod-state.ts'

/** A moment of the workload. */
export type Look = { readonly workload: WorkloadView; readonly pods: readonly PodView[] }

const LINES_SHOWN = 5
const LINES_WITHIN_MS = 2_000

/** The cluster has given the new version up. `printed`: by a pod that failed. */
export const updateFailed = (
  { name, generation }: WorkloadView,
  { state, undone, reason }: UpdateView,
  printed: readonly string[],
): Failure => {
  const said = printed.length === 0 ? [] : ['it printed:', ...printed.map(line => `  ${line}`)]
  const version = undone ?? generation
  const outcome =
    undone === null
      ? 'its pods stay as they are'
      : state === 'failed'
        ? 'the way back failed, too'
        : 'the version before runs again'
  return new Failure('E_DEPLOY_FAILED', {
    message: `the update of ${name} to version ${version} failed; ${outcome}`,
    why: [reason ?? 'its pods did not stay up', ...said].join('\n'),
    try:
      state === 'failed'
        ? `tutti explain ${name} · tutti rollback ${name}`
        : `tutti diff ${name}@${version} · tutti history ${name}`,
  })
}

/** What a pod printed in its last run. Empty when it cannot be had at once. */
export const lastLines = async (
  pod: string,
  { client, signal }: CommandContext,
): Promise<readonly string[]> => {
  const within = client.with({ signal: AbortSignal.any([signal, AbortSignal.timeout(LINES_WITHIN_MS)]) })
  for (const isPrevious of [false, true]) {
    const lines: string[] = []
    try {
      const options = { follow: false, tail: LINES_SHOWN, container: null, isPrevious }
      for await (const { stream, line } of within.logs([pod], options)) if (stream !== 'gap') lines.push(line)
    } catch {
      // The failure is told without them.
    }
    if (lines.length > 0) return lines.slice(-LINES_SHOWN)
  }
  return []
}

export const deployFailed = ({ workload, pods }: Look, pod: PodView): Failure => {
  const { name, previous = null } = workload
  const where = pod.node === null ? '' : ` on ${pod.node}`
  const reason = pod.reason ?? `it was restarted ${pod.restarts} times and is ${pod.state}`
  const olderCount = pods.filter(
    each => each.id !== null && !isAsWanted(each, workload) && !ENDED.has(each.state),
  ).length
  const older = olderCount === 1 ? '1 pod runs' : `${olderCount} pods run`
  return new Failure('E_DEPLOY_FAILED', {
    message: `${pod.name} failed${where}${olderCount === 0 ? '' : `; the update has stopped, and ${older} on as before`}`,
    why: reason,
    try: `tutti logs ${pod.name} · tutti explain ${pod.name} · tutti ${previous === null ? 'rm' : 'rollback'} ${name}`,
  })
}

export const doesNotFit = (workload: WorkloadView): Failure => {
  const [first] = workload.pending
  const more = workload.pending.length - 1
  const name = `${workload.name}.${first?.slot ?? 1}`
  return new Failure('E_PLACEMENT', {
    message: `no node can take ${name}${more > 0 ? ` and ${more} more` : ''}`,
    ...(first === undefined ? {} : { why: first.reason }),
    try: `tutti explain ${name} · it stays wanted and is placed when a node fits`,
  })
}

/** The failure to place a workload, with the cure where every node lacks an engine; as it was in all other cases. */
export const withEngineCure = async (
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
