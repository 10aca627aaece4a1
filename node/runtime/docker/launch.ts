/** Makes containers and starts them. What the engine refuses to start leaves nothing behind. */
import type { ContainerCreateOptions } from 'dockerode'
import { Failure, failureOf } from '../../diagnostics/errors.ts'
import { inspectContainer } from '../engine/calls.ts'
import { type Engine, EngineRefusal, failureOfRefusal, isInitMissing, isNameTaken } from '../engine/client.ts'
import type { KnownEngine } from './engine-info.ts'
import type { Endings } from './teardown.ts'

const START_DEADLINE_MS = 60_000

export type Launcher = {
  /** Returns the id. Throws E_NAME_IN_USE when another container has the name. */
  create(name: string, wanted: ContainerCreateOptions): Promise<string>
  /** `ready` must hold before the start. `isKept`: it stays after a refusal. `subject`: for messages, `web.2`. */
  start(
    id: string,
    subject: string,
    options?: { readonly ready?: Promise<unknown>; readonly isKept?: boolean },
  ): Promise<void>
}

export const createLauncher = (engine: Engine, endings: Endings): Launcher => ({
  async create(name, wanted) {
    try {
      const container = await engine.call(
        { what: 'create a container', withinMs: START_DEADLINE_MS },
        abortSignal => {
          // Name and body apart: the library would put the whole body into the address as well.
          const parts = { _query: { name }, _body: wanted, abortSignal }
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
      // An engine that did not answer may have started it.
      if (!(isKept && !isInitMissing(thrown)) && failureOf(failure).code !== 'E_RUNTIME_UNAVAILABLE')
        await endings.remove(id, { force: true, users: 'end' })
      throw failure
    }
  },
})

/** As the engine keeps it: 127 for a command that is missing, 126 for one that cannot be executed. */
const withExitCode = async (engine: Engine, id: string, refusal: Error): Promise<Failure> => {
  const { State } = await inspectContainer(engine, id)
  const { code, message, why, facts, cause } = failureOf(refusal)
  const text = { message, ...(why === undefined ? {} : { why }) }
  return new Failure(code, text, { facts: { ...facts, container: id, exitCode: State.ExitCode }, cause })
}

/** Some engines lack the init that passes signals on. They tell at the creation or at the start, and only once asked for it. */
export const withInitIfThere = async <T>(abilities: KnownEngine, act: () => Promise<T>): Promise<T> => {
  try {
    return await act()
  } catch (thrown) {
    if (!abilities.hasInit || !isInitMissing((thrown as Error).cause)) throw thrown
    abilities.hasInit = false
    return act()
  }
}
