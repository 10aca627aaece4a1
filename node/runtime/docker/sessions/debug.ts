/**
 * An ephemeral debug container. It shares a running container's network and PID namespaces, and is removed when its
 * session closes.
 */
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
import { createTeardown, type Teardown } from '../teardown.ts'
import { attachStream } from './attach-stream.ts'
import { connectionSession } from './connection.ts'

type DebugRequest = Extract<SessionRequest, { readonly type: 'debug' }>

type Options = {
  readonly key: ContainerKey
  readonly images: Pick<Images, 'ensure' | 'referenceOf'>
  readonly clock: Clock
  readonly signal: AbortSignal
}

/** Timers cannot exceed 24 days. */
const SESSION_MS_MAX = 20 * 86_400_000
const PIDS_MAX = 4_096
/** The label's value identifies the node that owns the container. */
const DEBUG_LABEL = 'tutti.debug'

/** The names of this daemon's debug containers. Any other debug container of this node is an orphan. */
const active = new Set<string>()

/** Throws E_IMAGE_MISSING and E_COMMAND_INVALID, as the start of a pod does. */
export const openDebug = async (
  engine: Engine,
  containerId: string,
  request: DebugRequest,
  { key, images, clock, signal }: Options,
): Promise<Session> => {
  const teardown = createTeardown(engine, clock)
  const launcher = createLauncher(engine, teardown)
  const owner = `${key.cluster}/${key.node}`
  await removeOrphans(engine, teardown, owner)
  await images.ensure({ image: request.image }, { signal, progress: () => undefined, revision: null })
  const { HostConfig } = await inspectContainer(engine, containerId)
  const name = `tutti-debug-${randomUUID()}`
  active.add(name)
  const id = await launcher.create(name, {
    ...optionsOf(containerId, request, { seesHost: HostConfig.PidMode === 'host' }),
    Image: await images.referenceOf({ image: request.image }),
    // The empty cluster label overrides the image's, which could otherwise make this look like a pod's container.
    Labels: { [DEBUG_LABEL]: owner, [LABEL.network]: containerId, [LABEL.cluster]: '' },
  })
  const container = engine.docker.getContainer(id)
  const remove = (): void => {
    signal.removeEventListener('abort', remove)
    // The engine may be down. The next debug session then removes the orphan.
    void teardown
      .remove(id, { force: true, users: 'end' })
      .catch(() => undefined)
      .then(() => active.delete(name))
  }
  signal.addEventListener('abort', remove, { once: true })
  try {
    const { input, output } = await attachStream(engine, id, { isFromStart: false })
    const ended = engine.call({ what: 'wait for a container', withinMs: SESSION_MS_MAX }, abortSignal =>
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

/**
 * With `seesHost` (the host's PID namespace), SYS_PTRACE is withheld, because tracing host processes would give control
 * of the machine.
 */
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

const removeOrphans = async (engine: Engine, teardown: Teardown, owner: string): Promise<void> => {
  const found = await listContainers(engine, { label: [`${DEBUG_LABEL}=${owner}`] })
  for (const { Id, Names } of found)
    if (!Names.some(name => active.has(name.replace(/^\//, ''))))
      await teardown.remove(Id, { force: true, users: 'end' })
}
