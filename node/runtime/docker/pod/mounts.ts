/** Translates a container's mounts into engine mounts: volumes, host directories, and in-memory files. */

import { mkdir, realpath, rm } from 'node:fs/promises'
import { userInfo } from 'node:os'
import { dirname, join } from 'node:path'
import { extract } from 'tar-stream'
import { DOWNLOADS_EMPTY_DIR, DOWNLOADS_FOLDER } from '../../../../scheduler/index.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { downloadAll } from '../../downloads.ts'
import { engineVersion, getArchive, inspectContainer } from '../../engine/calls.ts'
import { type Engine, onStatus } from '../../engine/client.ts'
import { safeName } from '../../host/container-folders.ts'
import { ensurePath, idsOf, within } from '../../host/mount-sources.ts'
import { createPodDirectories } from '../../host/pod-directories.ts'
import type { MountedFile, MountedFiles, RunMount } from '../../pod-sandbox.ts'
import type { ContainerKey, ContainerRun, PodKey } from '../../runtime.ts'
import { linkSocket, showsApiSocket, socketMount } from './api-socket.ts'
import type { PodDeps } from './deps.ts'
import { provideSharedVolume } from './shared-volumes.ts'
import { ensureFolder } from './volume-access.ts'
import type { VolumeContainers } from './volume-containers.ts'
import type { EngineVolumes } from './volumes.ts'

/** The only tmpfs that every engine shares with the node, including engines in their own mount namespace. */
const MEMORY = '/dev/shm'
/**
 * A volume's `Subpath` option requires Docker 26. Older engines could only bind the path, which follows symlinks out of
 * the volume.
 */
const SUBPATH_MINOR_VERSION = 45
const READ_BY_ALL = 0o444

const PROPAGATION = { 'host-to-container': 'rslave', bidirectional: 'rshared' } as const

type EngineMount = {
  readonly Type: 'volume' | 'bind'
  readonly Source: string
  readonly Target: string
  readonly ReadOnly: boolean
  readonly VolumeOptions?: { readonly Subpath?: string; readonly NoCopy?: boolean }
  readonly BindOptions?: { readonly Propagation: string }
}

export type Mounts = {
  /** Prepares the sources of all mounts. */
  provide(run: ContainerRun): Promise<readonly EngineMount[]>
  /**
   * Sets the owner of mounted files and links the API socket. Called between creation and start, because only then is
   * the container's user known.
   */
  handOver(run: ContainerRun, containerId: string): Promise<void>
  /** Replaces the files of one mount of a running container. */
  update(key: ContainerKey, containerId: string, position: number, source: MountedFiles): Promise<void>
  /** Mounts an in-memory file that every user in the container can read. */
  file(run: ContainerRun, target: string, file: Omit<MountedFile, 'mode'>): Promise<EngineMount>
  /** Reads a file that `file` has written. */
  read(key: ContainerKey, name: string): Promise<string>
  /** Writes in-memory files that all containers of the pod share, and returns their directory. */
  shared(key: PodKey, files: readonly MountedFile[]): Promise<string>
  close(key: PodKey): Promise<void>
}

type MountDeps = PodDeps & { readonly volumes: EngineVolumes; readonly containers: VolumeContainers }

