/** Creates and starts containers. A container that the engine fails to start is removed. */
import type { ContainerCreateOptions } from 'dockerode'
import { Failure, failureOf } from '../../diagnostics/errors.ts'
import { inspectContainer } from '../engine/calls.ts'
import { type Engine, EngineRefusal, failureOfRefusal, isInitMissing, isNameTaken } from '../engine/client.ts'
import type { KnownEngine } from './engine-info.ts'
import type { Teardown } from './teardown.ts'

const START_DEADLINE_MS = 60_000

export type Launcher = {
  /** Returns the container ID. Throws E_NAME_IN_USE if another container has the name. */
  create(name: string, wanted: ContainerCreateOptions): Promise<string>
  /**
   * Awaits `ready` before the start. With `isKept`, the container stays after a failed start. `subject` names it in
   * messages, such as `web.2`.
   */
  start(
    id: string,
    subject: string,
    options?: { readonly ready?: Promise<unknown>; readonly isKept?: boolean },
  ): Promise<void>
}

export const createLauncher = (engine: Engine, teardown: Teardown): Launcher => ({
  async create(name, options) {
    try {
      const container = await engine.call(
        { what: 'create a container', withinMs: START_DEADLINE_MS },
        abortSignal => {
          // The name and body are passed separately. Otherwise dockerode would also put the whole body into the query
          // string.
          const parts = { _query: { name }, _body: options, abortSignal }
          return engine.docker.createContainer(parts as unknown as ContainerCreateOptions)
        },
      )
      return container.id
    } catch (thrown) {
      if (!isNameTaken(thrown)) throw failureOfRefusal(thrown, `create ${name}`)
      throw new Failure('E_NAME_IN_USE', {
        message: `A container named ${name} exists already and is not this pod's.`,
        why: (thrown as Error).message,
        try: `docker rm -f ${name}`,
      })
    }
  },

  async start(id, subject, { ready, isKept = false } = {}) {
    try {
      await ready
      await engine.call({ what: 'start a container', withinMs: START_DEADLINE_MS }, abortSignal =>
        engine.docker.getContainer(id).start({ abortSignal }),
      )
    } catch (thrown) {
      const failure = failureOfRefusal(thrown, `start ${subject}`)
      if (isKept && thrown instanceof EngineRefusal && !isInitMissing(thrown))
        throw await withExitCode(engine, id, failure)
      // If the engine did not respond, it may have started the container, so the container is not removed.
      if (!(isKept && !isInitMissing(thrown)) && failureOf(failure).code !== 'E_RUNTIME_UNAVAILABLE')
        await teardown.remove(id, { force: true, users: 'end' })
      throw failure
    }
  },
})

/** Adds the exit code that the engine recorded: 127 for a missing command, 126 for one that is not executable. */
const withExitCode = async (engine: Engine, id: string, refusal: Error): Promise<Failure> => {
  const { State } = await inspectContainer(engine, id)
  const { code, message, why, facts, cause } = failureOf(refusal)
  const text = { message, ...(why === undefined ? {} : { why }) }
  return new Failure(code, text, { facts: { ...facts, container: id, exitCode: State.ExitCode }, cause })
}

/**
 * Retries without an init if the engine has none. An engine reports that only when a container requests an init, at
 * creation or at start.
 */
export const withInitFallback = async <T>(abilities: KnownEngine, act: () => Promise<T>): Promise<T> => {
  try {
    return await act()
  } catch (thrown) {
    if (!abilities.hasInit || !isInitMissing((thrown as Error).cause)) throw thrown
    abilities.hasInit = false
    return act()
  }
}
