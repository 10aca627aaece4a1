/** Gives the daemon direct access to the files of engine volumes, and finds the containers that mount them. */
import { existsSync } from 'node:fs'
import { readdir, readFile, realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import type { ContainerInfo } from 'dockerode'
import { type Failure, invalid } from '../../../diagnostics/errors.ts'
import { inspectContainer, listContainers } from '../../engine/calls.ts'
import { onStatus } from '../../engine/client.ts'
import { sharesFilesWithEngine } from '../../engine/containerized-node.ts'
import { safeName } from '../../host/container-folders.ts'
import { createVolumeDirectories } from '../../host/volume-directories.ts'
import type { VolumeDirectories, VolumeUser } from '../../pod-sandbox.ts'
import { findCgroup } from '../cgroup-stats.ts'
import { isLive, LABEL } from '../containers.ts'
import type { PodDeps } from './deps.ts'
import { SHARED_FOLDER } from './program-image.ts'
import type { VolumeContainers } from './volume-containers.ts'
import type { EngineVolumes } from './volumes.ts'

/** Beside the engine's `volumes` directory, because Docker adopts every directory inside it as a volume. */
const SIDES = 'tutti-volumes'

export const createEngineDirectories = (
  { engine, owner, isLocal, abilities }: PodDeps,
  volumes: EngineVolumes,
  containers: VolumeContainers,
): VolumeDirectories => {
  let root: string | Failure | null = null

  const locateRoot = async (): Promise<string | Failure> => {
    if (!isLocal) return unreachable(`its container engine is on another machine: ${engine.socket}`)
    const { sharesUsers, dataDirectory } = await abilities()
    if (!sharesUsers) return unreachable('its container engine is rootless, or remaps user IDs')
    if (process.getuid?.() !== 0) return unreachable('the daemon does not run as root')
    if (!sharesFilesWithEngine() || !existsSync(dataDirectory))
      return unreachable('the daemon runs in a container, and does not see the files of the engine')
    const folder = join(dataDirectory, 'volumes')
    const parent = dirname(await realpath(folder).catch(() => folder))
    return join(parent, SIDES, safeName(owner.cluster), safeName(owner.node))
  }

  const findRoot = async (): Promise<string> => {
    root ??= await locateRoot()
    if (typeof root !== 'string') throw root
    return root
  }

  /** Returns null if the container has exited. */
  const toUser = async (info: ContainerInfo, engineNames: readonly string[]): Promise<VolumeUser | null> => {
    const details = await inspectContainer(engine, info.Id).catch(onStatus([404], null))
    if (details === null || details.State.Pid === 0) return null
    const { State, Mounts } = details
    let cgroup: string | null = null
    const listPids = async (): Promise<readonly number[]> => {
      cgroup ??= await findCgroupFolder(State.Pid, info.Id)
      const pids = cgroup === null ? [] : await readCgroup(cgroup)
      if (pids.length > 0) return pids
      const now = await inspectContainer(engine, info.Id).catch(onStatus([404], null))
      if (now?.State.Running !== true) return []
      throw invalid({
        message: `the container ${info.Id.slice(0, 12)} cannot be paused`,
        why: 'the daemon sees none of its processes: it is exiting, or it has no cgroup of its own',
        try: 'try again, and check that the container engine uses cgroups',
      })
    }
    return {
      id: `${info.Id}/${State.StartedAt}`,
      pod: info.Labels[LABEL.pod] ?? null,
      canWrite: !State.Paused && Mounts.some(({ Name = '', RW }) => RW && engineNames.includes(Name)),
      listPids,
    }
  }

  return createVolumeDirectories({
    findRoot,
    async live(name) {
      await findRoot()
      const volume = engine.docker.getVolume(await volumes.provide(name))
      const { Driver, Options, Mountpoint } = await engine.call('inspect a volume', abortSignal =>
        volume.inspect({ abortSignal } as object),
      )
      if (Driver === 'local' && Object.keys(Options ?? {}).length === 0) return Mountpoint
      throw invalid({
        message: `volume ${name} has no files on this node's disk`,
        why: 'it has a driver or driver options, such as tmpfs or NFS',
        try: 'use the snapshots or the backups of that storage',
      })
    },
    async listUsers(wanted) {
      // A local volume is mounted from `volumes/NAME/_data`.
      const engineNames = wanted.map(({ path }) => basename(dirname(path)))
      const lists = await Promise.all(engineNames.map(name => listContainers(engine, { volume: [name] })))
      const running = new Map(
        lists
          .flat()
          .filter(isLive)
          .map(info => [info.Id, info]),
      )
      const users = await Promise.all([...running.values()].map(info => toUser(info, engineNames)))
      return users.filter(user => user !== null)
    },
    async beforeActivation(name) {
      // Podman changes the owner of a volume at its first mount, which must not happen to the activated files.
      if ((await abilities()).isPodman)
        await (await containers.open(await volumes.provide(name), SHARED_FOLDER)).close()
    },
  })
}

const unreachable = (why: string): Failure =>
  invalid({
    message: 'this node cannot access the files of its volumes',
    why,
    try: 'run the daemon as root on the host of a rootful engine',
  })

/**
 * Returns the directory of the container's cgroup, or null if none of its processes is visible. The engine's `pid` is
 * only a hint, because the engine may run in a PID namespace of its own.
 */
const findCgroupFolder = async (pid: number, id: string): Promise<string | null> => {
  let cgroup = await findCgroup(pid, id)
  if (cgroup === null)
    for (const other of (await readdir('/proc')).map(Number).filter(Number.isInteger).reverse()) {
      const found = await findCgroup(other, id)
      // Podman's monitor has a cgroup that is named after the container too.
      if (found === null || [...found.values()].some(path => path.includes('conmon'))) continue
      cgroup = found
      break
    }
  const controller = ['memory', 'cpuacct', ''].find(name => cgroup?.has(name)) ?? ''
  const path = cgroup?.get(controller)
  return path === undefined ? null : join('/sys/fs/cgroup', controller, path)
}

/** Lists the processes in a cgroup and its descendants. */
const readCgroup = async (folder: string): Promise<number[]> => {
  const text = await readFile(join(folder, 'cgroup.procs'), 'utf8').catch(() => '')
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => [])
  const nested = entries
    .filter(entry => entry.isDirectory())
    .map(({ name }) => readCgroup(join(folder, name)))
  return [...text.split('\n').map(Number), ...(await Promise.all(nested)).flat()].filter(pid => pid > 0)
}
