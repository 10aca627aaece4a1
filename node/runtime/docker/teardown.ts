/** Stops and removals. What is gone already, or on its way out, is as it was wanted. */
import type { Clock } from '../../async/clock.ts'
import { listContainers } from '../engine/calls.ts'
import { type Engine, EngineRefusal, failureOfRefusal, isStatus } from '../engine/client.ts'
import { isLive, LABEL } from './containers.ts'

const REMOVE_DEADLINE_MS = 60_000
/** Beyond the grace that a container is given to end. */
const STOP_SLACK_MS = 20_000
const POLL_MS = 250

export type Endings = {
  /** Without a grace it is killed. */
  stop(id: string, graceMs: number): Promise<void>
  /**
   * `users`: Podman removes no container whose network others use. `wait`: they are about to end by themselves; `end`: they
   * are removed as well. Without `force` the engine refuses when the container runs.
   */
  remove(id: string, how: { readonly force: boolean; readonly users: 'wait' | 'end' }): Promise<void>
}

export const createEndings = (engine: Engine, clock: Clock): Endings => {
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
      // The engine would send the stop signal first, and some programs are fast enough to end by it.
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

/** Gone already (404), ended already (304), being removed (409). */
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
