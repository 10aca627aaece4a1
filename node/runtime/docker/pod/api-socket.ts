/**
 * The API's socket in a container. Each start of the node program makes a new one, which a mount of the old one would never show. So the
 * container gets the folder around it, and a link where the socket was asked for.
 */
import { basename, join } from 'node:path'
import { pack } from 'tar-stream'
import { MOUNTED_SOCKET, sharedSocketFolder } from '../../../files/paths.ts'
import type { Engine } from '../../engine/client.ts'
import type { RunMount } from '../../pod-sandbox.ts'
import type { ContainerRun } from '../../runtime.ts'

const ARCHIVE_DEADLINE_MS = 30_000

export const showsApiSocket = ({ source }: RunMount): boolean =>
  source.type === 'host' && source.path === MOUNTED_SOCKET

/** Nothing can be put into a container that is read-only: it gets the socket itself, until the node program ends. */
const isFixed = ({ spec }: ContainerRun): boolean => spec.security?.readOnlyRootFilesystem === true

const folderBeside = (path: string): string => `${path}.folder`

/** What the engine mounts, and where. `socket`: the API's on this node. */
export const socketMount = (
  run: ContainerRun,
  { path }: RunMount,
  socket: string,
): { readonly Source: string; readonly Target: string } =>
  isFixed(run)
    ? { Source: socket, Target: path }
    : { Source: sharedSocketFolder(socket), Target: folderBeside(path) }

/** Before the container starts. */
export const linkSocket = async (
  engine: Engine,
  { run, mount: { path }, containerId }: { run: ContainerRun; mount: RunMount; containerId: string },
): Promise<void> => {
  if (isFixed(run)) return
  const files = pack()
  const linkname = join(folderBeside(path), basename(MOUNTED_SOCKET))
  files.entry({ name: path.replace(/^\/+/, ''), type: 'symlink', linkname })
  files.finalize()
  const archive = Buffer.concat((await Array.fromAsync(files)) as Uint8Array[])
  await engine.call({ what: 'link a socket', withinMs: ARCHIVE_DEADLINE_MS }, abortSignal =>
    engine.docker
      .getContainer(containerId)
      .putArchive(archive, { path: '/', abortSignal } as { path: string }),
  )
}
