/**
 * Engine volumes: the cluster's volumes on this node, and the empty directories that the containers of one pod share.
 */
import { createHash } from 'node:crypto'
import { Readable } from 'node:stream'
import type { VolumeInspectInfo } from 'dockerode'
import { isSame } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { createVolume, getArchive, listContainers, request } from '../../engine/calls.ts'
import { type Engine, failureOfRefusal, isStatus, onStatus } from '../../engine/client.ts'
import type { VolumeOptions, VolumeStore } from '../../pod-sandbox.ts'
import type { PodKey } from '../../runtime.ts'
import { isLive, isRetained, LABEL, podFilter, podLabels } from '../containers.ts'
import type { PodDeps } from './deps.ts'
import { SHARED_FOLDER } from './program-image.ts'
import type { VolumeContainers } from './volume-containers.ts'

/** The engine responds only after it has received all files, however large. */
const UPLOAD_DEADLINE_MS = 24 * 3_600_000
const HASH_CHARACTERS = 8

export type EngineVolumes = {
  readonly store: VolumeStore
  /** Returns the engine's name for a cluster volume, and creates the volume if it is missing. */
  provide(name: string, options?: VolumeOptions): Promise<string>
  /** Returns the engine's name for a pod's shared empty directory, and creates it if it is missing. */
  empty(
    key: PodKey,
    name: string,
    memoryBytes: number | undefined,
    options?: readonly string[],
  ): Promise<string>
  /** Removes the shared directories of a pod. */
  close(key: PodKey): Promise<void>
}

