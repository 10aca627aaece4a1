/** `docker kill`, and the classification of signals. */
import { constants } from 'node:os'
import { empty } from '../../../../api/requests/reply.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import type { Container } from '../../model/containers.ts'
import type { Act } from '../../protocol/deps.ts'
import { byEngine } from './engine-verb.ts'
import { isAlone, isUp, restartsAfterEnd, stopContainer } from './stop.ts'

/** Effectively unlimited, so that a process that survives the signal keeps running. */
const GRACE_MS = 24 * 3_600_000

/**
 * As in Docker, SIGKILL and the container's stop signal mark the container as stopped, so the restart policy does not
 * restart it. Other signals are only delivered, because they can mean anything, such as "reload the configuration".
 */
export const killContainer: Act<[Container]> = async (deps, request, container) => {
  const signal = request.query.signal || 'KILL'
  if (!isUp(container))
    throw conflict(`Cannot kill container: ${container.name}: Container ${container.id} is not running`)
  const isStopping = container.pod.desired === 'stopped'
  if (isKill(signal) && !isStopping) {
    await stopContainer(deps, request, container, 0)
    return empty()
  }
  const isFinal = isStopSignal(signal, container) && restartsAfterEnd(deps, container)
  if (isFinal && !isStopping && isAlone(deps, container)) {
    await deps.operations.containers.stop.run(request, { name: container.pod.workload, graceMs: GRACE_MS })
    return empty()
  }
  return byEngine(deps, request, container, 'kill', { signal: [signal] })
}

const NUMBERS: Readonly<Record<string, number>> = constants.signals

/** Parses `SIGTERM`, `term` or `15`. Returns undefined for an unknown name, which is left to the engine. */
const parseSignal = (text: string): number | undefined =>
  /^\d+$/.test(text) ? Number(text) : NUMBERS[text.toUpperCase().replace(/^(?!SIG)/, 'SIG')]

const isKill = (signal: string): boolean => parseSignal(signal) === constants.signals.SIGKILL

/** Whether `signal` is the one that `docker stop` sends to this container. */
export const isStopSignal = (signal: string, { spec }: Pick<Container, 'spec'>): boolean => {
  const number = parseSignal(signal)
  return number !== undefined && number === parseSignal(spec?.stopSignal ?? 'SIGTERM')
}
