/**
 * Rewrites mounts of the Docker socket. A Docker client expects that path to be the API it talks to, so containers that
 * mount it get Tutti's API socket. Per-node monitoring agents in global workloads keep their node's real engine socket.
 * Pure.
 */
import type { Mount } from '../../../scheduler/index.ts'
import { MOUNTED_SOCKET } from '../../files/paths.ts'

export const ENGINE_SOCKET = '/var/run/docker.sock'

export const hostPathFor = (path: string): string => (path === ENGINE_SOCKET ? MOUNTED_SOCKET : path)

export const withApiSocket = (mounts: readonly Mount[]): readonly Mount[] =>
  replaced(mounts, ENGINE_SOCKET, MOUNTED_SOCKET)

/** The reverse of `withApiSocket`: shows the mount under the path that Docker clients use. */
export const withEngineSocket = (mounts: readonly Mount[]): readonly Mount[] =>
  replaced(mounts, MOUNTED_SOCKET, ENGINE_SOCKET)

const replaced = (mounts: readonly Mount[], from: string, to: string): readonly Mount[] =>
  mounts.map(mount => {
    const { source } = mount
    return 'hostPath' in source && source.hostPath === from
      ? { ...mount, source: { ...source, hostPath: to } }
      : mount
  })
