/** Calls that several parts of the node have for an engine. */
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
    engine.call('describe a container', abortSignal =>
      engine.docker.getContainer(id).inspect({ abortSignal }),
    ),
  )

type Filters = Readonly<Record<string, readonly string[]>>

/** `all`: also those that do not run. */
export const listContainers = (engine: Engine, filters: Filters, all = true): Promise<ContainerInfo[]> =>
  readContainers(() =>
    engine.call('list containers', abortSignal =>
      engine.docker.listContainers({ all, filters: filters as Record<string, string[]>, abortSignal }),
    ),
  )

export const inspectImage = (
  engine: Engine,
  reference: string,
  task: Task = 'describe an image',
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
  engine.call('tell its version', abortSignal => {
    const version = engine.docker.version as (options: object) => Promise<Dockerode.DockerVersion>
    return version.call(engine.docker, { abortSignal })
  })

export const isPodman = async (engine: Engine): Promise<boolean> =>
  ((await engineVersion(engine)).Components ?? []).some(({ Name }) => Name === 'Podman Engine')

/** One that has the name already is fine. */
export const createVolume = async (engine: Engine, wanted: VolumeCreateOptions): Promise<void> => {
  try {
    await engine.call('create a volume', abortSignal =>
      engine.docker.createVolume({ ...wanted, abortSignal } as VolumeCreateOptions),
    )
  } catch (thrown) {
    throw failureOfRefusal(thrown, 'create a volume')
  }
}

type DialOptions = Parameters<Dockerode['modem']['dial']>[0]

/** Straight through the library's own transport, for what its calls cannot do. */
export const request = <Answer>(engine: Engine, options: Partial<DialOptions>): Promise<Answer> =>
  new Promise((done, failed) =>
    engine.docker.modem.dial(
      { method: 'GET', statusCodes: { 200: true }, ...options } as DialOptions,
      (error, answer) => (error ? failed(error) : done(answer as Answer)),
    ),
  )

/** The values of an answer that has one in each line. */
export async function* jsonLines<Value>(stream: Readable): AsyncIterable<Value> {
  let open = ''
  for await (const chunk of stream) {
    const parts = (open + String(chunk)).split('\n')
    open = parts.pop() ?? ''
    for (const part of parts) if (part.trim() !== '') yield JSON.parse(part) as Value
  }
  if (open.trim() !== '') yield JSON.parse(open) as Value
}
