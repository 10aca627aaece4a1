/** `docker kill`, and what a signal means to a container. */
import { constants } from 'node:os'
import { empty } from '../../../../api/requests/reply.ts'
import { conflict } from '../../../../diagnostics/errors.ts'
import type { Act } from '../../deps.ts'
import type { Container } from '../containers.ts'
import { byEngine } from './engine-verb.ts'
import { isAlone, isUp, restartsAfterEnd, stopContainer } from './stop.ts'

/** A program that does not end by the signal runs on. */
const GRACE_MS = 24 * 3_600_000

/**
 * As on an engine, the restart policy does not start again what SIGKILL or the container's own stop signal ends: it counts as stopped.
 * Other signals can mean anything, such as "read your files again".
 */
export const killContainer: Act<[Container]> = async (deps, request, container) => {
  const signal = request.query.signal || 'KILL'
  if (!isUp(container))
    throw conflict(`Cannot kill container: ${container.name}: Container ${container.id} is not running`)
  const isAsked = container.pod.desired === 'stopped'
  if (isKill(signal) && !isAsked) {
    await stopContainer(deps, request, container, 0)
    return empty()
  }
  const isFinal = isStopSignal(signal, container) && restartsAfterEnd(deps, container)
  if (isFinal && !isAsked && isAlone(deps, container)) {
    await deps.operations.containers.stop.run(request, { name: container.pod.workload, graceMs: GRACE_MS })
    return empty()
  }
  return byEngine(deps, request, container, 'kill', { signal: [signal] })
}

const NUMBERS: Readonly<Record<string, number>> = constants.signals

/** `SIGTERM`, `term` and `15` are the same. Undefined: the name is unknown here, and the engine decides. */
const numberOf = (text: string): number | undefined =>
  /^\d+$/.test(text) ? Number(text) : NUMBERS[text.toUpperCase().replace(/^(?!SIG)/, 'SIG')]

const isKill = (signal: string): boolean => numberOf(signal) === constants.signals.SIGKILL

/** By which `docker stop` asks the container to end. */
export const isStopSignal = (signal: string, { spec }: Pick<Container, 'spec'>): boolean => {
  const number = numberOf(signal)
  return number !== undefined && number === numberOf(spec?.stopSignal ?? 'SIGTERM')
}
