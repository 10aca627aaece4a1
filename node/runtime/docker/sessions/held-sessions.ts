/**
 * Sessions with one-off commands, attached before the container starts and held for the first client, so that the
 * client gets every byte. The engine's log is no substitute: it rotates, it replaces invalid UTF-8, and an exited
 * container is removed at once with its pod's volumes.
 */
import type { Clock } from '../../../async/clock.ts'
import { inspectContainer, resizeTerminal } from '../../engine/calls.ts'
import { type Engine, onStatus } from '../../engine/client.ts'
import type { ContainerKey, ContainerRun } from '../../runtime.ts'
import type { Session, SessionRequest } from '../../session.ts'
import { idOf } from '../containers.ts'
import { attachStream } from './attach-stream.ts'
import { connectionSession } from './connection.ts'

/**
 * The client attaches once the start is committed to the Raft log. Until then, a command that has filled the buffers
 * blocks.
 */
const HELD_MS = 120_000

export type HeldSessions = {
  /** Must be called before the container starts. */
  hold(run: ContainerRun, containerId: string): Promise<void>
  /** Returns null if no session is held for this request. */
  take(key: ContainerKey, request: SessionRequest, signal: AbortSignal): Promise<Session> | null
}

export const createHeldSessions = (engine: Engine, clock: Clock): HeldSessions => {
  const held = new Map<string, { take(signal: AbortSignal): Session; drop(): void }>()

  /** The code is null if the container was removed. The pod's record in the cluster state still has it. */
  const fetchExit = async (id: string) => {
    const found = await inspectContainer(engine, id).catch(onStatus([404], null))
    return { code: found?.State.ExitCode ?? null, isRunning: found?.State.Running ?? false }
  }

  return {
    async hold({ key, spec }, id) {
      const streams = spec.stdin === undefined ? 'output' : 'all'
      const { input, output } = await attachStream(engine, id, { isFromStart: false, streams })
      output.on('error', () => undefined)
      const forget = (): void => {
        cancel()
        held.delete(idOf(key))
      }
      const drop = (): void => {
        forget()
        output.destroy()
      }
      const cancel = clock.after(HELD_MS, drop)
      const take = (signal: AbortSignal): Session => {
        forget()
        return connectionSession({
          input: spec.stdin === undefined ? null : input,
          output,
          tty: spec.tty === true,
          clock,
          signal,
          resize: size => resizeTerminal(engine, id, size),
          exit: () => fetchExit(id),
        })
      }
      held.get(idOf(key))?.drop()
      held.set(idOf(key), { take, drop })
    },
    take(key, request, signal) {
      const found = request.type === 'attach' && request.fromStart ? held.get(idOf(key)) : undefined
      return found === undefined ? null : Promise.resolve(found.take(signal))
    },
  }
}
