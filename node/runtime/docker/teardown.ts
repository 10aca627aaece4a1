/** Stops and removes containers. Idempotent: a container that is already gone, or being removed, counts as success. */
import type { Clock } from '../../async/clock.ts'
import { listContainers } from '../engine/calls.ts'
import { type Engine, EngineRefusal, failureOfRefusal, isStatus } from '../engine/client.ts'
import { isLive, LABEL } from './containers.ts'

const REMOVE_DEADLINE_MS = 60_000
/** Added to the container's grace period to form the request timeout. */
const STOP_SLACK_MS = 20_000
const POLL_MS = 250

export type Teardown = {
  /** With a grace period of 0, kills the container. */
  stop(id: string, graceMs: number): Promise<void>
  /**
   * Podman does not remove a container whose network other containers use. `users` says how to handle those: `wait`
   * until they exit, or `end` to remove them at once. Without `force`, the engine does not remove a running container.
   */
  remove(id: string, how: { readonly force: boolean; readonly users: 'wait' | 'end' }): Promise<void>
}

export const createTeardown = (engine: Engine, clock: Clock): Teardown => {
  const usersOf = (id: string) => listContainers(engine, { label: [`${LABEL.network}=${id}`] })

  const removeNow = (id: string, force: boolean): Promise<unknown> =>
    quietly(engine, 'remove a container', REMOVE_DEADLINE_MS, abortSignal =>
      engine.docker.getContainer(id).remove({ force, v: true, abortSignal } as object),
    )

  const releaseNetwork = async (id: string, users: 'wait' | 'end'): Promise<void> => {
    const untilMs = clock.monotonicMs() + REMOVE_DEADLINE_MS
    while (users === 'wait' && (await usersOf(id)).some(isLive) && clock.monotonicMs() < untilMs)
      await new Promise<void>(done => clock.after(POLL_MS, done))
    for (const user of await usersOf(id)) if (users === 'end' || !isLive(user)) await removeNow(user.Id, true)
  }

  return {
    async stop(id, graceMs) {
      // Kills first. A plain stop would send the stop signal, and some programs are fast enough to exit on it.
      if (graceMs === 0)
        await quietly(engine, 'kill a container', STOP_SLACK_MS, abortSignal =>
          engine.docker.getContainer(id).kill({ abortSignal } as object),
        )
      await quietly(engine, 'stop a container', graceMs + STOP_SLACK_MS, abortSignal =>
        engine.docker.getContainer(id).stop({ t: Math.ceil(graceMs / 1_000), abortSignal } as object),
      )
    },
    async remove(id, { force, users }) {
      try {
        await removeNow(id, force)
      } catch (thrown) {
        if (!force || !isNetworkInUse(thrown)) throw thrown
        await releaseNetwork(id, users)
        await removeNow(id, force)
      }
    },
  }
}

const isNetworkInUse = (thrown: unknown): boolean => {
  const { cause } = thrown as Error
  return cause instanceof EngineRefusal && /has dependent containers/.test(cause.message)
}

/** Ignores the statuses for already removed (404), already stopped (304) and being removed (409). */
const quietly = async (
  engine: Engine,
  what: string,
  deadlineMs: number,
  act: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> => {
  try {
    await engine.call({ what, withinMs: deadlineMs }, act)
  } catch (thrown) {
    if (!isStatus(thrown, 304, 404, 409)) throw failureOfRefusal(thrown, what)
  }
}
