/** `docker stop` and `docker restart`. They respond once the container has exited or is running again. */

import { empty } from '../../../../api/requests/reply.ts'
import type { ApiRequest } from '../../../../api/requests/request.ts'
import type { RouteResult } from '../../../../api/requests/route.ts'
import { conflict, failureOf } from '../../../../diagnostics/errors.ts'
import type { Container } from '../../model/containers.ts'
import { findContainer } from '../../model/find.ts'
import { isSingle } from '../../model/plain.ts'
import { stateOf } from '../../model/state.ts'
import type { Act, DockerDeps } from '../../protocol/deps.ts'
import { sendControl } from './engine-verb.ts'
import { awaitStart, startContainer } from './start.ts'
import { untilEnded } from './watch.ts'

export const isUp = (container: Container): boolean =>
  ['running', 'restarting', 'paused'].includes(stateOf(container))

/**
 * Stopping a pod of a multi-pod workload replaces the pod. `graceMs` is the time until SIGKILL, and defaults to the
 * container's own setting.
 */
export const stopContainer: Act<[Container, number?]> = async (deps, request, container, graceMs) => {
  if (!isUp(container)) return empty(304)
  if (container.pod.desired === 'stopped') {
    await expediteStop(deps, request, container, graceMs)
    return empty()
  }
  const { containers } = deps.operations
  const index = isAlone(deps, container)
    ? await containers.stop.run(request, { name: container.pod.workload, graceMs })
    : await containers.removePod.run(request, { pod: container.pod.id, graceMs })
  await untilEnded(deps.gateway, container, { fromIndex: index, signal: request.signal })
  return empty()
}

/**
 * Restarts by replacing the pod. For a plain container (one from `docker create`), the new pod reuses the engine's
 * container.
 */
export const restartContainer: Act<[Container, number?]> = async (deps, request, container, graceMs) => {
  if (isUp(container) && container.pod.desired === 'stopped')
    await expediteStop(deps, request, container, graceMs)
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
  const problem = await awaitStart(deps, request, container, index)
  if (problem !== null) throw problem
  return empty()
}

/** Docker's default grace period. */
const GRACE_MS = 10_000

/** Enforces this request's grace period on a container that is already stopping, possibly with a longer one. */
const expediteStop = async (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  graceMs = container.revision?.pod.stopGraceMs ?? GRACE_MS,
): Promise<void> => {
  if (await exitsWithin(deps, request, container, graceMs)) return
  await sendControl(deps, request, container, { type: 'signal', signal: 'KILL' }).catch(thrown => {
    // E_CONFLICT means that the container has just exited.
    if (failureOf(thrown).code !== 'E_CONFLICT') throw thrown
  })
  await untilEnded(deps.gateway, container, { fromIndex: deps.gateway.state().index, signal: request.signal })
}

/** Returns whether the container exits within `ms`. */
const exitsWithin = async (
  { gateway, clock }: DockerDeps,
  { signal }: ApiRequest,
  container: Container,
  ms: number,
): Promise<boolean> => {
  if (ms === 0) return false
  const timeout = new AbortController()
  const cancel = clock.after(ms, () => timeout.abort())
  const options = { fromIndex: gateway.state().index, signal: AbortSignal.any([signal, timeout.signal]) }
  await untilEnded(gateway, container, options)
  cancel()
  return !timeout.signal.aborted
}

/**
 * `docker stop --signal` with a signal other than the container's stop signal. A regular stop always sends the stop
 * signal, so this sends the requested signal directly, and kills the container after the grace period.
 */
export const stopBySignal = async (
  deps: DockerDeps,
  request: ApiRequest,
  container: Container,
  { signal, graceMs }: { readonly signal: string; readonly graceMs: number | undefined },
): Promise<RouteResult> => {
  if (!isUp(container)) return empty(304)
  if (restartsAfterEnd(deps, container))
    throw conflict({
      message: `Cannot stop container ${container.id} by ${signal}`,
      why: 'its restart policy would start it again',
      try: 'docker stop without --signal, or first docker update --restart no',
    })
  await sendControl(deps, request, container, { type: 'signal', signal })
  const ms = graceMs ?? container.revision?.pod.stopGraceMs ?? GRACE_MS
  return (await exitsWithin(deps, request, container, ms))
    ? empty()
    : stopContainer(deps, request, container, 0)
}

/** Whether the restart policy restarts the container after it exits or is killed by a signal. */
export const restartsAfterEnd = ({ gateway }: DockerDeps, { pod }: Container): boolean =>
  gateway.state().workloads.get(pod.workload)?.spec.restart.policy !== 'never'

/** Whether the container is its workload's only pod. */
export const isAlone = ({ gateway }: DockerDeps, { pod }: Container): boolean => {
  const workload = gateway.state().workloads.get(pod.workload)
  return workload !== undefined && isSingle(workload)
}
