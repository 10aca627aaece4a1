/** `docker stop` and `docker restart`: they answer when the container has ended, or runs again. */

import { empty } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { Answer } from '../../../../api/requests/route.ts'
import { conflict, failureOf } from '../../../../diagnostics/errors.ts'
import type { Act, DockerDeps } from '../../deps.ts'
import type { Container } from '../containers.ts'
import { findContainer } from '../find.ts'
import { isSingle } from '../plain.ts'
import { stateOf } from '../state.ts'
import { steer } from './engine-verb.ts'
import { untilEnded } from './follow.ts'
import { problemOfStart, startContainer } from './start.ts'

export const isUp = (container: Container): boolean =>
  ['running', 'restarting', 'paused'].includes(stateOf(container))

/** A pod of another workload is replaced. `graceMs`: before SIGKILL; undefined: as the container has it. */
export const stopContainer: Act<[Container, number?]> = async (deps, request, container, graceMs) => {
  if (!isUp(container)) return empty(304)
  if (container.pod.desired === 'stopped') {
    await hurry(deps, request, container, graceMs)
    return empty()
  }
  const { containers } = deps.operations
  const index = isAlone(deps, container)
    ? await containers.stop.run(request, { name: container.pod.workload, graceMs })
    : await containers.removePod.run(request, { pod: container.pod.id, graceMs })
  await untilEnded(deps.gateway, container, { fromIndex: index, signal: request.signal })
  return empty()
}

/** The next pod goes on with the container of a plain one. */
export const restartContainer: Act<[Container, number?]> = async (deps, request, container, graceMs) => {
  if (isUp(container) && container.pod.desired === 'stopped') await hurry(deps, request, container, graceMs)
  const now = findContainer(deps.gateway.state(), container.id, request.caller)
  if (!isUp(now)) {
    await startContainer(deps, request, now)
    return empty()
  }
  const index = await deps.operations.containers.removePod.run(request, { pod: container.pod.id, graceMs })
  if (!isAlone(deps, container)) {
    await untilEnded(deps.gateway, container, { fromIndex: index, signal: request.signal })
    return empty()
  }
  const problem = await problemOfStart(deps, request, container, index)
  if (problem !== null) throw problem
  return empty()
}

/** What an engine gives containers that say nothing else. */
const GRACE_MS = 10_000

/** For a container that is stopping already, and may have a longer grace period than this request gives it. */
const hurry = async (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  graceMs = container.revision?.pod.stopGraceMs ?? GRACE_MS,
): Promise<void> => {
  if (await endsWithin(deps, request, container, graceMs)) return
  await steer(deps, request, container, { type: 'signal', signal: 'KILL' }).catch(thrown => {
    // It has just ended.
    if (failureOf(thrown).code !== 'E_CONFLICT') throw thrown
  })
  await untilEnded(deps.gateway, container, { fromIndex: deps.gateway.state().index, signal: request.signal })
}

/** False: it has not ended in that time. */
const endsWithin = async (
  { gateway, clock }: DockerDeps,
  { signal }: ApiRequest,
  container: Container,
  ms: number,
): Promise<boolean> => {
  if (ms === 0) return false
  const late = new AbortController()
  const cancel = clock.after(ms, () => late.abort())
  const options = { fromIndex: gateway.state().index, signal: AbortSignal.any([signal, late.signal]) }
  await untilEnded(gateway, container, options)
  cancel()
  return !late.signal.aborted
}

/**
 * `docker stop --signal`: another signal than the container's own. Nodes send their own when they stop a container, so this one must be
 * enough for it to end.
 */
export const stopBySignal = async (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  { signal, graceMs }: { readonly signal: string; readonly graceMs: number | undefined },
): Promise<Answer> => {
  if (!isUp(container)) return empty(304)
  if (restartsAfterEnd(deps, container))
    throw conflict({
      message: `Cannot stop container ${container.id} by ${signal}`,
      why: 'its restart policy would start it again',
      try: 'docker stop without --signal, or first docker update --restart no',
    })
  await steer(deps, request, container, { type: 'signal', signal })
  const ms = graceMs ?? container.revision?.pod.stopGraceMs ?? GRACE_MS
  return (await endsWithin(deps, request, container, ms))
    ? empty()
    : stopContainer(deps, request, container, 0)
}

/** Whether its restart policy starts it again when it ends by itself or by a signal. */
export const restartsAfterEnd = ({ gateway }: DockerDeps, { pod }: Container): boolean =>
  gateway.state().workloads.get(pod.workload)?.spec.restart.policy !== 'never'

/** It has a workload of its own, which has no other pod. */
export const isAlone = ({ gateway }: DockerDeps, { pod }: Container): boolean => {
  const workload = gateway.state().workloads.get(pod.workload)
  return workload !== undefined && isSingle(workload)
}
