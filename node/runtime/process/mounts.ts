/**
 * Where a command finds the volumes and files of its pod. As root the node mounts them at the paths that were asked for, where only
 * the command sees them. Without these rights only relative paths are possible: they become links in the pod's working folder.
 */
import { lstat, mkdir, readFile, realpath, rm, stat, symlink } from 'node:fs/promises'
import { dirname, isAbsolute, join, normalize, resolve, sep } from 'node:path'
import { Failure } from '../../diagnostics/errors.ts'
import { idsOf, isBelow, make, within } from '../host/mount-sources.ts'
import type { PodDirectories } from '../host/pod-directories.ts'
import type { MountedFiles, RunMount } from '../pod-sandbox.ts'
import type { ContainerRun } from '../runtime.ts'
import type { FoundProcess, MountPoint } from './record.ts'
import type { RunUser } from './user.ts'

/** Absolute paths are those of the machine, relative ones begin in the pod's working folder. */
export const targetOf = ({ path }: Pick<RunMount, 'path'>, work: string): string =>
  resolve(work, normalize(path)).replace(/(?<=.)\/$/, '')

/** `TUTTI_MOUNT_DATA` for `data`, `TUTTI_MOUNT_SRV_DATA` for `/srv/data`. */
export const mountVariables = (mounts: readonly RunMount[], work: string): Readonly<Record<string, string>> =>
  Object.fromEntries(mounts.map(mount => [variableOf(mount.path), targetOf(mount, work)]))

const variableOf = (path: string): string => {
  const words = path.split(/[^A-Za-z0-9]+/).filter(word => word !== '')
  return ['TUTTI_MOUNT', ...words].join('_').toUpperCase()
}

/** Throws E_COMMAND_INVALID for a mount that this machine cannot give. */
export const checkMounts = async (
  { spec: { name }, mounts = [] }: ContainerRun,
  work: string,
  canMount: boolean,
): Promise<void> => {
  const refuse = (mount: RunMount, why: string, hint: string): Failure =>
    new Failure(
      'E_COMMAND_INVALID',
      { message: `The container ${name} cannot have a mount at ${mount.path}.`, why, try: hint },
      { facts: { path: mount.path } },
    )
  const targets = mounts.map(mount => targetOf(mount, work))
  for (const [position, mount] of mounts.entries()) {
    const target = targets[position] ?? ''
    const { source, path, readOnly = false } = mount
    const isInOther = targets.some((other, place) => place !== position && isBelow(target, other))
    if (targets.indexOf(target) !== position)
      throw refuse(mount, 'another mount has the same path', 'give each mount a path of its own')
    if (!isAbsolute(path) && !isBelow(target, work))
      throw refuse(
        mount,
        'the path leaves the working folder of the pod',
        `use a path like ${path.split('/').at(-1)}`,
      )
    if (source.type === 'host' && source.create === undefined && (await found(source.path)) === null)
      throw refuse(mount, `there is no ${source.path} on this node`, 'create it there, or correct the path')
    if (canMount) {
      if (isAbsolute(path) && !isInOther && (await found(target)) === null)
        throw refuse(
          mount,
          `there is no ${target} on this node, and a command of the host sees the host’s own directories`,
          `create it there (mkdir -p ${target}), or use a relative path: it is in the pod’s working folder`,
        )
      continue
    }
    const needsRoot = 'this node runs commands on the host, and only as root it can mount for them'
    if (isAbsolute(path) && !(source.type === 'host' && source.path === path))
      throw refuse(mount, needsRoot, 'use a relative path: it is in the pod’s working folder')
    if (isInOther) throw refuse(mount, needsRoot, 'use a path that is not below another mount')
    if (readOnly && source.type !== 'files') throw refuse(mount, needsRoot, 'let it be written to')
  }
}

const found = (path: string) => stat(path).catch(() => null)

/** Provides what the mounts show, outer ones first. */
export const findPlaces = async (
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
            why: 'it has options, which only container engines know',
            try: 'give the container an image',
          })
        return directories.volume(source.name, user)
      case 'empty':
        return directories.empty(key, source.name, source.memoryBytes !== undefined)
      case 'files':
        return directories.files(key, position, { ...source, owner: ownerOf(source, user) })
      case 'host':
        if (source.create !== undefined) await make(source.path, source.create)
        return source.path
    }
  }
  const places: MountPoint[] = []
  for (const [position, mount] of mounts.entries()) {
    const root = await realpath(await rootOf(mount, position))
    const source = mount.subPath === undefined ? root : await within(root, mount)
    const readOnly = mount.readOnly === true || mount.source.type === 'files'
    places.push({ target: targetOf(mount, work), source, root, ...(readOnly ? { readOnly } : {}) })
  }
  const depth = ({ target }: MountPoint): number => target.split(sep).length
  return places.sort((a, b) => depth(a) - depth(b))
}

const ownerOf = (source: MountedFiles, user: RunUser | null) =>
  source.user === undefined ? user : idsOf(source.user)

/** Replaces the files of one mount, if the command runs. */
export const updatePlace = async (
  found: FoundProcess | null,
  directories: PodDirectories,
  position: number,
  source: MountedFiles,
): Promise<void> => {
  if (found?.state.state !== 'running') return
  const { key, user = null } = found.record
  await directories.update(key, position, { files: source.files, owner: ownerOf(source, user) })
}

/** The command never came to life, because its mounts could not be made. */
export const readMountFailure = async (folder: string, { spec }: ContainerRun): Promise<Failure> => {
  const why = (await readFile(join(folder, 'stderr.log'), 'utf8')).trim()
  return new Failure('E_COMMAND_INVALID', { message: `The mounts of ${spec.name} cannot be made.`, why })
}

/** Without rights to mount. */
export const linkPlaces = async (places: readonly MountPoint[]): Promise<void> => {
  for (const { target, source } of places) {
    if (target === source) continue
    await mkdir(dirname(target), { recursive: true })
    // From the run before, of a container that is kept.
    if ((await lstat(target).catch(() => null))?.isSymbolicLink()) await rm(target)
    await symlink(source, target)
  }
}