export const createMounts = (deps: MountDeps): Mounts => {
  const { engine, owner, isLocal, volumes, containers, abilities } = deps
  const own = join(MEMORY, `tutti-${userInfo().uid}`, owner.cluster, owner.node)
  const directories = createPodDirectories(own, { memoryBases: () => [MEMORY] })

  const downloadsOf = ({ pod }: PodKey): string => join(dirname(deps.socketPath), 'downloads', safeName(pod))

  const assertLocal = ({ spec }: ContainerRun, what: string): void => {
    if (isLocal) return
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${spec.name} cannot have ${what} here.`,
      why: `the container engine of this node is on another machine: ${engine.socket}`,
      try: 'run it on a node whose engine is on the same machine',
    })
  }

  const subPathOption = async (run: ContainerRun, subPath: string | undefined) => {
    if (subPath === undefined) return {}
    const { ApiVersion } = await engineVersion(engine)
    if (Number(ApiVersion.split('.')[1]) >= SUBPATH_MINOR_VERSION) return { Subpath: subPath }
    throw new Failure('E_COMMAND_INVALID', {
      message: `The container ${run.spec.name} cannot mount only ${subPath} of a volume here.`,
      why: 'this node’s container engine cannot confine symlinks to the volume: that requires Docker 26',
      try: 'update the engine, or mount the whole volume',
    })
  }

  /** `containerId` is null before the container is created. Its user is unknown until then. */
  const buildContent = async (source: MountedFiles, containerId: string | null) => {
    const findUser = (id: string) =>
      source.user === undefined ? findFileUser(engine, id) : idsOf(source.user)
    const user = containerId === null || isPublic(source) ? null : await findUser(containerId)
    const isOwned = user !== null && (await abilities()).sharesUsers && userInfo().uid === 0
    const files = isOwned
      ? source.files
      : source.files.map(file => ({ ...file, mode: file.mode | READ_BY_ALL }))
    return { files, owner: isOwned ? user : null, isLive: source.isLive }
  }

  const writeFiles = async (
    run: ContainerRun,
    position: number,
    containerId: string | null,
  ): Promise<string | null> => {
    const source = run.mounts?.[position]?.source
    return source?.type === 'files'
      ? directories.files(run.key, position, await buildContent(source, containerId))
      : null
  }

  const bindOf = async (run: ContainerRun, mount: RunMount, position: number): Promise<string> => {
    const { source, subPath } = mount
    if (source.type === 'host' && source.create !== undefined) {
      assertLocal(run, `${source.path} made`)
      await ensurePath(source.path, source.create)
    }
    if (source.type === 'files') assertLocal(run, 'files in memory')
    const root = source.type === 'host' ? source.path : await writeFiles(run, position, null)
    if (subPath === undefined) return root ?? ''
    assertLocal(run, `only ${subPath} of a directory`)
    return within(await realpath(root ?? ''), mount)
  }

  const provideOne = async (run: ContainerRun, mount: RunMount, position: number): Promise<EngineMount> => {
    const { source, path: Target, readOnly = false, propagation } = mount
    if (source.type === 'volume' || source.type === 'empty') {
      const Source =
        source.type === 'volume'
          ? await (source.shared
              ? provideSharedVolume(deps, source)
              : volumes.provide(source.name, source.options))
          : await volumes.empty(run.key, source.name, source.memoryBytes, source.options)
      // An empty directory must not inherit the image's files or permissions at that path.
      const VolumeOptions = {
        ...(source.type === 'empty' || source.shared?.isUntouched ? { NoCopy: true } : {}),
        ...(await subPathOption(run, mount.subPath)),
      }
      const isShared = source.type === 'volume' && source.shared !== undefined
      if (mount.subPath !== undefined)
        await ensureFolder({ engine, containers }, Source, mount.subPath, isShared)
      const options = Object.keys(VolumeOptions).length === 0 ? {} : { VolumeOptions }
      return { Type: 'volume', Source, Target, ReadOnly: readOnly, ...options }
    }
    if (showsApiSocket(mount)) {
      assertLocal(run, 'the socket of the API')
      return { Type: 'bind', ...socketMount(run, mount, deps.socketPath), ReadOnly: true }
    }
    return {
      Type: 'bind',
      Source: await bindOf(run, mount, position),
      Target,
      ReadOnly: readOnly || source.type === 'files',
      ...(propagation === undefined ? {} : { BindOptions: { Propagation: PROPAGATION[propagation] } }),
    }
  }

  /** Returns the download directory, or null if the container has no downloads. */
  const provideDownloads = async (run: ContainerRun): Promise<string | null> => {
    const { downloads, name } = run.spec
    if (downloads === undefined) return null
    assertLocal(run, 'downloads')
    const folder = join(downloadsOf(run.key), safeName(name))
    await rm(folder, { recursive: true, force: true })
    await mkdir(folder, { recursive: true })
    await downloadAll(folder, downloads, run.confinement)
    return folder
  }

  return {
    async provide(run) {
      const folder = await provideDownloads(run)
      // The download directory is mounted first, because a volume may be mounted below it.
      const mounts: EngineMount[] =
        folder === null ? [] : [{ Type: 'bind', Source: folder, Target: DOWNLOADS_FOLDER, ReadOnly: false }]
      for (const [position, mount] of (run.mounts ?? []).entries()) {
        const { source, path: Target, readOnly: ReadOnly = false } = mount
        mounts.push(
          folder !== null && source.type === 'empty' && source.name === DOWNLOADS_EMPTY_DIR
            ? { Type: 'bind', Source: await within(await realpath(folder), mount), Target, ReadOnly }
            : await provideOne(run, mount, position),
        )
      }
      return mounts
    },
    async handOver(run, containerId) {
      for (const [position, mount] of (run.mounts ?? []).entries()) {
        const { source } = mount
        if (showsApiSocket(mount)) await linkSocket(engine, { run, mount, containerId })
        if (source.type === 'files' && !isPublic(source)) await writeFiles(run, position, containerId)
      }
    },
    update: async (key, containerId, position, source) =>
      directories.update(key, position, await buildContent(source, containerId)),
    async file(run, target, { name, bytes }) {
      assertLocal(run, 'variables from secrets')
      const files = [{ name, bytes, mode: READ_BY_ALL }]
      const folder = await directories.files(run.key, FILE_POSITION, { files, owner: null })
      return { Type: 'bind', Source: folder, Target: target, ReadOnly: true }
    },
    read: (key, name) => directories.read(key, FILE_POSITION, name),
    shared: (key, files) =>
      directories.files({ ...key, container: SHARED }, FILE_POSITION, { files, owner: null }),
    async close(key) {
      await rm(downloadsOf(key), { recursive: true, force: true })
      await directories.close(key)
    },
  }
}

const isPublic = ({ files }: MountedFiles): boolean =>
  files.every(({ mode }) => (mode & READ_BY_ALL) === READ_BY_ALL)

/** The index for files that belong to no declared mount. Declared mounts count from 0. */
const FILE_POSITION = -1
/** A pseudo container name that no real container can have. */
const SHARED = '.pod'

type FileUser = { readonly uid: number; readonly gid: number }

/**
 * Resolves the container's user to numeric IDs with the image's /etc/passwd and /etc/group. The container need not be
 * running.
 */
const findFileUser = async (engine: Engine, containerId: string): Promise<FileUser> => {
  const { Config } = await inspectContainer(engine, containerId)
  const [user = '', group] = (Config.User ?? '').split(':')
  const table = async (path: string) => rowsOf(await readImageFile(engine, containerId, path))
  const account = await findAccount(user, () => table('/etc/passwd'))
  return { uid: account.id, gid: await findGroup(group, account.group, () => table('/etc/group')) }
}

type Rows = () => Promise<readonly (readonly string[])[]>

/** Looks a user up in rows such as `app:x:1000:1000:…`. The engine rejects an unknown name at start. */
const findAccount = async (user: string, accounts: Rows): Promise<{ id: number; group: number }> => {
  if (user === '' || user === 'root') return { id: 0, group: 0 }
  const isNumber = /^\d+$/.test(user)
  const row = (await accounts()).find(([name, , id]) => (isNumber ? id === user : name === user))
  return { id: isNumber ? Number(user) : Number(row?.[2] ?? 0), group: Number(row?.[3] ?? 0) }
}

const findGroup = async (group: string | undefined, fallback: number, groups: Rows): Promise<number> => {
  if (group === undefined || group === '') return fallback
  if (/^\d+$/.test(group)) return Number(group)
  return Number((await groups()).find(([name]) => name === group)?.[2] ?? fallback)
}

const rowsOf = (text: string): readonly (readonly string[])[] => text.split('\n').map(line => line.split(':'))

/** Returns an empty string if the image has no such file. */
const readImageFile = async (engine: Engine, containerId: string, path: string): Promise<string> => {
  const archive = await getArchive(engine, 'read a file', containerId, path).catch(onStatus([404], null))
  if (archive === null) return ''
  const chunks: Uint8Array[] = []
  for await (const entry of archive.pipe(extract()))
    for await (const chunk of entry) chunks.push(chunk as Uint8Array)
  return Buffer.concat(chunks).toString('utf8')
}
