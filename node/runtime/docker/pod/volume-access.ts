/** Folders of volumes: those that a mount names must be there, and a group may share the whole volume. Engines make one for root alone. */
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
/** What is made in it belongs to the group, too. */
const SHARED_MODE = 0o2775

type FolderHeader = {
  readonly name: string
  readonly mode: number
  readonly uid?: number
  readonly gid?: number
}
type Parts = { readonly engine: Engine; readonly containers: VolumeContainers }

/** The group that shares the volumes of a container; the last one is the `fsGroup` of a pod of Kubernetes. */
export const sharingGroup = (
  { spec }: ContainerRun,
  { source, readOnly, subPath }: RunMount,
): number | null => {
  const group = Number(spec.groups?.at(-1) ?? Number.NaN)
  const isWhole = source.type === 'volume' && readOnly !== true && subPath === undefined
  return isWhole && Number.isSafeInteger(group) ? group : null
}

/** `path`: where the container has the volume. It need not run yet. One that somebody else owns, or shares, stays as it is. */
export const shareVolume = async (
  { engine, containers }: Parts,
  place: { readonly container: string; readonly path: string; volume(): Promise<string> },
  group: number,
): Promise<void> => {
  const { uid, gid, mode = 0 } = (await folderOf(engine, place)) ?? { uid: -1, gid: -1 }
  if (uid !== 0 || gid !== 0 || (mode & GROUP_WRITES) !== 0) return
  const { container, close } = await containers.open(await place.volume(), SHARED_FOLDER)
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
  await engine.call('make a folder of a volume', abortSignal =>
    container.putArchive(Readable.from(archive), { path, abortSignal }),
  )
}

/** The first entry is the folder itself; the files behind it may be many. */
const folderOf = async (
  engine: Engine,
  { container, path }: { readonly container: string; readonly path: string },
): Promise<Header | null> => {
  const archive = await getArchive(engine, 'look at a volume', container, path)
  try {
    for await (const entry of archive.pipe(extract())) return entry.header
    return null
  } finally {
    archive.destroy()
  }
}

/** Makes a folder of a volume that is missing. `path`: inside of the volume. */
export const makeFolder = async (
  { engine, containers }: Parts,
  volume: string,
  path: string,
): Promise<void> => {
  const { container, close } = await containers.open(volume, SHARED_FOLDER)
  try {
    const isThere = await engine
      .call('look for a folder', abortSignal =>
        container.infoArchive({ path: `${SHARED_FOLDER}/${path}`, abortSignal } as { path: string }),
      )
      .then(() => true, onStatus([404], false))
    if (!isThere)
      await putFolder(engine, container, { path: SHARED_FOLDER, folder: { name: `${path}/`, mode: MODE } })
  } finally {
    await close()
  }
}
