/** Exec and attach sessions with a container. */
import type { Clock } from '../../../async/clock.ts'
import { inspectContainer, resizeTerminal } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'
import type { Session, SessionRequest } from '../../session.ts'
import { isRetained } from '../containers.ts'
import { fetchCurrentRun } from '../runs.ts'
import { attachStream } from './attach-stream.ts'
import { connectionSession } from './connection.ts'
import type { EarlyOutput } from './early-output.ts'

type RequestOf<Type> = Extract<SessionRequest, { type: Type }>
type Options = { readonly clock: Clock; readonly signal: AbortSignal }

/** The engine has no API to stop the command. After `close` it continues without input, as after `docker exec`. */
export const openCommand = async (
  engine: Engine,
  containerId: string,
  request: RequestOf<'exec'>,
  options: Options,
): Promise<Session> => {
  const { command, env, user, workingDir, tty, privileged = false } = request
  const execution = await engine.call('prepare a command', abortSignal =>
    engine.docker.getContainer(containerId).exec({
      Cmd: [...command],
      Env: Object.entries(env).map(([name, value]) => `${name}=${value}`),
      ...(user === undefined ? {} : { User: user }),
      ...(workingDir === undefined ? {} : { WorkingDir: workingDir }),
      Tty: tty,
      Privileged: privileged,
      AttachStdin: true,
      AttachStdout: true,
      AttachStderr: true,
      abortSignal,
    }),
  )
  const { input, output } = await engine.duplex('run a command', abortSignal =>
    execution.start({ hijack: true, stdin: true, Tty: tty, abortSignal } as object),
  )
  return connectionSession({
    ...options,
    input,
    output,
    tty,
    resize: size =>
      engine.call('resize a terminal', abortSignal =>
        execution.resize({ ...size, abortSignal } as typeof size),
      ),
    async exit() {
      const { ExitCode, Running } = await engine.call('get an exit code', abortSignal =>
        execution.inspect({ abortSignal }),
      )
      return { code: ExitCode, isRunning: Running }
    },
  })
}

/**
 * The start of the current run, in seconds as the engine expects. This excludes the earlier runs of a kept (restarted)
 * container.
 */
const sinceOf = async (engine: Engine, containerId: string): Promise<string> =>
  ((await fetchCurrentRun(engine, containerId)).fromMs / 1_000).toFixed(3)

/**
 * Follows the log instead if the container has no stdin or has exited. An attach to a container that is just exiting
 * would hang forever.
 */
export const attachTo = async (
  engine: Engine,
  containerId: string,
  { fromStart }: RequestOf<'attach'>,
  options: Options & { readonly early: EarlyOutput },
): Promise<Session> => {
  const container = engine.docker.getContainer(containerId)
  const inspect = () => inspectContainer(engine, containerId)
  const { Config, State } = await inspect()
  const takesInput = Config.OpenStdin && State.Running
  const isKeptOne = isRetained(Config.Labels)
  const early = fromStart ? options.early.take(containerId) : null
  const openLog = async () => {
    const since = isKeptOne && fromStart ? { since: await sinceOf(engine, containerId) } : {}
    const query = { follow: true, stdout: true, stderr: true, tail: fromStart ? 'all' : 0, ...since }
    return engine.stream('read logs', abortSignal =>
      container.logs({ ...query, abortSignal } as object as { follow: true }),
    )
  }
  const attach = (streams: 'all' | 'input') => {
    const hasEarlierRuns = isKeptOne && Date.parse(State.FinishedAt) > 0
    const isFromStart = fromStart && streams === 'all' && !hasEarlierRuns
    return attachStream(engine, containerId, { isFromStart, streams })
  }
  const { input, output } =
    early !== null
      ? { input: takesInput ? (await attach('input')).input : null, output: early }
      : takesInput
        ? await attach('all')
        : { input: null, output: await openLog() }
  return connectionSession({
    ...options,
    input,
    output,
    tty: Config.Tty,
    resize: size => resizeTerminal(engine, containerId, size),
    async exit() {
      const { State: now } = await inspect()
      return { code: now.ExitCode, isRunning: now.Running }
    },
  })
}