export const createVolumes = (
  { engine, owner, teardown }: PodDeps,
  containers: VolumeContainers,
): EngineVolumes => {
  const ownerLabels = { [LABEL.cluster]: owner.cluster, [LABEL.node]: owner.node }

  const list = async (label: readonly string[]): Promise<readonly VolumeInspectInfo[]> => {
    const { Volumes } = await engine.call('list volumes', abortSignal =>
      engine.docker.listVolumes({ filters: { label }, abortSignal } as object),
    )
    return Volumes ?? []
  }

  const remove = (engineName: string): Promise<unknown> =>
    engine
      .call('remove a volume', abortSignal =>
        engine.docker.getVolume(engineName).remove({ abortSignal } as object),
      )
      .catch(onStatus([404], null))

  /**
   * Removes a volume. Exited containers, which remain for their logs, also block its removal, so they are removed too.
   * Fails if a running container, or a kept one that the next pod will restart, uses the volume.
   */
  const drop = async (engineName: string): Promise<void> => {
    try {
      await remove(engineName)
    } catch (thrown) {
      if (!isStatus(thrown, 409)) throw thrown
      const users = await listContainers(engine, { volume: [engineName] })
      if (users.some(user => isLive(user) || isRetained(user.Labels))) throw thrown
      for (const { Id } of users) await teardown.remove(Id, { force: false, users: 'end' })
      await remove(engineName)
    }
  }

  /**
   * A volume's versions, oldest first. A crash in `write` leaves several. The oldest is then the valid one, because
   * only it is known to be complete.
   */
  const listVersions = async (name: string): Promise<readonly VolumeInspectInfo[]> => {
    const filters = [...Object.entries(ownerLabels), [LABEL.volume, name]].map(pair => pair.join('='))
    return [...(await list(filters))].sort((a, b) => versionOf(a) - versionOf(b))
  }

  const createVersion = async (name: string, version: number, options?: VolumeOptions): Promise<string> => {
    const engineName = nameFrom(name, owner.cluster, owner.node, String(version))
    const labels = { ...ownerLabels, [LABEL.volume]: name, [LABEL.version]: String(version) }
    const DriverOpts = options === undefined ? {} : { DriverOpts: { ...options } }
    await createVolume(engine, { Name: engineName, Labels: labels, ...DriverOpts })
    return engineName
  }

  /**
   * Matches the driver options too, because an earlier volume with the same name may have been deleted while this node
   * was offline.
   */
  const provide = async (name: string, options?: VolumeOptions): Promise<string> => {
    const versions = await listVersions(name)
    const found =
      options === undefined ? versions[0] : versions.find(({ Options }) => isSame(Options ?? {}, options))
    return found?.Name ?? (await createVersion(name, versionOf(versions.at(-1)) + 1, options))
  }

  const inUse = (name: string, thrown: unknown): unknown =>
    isStatus(thrown, 409)
      ? new Failure(
          'E_CONFLICT',
          {
            message: `The volume ${name} is in use.`,
            why: (thrown as Error).message,
            try: 'stop the pods that use it first, and remove stopped containers: tutti rm, docker rm',
          },
          { facts: { name }, cause: thrown },
        )
      : failureOfRefusal(thrown, `change the volume ${name}`)

  const store: VolumeStore = {
    async list({ isQuick } = { isQuick: false }) {
      const filters = Object.entries(ownerLabels).map(pair => pair.join('='))
      const found = new Map<string, VolumeInspectInfo>()
      for (const volume of [...(await list(filters))].sort((a, b) => versionOf(b) - versionOf(a))) {
        const name = volume.Labels[LABEL.volume]
        if (name !== undefined && volume.Labels[LABEL.pod] === undefined) found.set(name, volume)
      }
      const sizes = found.size === 0 || isQuick ? new Map<string, number>() : await fetchSizes(engine)
      return [...found].map(([name, { Name, Mountpoint }]) => ({
        name,
        bytes: sizes.get(Name) ?? null,
        path: Mountpoint,
      }))
    },
    async create(name) {
      await provide(name)
    },
    async remove(name) {
      try {
        // Removes the newest version first, so that a crash never leaves a partly written version as the valid one.
        for (const { Name } of [...(await listVersions(name))].reverse()) await drop(Name)
      } catch (thrown) {
        throw inUse(name, thrown)
      }
    },
    async *read(name) {
      const [volume] = await listVersions(name)
      if (volume === undefined)
        throw new Failure('E_NOT_FOUND', `there is no volume ${name} on this node`, { facts: { name } })
      const opened = await containers.open(volume.Name, SHARED_FOLDER)
      try {
        yield* await getArchive(engine, 'read a volume', opened.container.id, `${SHARED_FOLDER}/.`)
      } finally {
        await opened.close()
      }
    },
    async write(name, tar) {
      const versions = await listVersions(name)
      const fresh = await createVersion(name, versionOf(versions.at(-1)) + 1)
      try {
        const { container, close } = await containers.open(fresh, SHARED_FOLDER)
        try {
          await engine.call({ what: 'write a volume', withinMs: UPLOAD_DEADLINE_MS }, abortSignal =>
            container.putArchive(Readable.from(tar), { path: SHARED_FOLDER, abortSignal }),
          )
        } finally {
          await close()
        }
        for (const { Name } of [...versions].reverse()) await drop(Name)
      } catch (thrown) {
        await drop(fresh)
        throw inUse(name, thrown)
      }
    },
  }

  return {
    store,
    provide,
    async empty(key, name, memoryBytes, options = []) {
      const engineName = nameFrom(`${key.podName}-${name}`, key.cluster, key.node, key.pod, name)
      const exists = (await list([...podFilter(key), `${LABEL.volume}=${name}`])).length > 0
      const size = memoryBytes ? [`size=${memoryBytes}`] : []
      const mode = options.some(option => option.startsWith('mode=')) ? [] : ['mode=1777']
      const inMemory = { type: 'tmpfs', device: 'tmpfs', o: [...size, ...mode, ...options].join(',') }
      if (!exists)
        await createVolume(engine, {
          Name: engineName,
          Labels: { ...podLabels(key), [LABEL.volume]: name },
          ...(memoryBytes === undefined ? {} : { DriverOpts: inMemory }),
        })
      if (memoryBytes !== undefined) await containers.hold(key, name, engineName)
      // Opening the volume once copies the permissions of the helper image's world-writable directory to it.
      else if (!exists) await (await containers.open(engineName, SHARED_FOLDER)).close()
      return engineName
    },
    async close(key) {
      for (const { Name } of await list(podFilter(key))) await drop(Name)
    },
  }
}

const versionOf = (volume: VolumeInspectInfo | undefined): number =>
  Number(volume?.Labels[LABEL.version] ?? 0)

/**
 * Builds a name such as `tutti-data-1f3a9c02`. The hash distinguishes nodes, pods, and names that are equal after
 * sanitizing.
 */
const nameFrom = (name: string, ...parts: readonly string[]): string => {
  const hash = createHash('sha256')
    .update(JSON.stringify([name, ...parts]))
    .digest('hex')
  return `tutti-${name.replace(/[^a-zA-Z0-9_.-]/g, '-')}-${hash.slice(0, HASH_CHARACTERS)}`
}

/** Volume sizes by engine name. Empty on timeout, which can happen because the engine sums all files. */
const fetchSizes = async (engine: Engine): Promise<ReadonlyMap<string, number>> => {
  type Usage = {
    readonly Volumes?: readonly { readonly Name: string; readonly UsageData?: { Size: number } }[]
  }
  try {
    const { Volumes } = await engine.call('measure volumes', abortSignal =>
      request<Usage>(engine, { path: '/system/df?type=volume', abortSignal }),
    )
    const known = (Volumes ?? []).filter(({ UsageData }) => (UsageData?.Size ?? -1) >= 0)
    return new Map(known.map(({ Name, UsageData }) => [Name, UsageData?.Size ?? 0]))
  } catch {
    return new Map()
  }
}
