/**
 * Mounts the node's API socket into a container. Each daemon start creates a new socket, which a bind mount of the old
 * one would not show. So the container mounts the socket's directory, and gets a symlink at the requested path.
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

/**
 * No symlink can be added to a read-only container. It mounts the socket directly, which works until the daemon exits.
 */
const isFixed = ({ spec }: ContainerRun): boolean => spec.security?.readOnlyRootFilesystem === true

const folderBeside = (path: string): string => `${path}.folder`

/** The source and target of the bind mount. `socket` is the path of the node's API socket. */
export const socketMount = (
  run: ContainerRun,
  { path }: RunMount,
  socket: string,
): { readonly Source: string; readonly Target: string } =>
  isFixed(run)
    ? { Source: socket, Target: path }
    : { Source: sharedSocketFolder(socket), Target: folderBeside(path) }

/** Creates the symlink. Must be called before the container starts. */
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
