/** Engine API calls that several parts of the runtime share. */
import type { Readable } from 'node:stream'
import type Dockerode from 'dockerode'
import type { ContainerInfo, ContainerInspectInfo, ImageInspectInfo, VolumeCreateOptions } from 'dockerode'
import { type Engine, failureOfRefusal, isStatus, type Task } from './client.ts'

/** Each attempt can lose the race against another container's exit. */
const READ_ATTEMPTS_MAX = 3

/**
 * Podman 4.3 reads /proc/PID/cgroup for each running container that it describes, and responds with 500 if the process exits meanwhile. The
 * next read finds the container exited.
 */
const readContainers = async <Result>(read: () => Promise<Result>): Promise<Result> => {
  for (let attempt = 1; ; attempt++) {
    try {
      return await read()
    } catch (thrown) {
      if (attempt === READ_ATTEMPTS_MAX || !isStatus(thrown, 500)) throw thrown
    }
  }
}

export const inspectContainer = (engine: Engine, id: string): Promise<ContainerInspectInfo> =>
  readContainers(() =>
    engine.call('inspect a container', abortSignal =>
      engine.docker.getContainer(id).inspect({ abortSignal }),
    ),
  )

type Filters = Readonly<Record<string, readonly string[]>>

/** `all` includes containers that are not running. */
export const listContainers = (engine: Engine, filters: Filters, all = true): Promise<ContainerInfo[]> =>
  readContainers(() =>
    engine.call('list containers', abortSignal =>
      engine.docker.listContainers({ all, filters: filters as Record<string, string[]>, abortSignal }),
    ),
  )

export const inspectImage = (
  engine: Engine,
  reference: string,
  task: Task = 'inspect an image',
): Promise<ImageInspectInfo> =>
  engine.call(task, abortSignal => engine.docker.getImage(reference).inspect({ abortSignal } as object))

/** Streams a path of a container as a tar archive. */
export const getArchive = (engine: Engine, task: Task, id: string, path: string): Promise<Readable> =>
  engine.stream(task, abortSignal => engine.docker.getContainer(id).getArchive({ path, abortSignal }))

export const resizeTerminal = (
  engine: Engine,
  id: string,
  size: { h: number; w: number },
): Promise<unknown> =>
  engine.call('resize a terminal', abortSignal =>
    engine.docker.getContainer(id).resize({ ...size, abortSignal }),
  )

export const engineVersion = (engine: Engine): Promise<Dockerode.DockerVersion> =>
  engine.call('get its version', abortSignal => {
    const version = engine.docker.version as (options: object) => Promise<Dockerode.DockerVersion>
    return version.call(engine.docker, { abortSignal })
  })

export const isPodman = async (engine: Engine): Promise<boolean> =>
  ((await engineVersion(engine)).Components ?? []).some(({ Name }) => Name === 'Podman Engine')

/** Succeeds if a volume with this name already exists. */
export const createVolume = async (engine: Engine, options: VolumeCreateOptions): Promise<void> => {
  try {
    await engine.call('create a volume', abortSignal =>
      engine.docker.createVolume({ ...options, abortSignal } as VolumeCreateOptions),
    )
  } catch (thrown) {
    throw failureOfRefusal(thrown, 'create a volume')
  }
}

type DialOptions = Parameters<Dockerode['modem']['dial']>[0]

/** Sends a raw request through dockerode's transport, for what its methods do not support. */
export const request = <Result>(engine: Engine, options: Partial<DialOptions>): Promise<Result> =>
  new Promise((done, failed) =>
    engine.docker.modem.dial(
      { method: 'GET', statusCodes: { 200: true }, ...options } as DialOptions,
      (error, result) => (error ? failed(error) : done(result as Result)),
    ),
  )

/** Parses a newline-delimited JSON stream. */
export async function* jsonLines<Value>(stream: Readable): AsyncIterable<Value> {
  let pending = ''
  for await (const chunk of stream) {
    const parts = (pending + String(chunk)).split('\n')
    pending = parts.pop() ?? ''
    for (const part of parts) if (part.trim() !== '') yield JSON.parse(part) as Value
  }
  if (pending.trim() !== '') yield JSON.parse(pending) as Value
}
