/**
 * Provides a host command's volumes and files. As root, the daemon bind-mounts them at the requested paths in a private
 * mount namespace. Without root, only relative paths are supported, and they become symlinks in the pod's working
 * directory.
 */
import { lstat, mkdir, readFile, realpath, rm, stat, symlink } from 'node:fs/promises'
import { dirname, isAbsolute, join, normalize, resolve, sep } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import { ensurePath, idsOf, isBelow, within } from '../host/mount-sources.ts'
import type { PodDirectories } from '../host/pod-directories.ts'
import type { MountedFiles, RunMount } from '../pod-sandbox.ts'
import type { ContainerRun } from '../runtime.ts'
import type { FoundProcess, MountPoint } from './record.ts'
import type { RunUser } from './user.ts'

/** Absolute paths are host paths. Relative paths start at the pod's working directory. */
export const targetOf = ({ path }: Pick<RunMount, 'path'>, work: string): string =>
  resolve(work, normalize(path)).replace(/(?<=.)\/$/, '')

/** `TUTTI_MOUNT_DATA` for `data`, `TUTTI_MOUNT_SRV_DATA` for `/srv/data`. */
export const mountVariables = (mounts: readonly RunMount[], work: string): Readonly<Record<string, string>> =>
  Object.fromEntries(mounts.map(mount => [variableOf(mount.path), targetOf(mount, work)]))

const variableOf = (path: string): string => {
  const parts = path.split(/[^A-Za-z0-9]+/).filter(part => part !== '')
  return ['TUTTI_MOUNT', ...parts].join('_').toUpperCase()
}

/** Throws E_COMMAND_INVALID for a mount that this machine cannot provide. */
export const checkMounts = async (
  { spec: { name }, mounts = [] }: ContainerRun,
  work: string,
  canMount: boolean,
): Promise<void> => {
  const reject = (mount: RunMount, why: string, hint: string): Failure =>
    new Failure(
      'E_COMMAND_INVALID',
      { message: `The container ${name} cannot have a mount at ${mount.path}.`, why, try: hint },
      { facts: { path: mount.path } },
    )
  const targets = mounts.map(mount => targetOf(mount, work))
  for (const [position, mount] of mounts.entries()) {
    const target = targets[position] ?? ''
    const { source, path, readOnly = false } = mount
    const isInOther = targets.some((other, index) => index !== position && isBelow(target, other))
    if (targets.indexOf(target) !== position)
      throw reject(mount, 'another mount has the same path', 'give each mount a path of its own')
    if (!isAbsolute(path) && !isBelow(target, work))
      throw reject(
        mount,
        'the path leaves the working folder of the pod',
        `use a path like ${path.split('/').at(-1)}`,
      )
    if (source.type === 'host' && source.create === undefined && (await found(source.path)) === null)
      throw reject(mount, `there is no ${source.path} on this node`, 'create it there, or correct the path')
    if (canMount) {
      if (isAbsolute(path) && !isInOther && (await found(target)) === null)
        throw reject(
          mount,
          `there is no ${target} on this node, and a command of the host sees the host’s own directories`,
          `create it there (mkdir -p ${target}), or use a relative path: it is in the pod’s working folder`,
        )
      continue
    }
    const needsRoot = 'this node runs commands on the host, and mounting for them requires root'
    if (isAbsolute(path) && !(source.type === 'host' && source.path === path))
      throw reject(mount, needsRoot, 'use a relative path: it is in the pod’s working folder')
    if (isInOther) throw reject(mount, needsRoot, 'use a path that is not below another mount')
    if (readOnly && source.type !== 'files') throw reject(mount, needsRoot, 'make the mount writable')
  }
}

const found = (path: string) => stat(path).catch(() => null)

/** Prepares the source of each mount. Returns the mounts with parents before children. */
export const prepareMounts = async (
  { key, mounts = [] }: ContainerRun,
  work: string,
  { directories, user }: { readonly directories: PodDirectories; readonly user: RunUser | null },
): Promise<MountPoint[]> => {
  const rootOf = async ({ source }: RunMount, position: number): Promise<string> => {
    switch (source.type) {
      case 'volume':
        if (source.options !== undefined)
          throw new Failure('E_COMMAND_INVALID', {
            message: `volume ${source.name} cannot be mounted on this node`,
            why: 'it has driver options, which require a container engine',
            try: 'give the container an image',
          })
        return directories.volume(source.name, user)
      case 'empty':
        return directories.empty(key, source.name, source.memoryBytes !== undefined)
      case 'files':
        return directories.files(key, position, { ...source, owner: ownerOf(source, user) })
      case 'host':
        if (source.create !== undefined) await ensurePath(source.path, source.create)
        return source.path
    }
  }
  const points: MountPoint[] = []
  for (const [position, mount] of mounts.entries()) {
    const root = await realpath(await rootOf(mount, position))
    const source = mount.subPath === undefined ? root : await within(root, mount)
    const readOnly = mount.readOnly === true || mount.source.type === 'files'
    points.push({ target: targetOf(mount, work), source, root, ...(readOnly ? { readOnly } : {}) })
  }
  const depth = ({ target }: MountPoint): number => target.split(sep).length
  return points.sort((a, b) => depth(a) - depth(b))
}

const ownerOf = (source: MountedFiles, user: RunUser | null) =>
  source.user === undefined ? user : idsOf(source.user)

/** Replaces the files of one mount, if the command runs. */
export const updateMount = async (
  found: FoundProcess | null,
  directories: PodDirectories,
  position: number,
  source: MountedFiles,
): Promise<void> => {
  if (found?.state.state !== 'running') return
  const { key, user = null } = found.record
  await directories.update(key, position, { files: source.files, owner: ownerOf(source, user) })
}

/** Builds the error for a command that never started because its mounts failed. */
export const readMountFailure = async (folder: string, { spec }: ContainerRun): Promise<Failure> => {
  const why = (await readFile(join(folder, 'stderr.log'), 'utf8')).trim()
  return new Failure('E_COMMAND_INVALID', { message: `The mounts of ${spec.name} cannot be set up.`, why })
}

/** The fallback without mount privileges: symlinks instead of bind mounts. */
export const linkMounts = async (points: readonly MountPoint[]): Promise<void> => {
  for (const { target, source } of points) {
    if (target === source) continue
    await mkdir(dirname(target), { recursive: true })
    // A kept container reuses its working directory, which may have the previous run's symlink.
    if ((await lstat(target).catch(() => null))?.isSymbolicLink()) await rm(target)
    await symlink(source, target)
  }
}
