/** A container with tools beside a running one: it sees that one's network and processes, and is removed with its session. */
import { randomUUID } from 'node:crypto'
import type { ContainerCreateOptions } from 'dockerode'
import type { Clock } from '../../../async/clock.ts'
import { inspectContainer, listContainers, resizeTerminal } from '../../engine/calls.ts'
import type { Engine } from '../../engine/client.ts'
import type { ContainerKey } from '../../runtime.ts'
import type { Session, SessionRequest } from '../../session.ts'
import { withCleanup } from '../../sessions/readers.ts'
import { LABEL } from '../containers.ts'
import type { Images } from '../images/store.ts'
import { createLauncher } from '../launch.ts'
import { createEndings, type Endings } from '../teardown.ts'
import { attachStream } from './attach-stream.ts'
import { connectionSession } from './connection.ts'

type DebugRequest = Extract<SessionRequest, { readonly type: 'debug' }>

type Options = {
  readonly key: ContainerKey
  readonly images: Pick<Images, 'ensure' | 'referenceOf'>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** Timers take no more than 24 days. */
const SESSION_MS_MAX = 20 * 86_400_000
const PIDS_MAX = 4_096
/** Has the node as its value. */
const DEBUG_LABEL = 'tutti.debug'

/** The containers of this program. Others of its node have lost their session. */
const present = new Set<string>()

/** Throws E_IMAGE_MISSING and E_COMMAND_INVALID like the start of a pod. */
export const openDebug = async (
  engine: Engine,
  containerId: string,
  request: DebugRequest,
  { key, images, clock, signal }: Options,
): Promise<Session> => {
  const endings = createEndings(engine, clock)
  const launcher = createLauncher(engine, endings)
  const owner = `${key.cluster}/${key.node}`
  await removeLost(engine, endings, owner)
  await images.ensure({ image: request.image }, { signal, progress: () => undefined, revision: null })
  const { HostConfig } = await inspectContainer(engine, containerId)
  const name = `tutti-debug-${randomUUID()}`
  present.add(name)
  const id = await launcher.create(name, {
    ...optionsOf(containerId, request, { seesHost: HostConfig.PidMode === 'host' }),
    Image: await images.referenceOf({ image: request.image }),
    // The empty label overrides that of the image, which could otherwise pass for a container of a pod.
    Labels: { [DEBUG_LABEL]: owner, [LABEL.network]: containerId, [LABEL.cluster]: '' },
  })
  const container = engine.docker.getContainer(id)
  const remove = (): void => {
    signal.removeEventListener('abort', remove)
    // The engine may be gone: the next session tries again.
    void endings
      .remove(id, { force: true, users: 'end' })
      .catch(() => undefined)
      .then(() => present.delete(name))
  }
  signal.addEventListener('abort', remove, { once: true })
  try {
    const { input, output } = await attachStream(engine, id, { isFromStart: false })
    const ended = engine.call({ what: 'await an end', withinMs: SESSION_MS_MAX }, abortSignal =>
      container.wait({ condition: 'next-exit', abortSignal } as object),
    )
    ended.catch(() => undefined)
    await launcher.start(id, `a container beside ${key.podName}`)
    const session = connectionSession({
      input,
      output,
      tty: request.tty,
      clock,
      signal,
      resize: size => resizeTerminal(engine, id, size),
      exit: async () => ({ code: (await ended).StatusCode as number, isRunning: false }),
    })
    return withCleanup(session, remove)
  } catch (thrown) {
    remove()
    throw thrown
  }
}

/** `seesHost`: to trace the processes of the machine would be to own it. */
const optionsOf = (
  containerId: string,
  { command, env, tty }: DebugRequest,
  { seesHost }: { readonly seesHost: boolean },
): ContainerCreateOptions => ({
  ...(command.length === 0 ? {} : { Entrypoint: [], Cmd: [...command] }),
  Env: Object.entries(env).map(([name, value]) => `${name}=${value}`),
  Tty: tty,
  OpenStdin: true,
  StdinOnce: true,
  AttachStdin: true,
  AttachStdout: true,
  AttachStderr: true,
  HostConfig: {
    NetworkMode: `container:${containerId}`,
    PidMode: seesHost ? 'host' : `container:${containerId}`,
    CapAdd: seesHost ? [] : ['SYS_PTRACE'],
    SecurityOpt: ['no-new-privileges'],
    PidsLimit: PIDS_MAX,
    LogConfig: { Type: 'none', Config: {} },
  },
})

const removeLost = async (engine: Engine, endings: Endings, owner: string): Promise<void> => {
  const found = await listContainers(engine, { label: [`${DEBUG_LABEL}=${owner}`] })
  for (const { Id, Names } of found)
    if (!Names.some(name => present.has(name.replace(/^\//, ''))))
      await endings.remove(Id, { force: true, users: 'end' })
}
