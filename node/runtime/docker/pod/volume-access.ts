/**
 * Prepares a volume for use: creates the directories that subpath mounts need, and applies `fsGroup`. Engines create
 * volumes writable only by root.
 */
import { Readable } from 'node:stream'
import type { Container } from 'dockerode'
import { extract, type Header, pack } from 'tar-stream'
import { getArchive } from '../../engine/calls.ts'
import { type Engine, onStatus } from '../../engine/client.ts'
import type { RunMount } from '../../pod-sandbox.ts'
import type { ContainerRun } from '../../runtime.ts'
import { SHARED_FOLDER } from './program-image.ts'
import type { VolumeContainers } from './volume-containers.ts'

const MODE = 0o777
const GROUP_WRITES = 0o020
/** Includes the setgid bit, so that new files also belong to the group. */
const SHARED_MODE = 0o2775

type FolderHeader = {
  readonly name: string
  readonly mode: number
  readonly uid?: number
  readonly gid?: number
}
type Parts = { readonly engine: Engine; readonly containers: VolumeContainers }

/**
 * The group that gets write access to a mounted volume: the container's last supplementary group, which is the
 * `fsGroup` of a Kubernetes pod.
 */
export const sharingGroup = (
  { spec }: ContainerRun,
  { source, readOnly, subPath }: RunMount,
): number | null => {
  const group = Number(spec.groups?.at(-1) ?? Number.NaN)
  const isWhole = source.type === 'volume' && readOnly !== true && subPath === undefined
  return isWhole && Number.isSafeInteger(group) ? group : null
}

/**
 * Gives `group` write access to a volume. `path` is its mount point in the container, which need not be running. A
 * volume that root does not own, or that is already group-writable, is left unchanged.
 */
export const shareVolume = async (
  { engine, containers }: Parts,
  mount: { readonly container: string; readonly path: string; volume(): Promise<string> },
  group: number,
): Promise<void> => {
  const { uid, gid, mode = 0 } = (await statFolder(engine, mount)) ?? { uid: -1, gid: -1 }
  if (uid !== 0 || gid !== 0 || (mode & GROUP_WRITES) !== 0) return
  const { container, close } = await containers.open(await mount.volume(), SHARED_FOLDER)
  const folder = { name: `${SHARED_FOLDER.slice(1)}/`, mode: SHARED_MODE, uid: 0, gid: group }
  await putFolder(engine, container, { path: '/', folder }).finally(close)
}

const putFolder = async (
  engine: Engine,
  container: Container,
  { path, folder }: { readonly path: string; readonly folder: FolderHeader },
): Promise<void> => {
  const archive = pack()
  archive.entry({ ...folder, type: 'directory' })
  archive.finalize()
  await engine.call('create a directory in a volume', abortSignal =>
    container.putArchive(Readable.from(archive), { path, abortSignal }),
  )
}

/** Reads only the first tar entry, which is the directory itself. Many files may follow it. */
const statFolder = async (
  engine: Engine,
  { container, path }: { readonly container: string; readonly path: string },
): Promise<Header | null> => {
  const archive = await getArchive(engine, 'stat a volume', container, path)
  try {
    for await (const entry of archive.pipe(extract())) return entry.header
    return null
  } finally {
    archive.destroy()
  }
}

/**
 * Creates a directory in a volume if it is missing. `path` is relative to the volume's root. The root of shared storage
 * keeps its permissions.
 */
export const ensureFolder = async (
  { engine, containers }: Parts,
  volume: string,
  path: string,
  isShared: boolean,
): Promise<void> => {
  const { container, close } = await containers.open(volume, SHARED_FOLDER, { noCopy: isShared })
  try {
    const exists = await engine
      .call('stat a directory', abortSignal =>
        container.infoArchive({ path: `${SHARED_FOLDER}/${path}`, abortSignal } as { path: string }),
      )
      .then(() => true, onStatus([404], false))
    if (!exists)
      await putFolder(engine, container, { path: SHARED_FOLDER, folder: { name: `${path}/`, mode: MODE } })
  } finally {
    await close()
  }
}
