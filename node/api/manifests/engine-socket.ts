/**
 * To a client of Docker, the engine's socket is that of the API it talks to, so containers that mount it get Tutti's. Pure. Programs that
 * watch each machine, in global workloads, keep the engine of their node.
 */
import type { Mount } from '../../../scheduler/index.ts'
import { MOUNTED_SOCKET } from '../../files/paths.ts'

export const ENGINE_SOCKET = '/var/run/docker.sock'

export const hostPathFor = (path: string): string => (path === ENGINE_SOCKET ? MOUNTED_SOCKET : path)

export const withApiSocket = (mounts: readonly Mount[]): readonly Mount[] =>
  replaced(mounts, ENGINE_SOCKET, MOUNTED_SOCKET)

/** As these clients name it. */
export const withEngineSocket = (mounts: readonly Mount[]): readonly Mount[] =>
  replaced(mounts, MOUNTED_SOCKET, ENGINE_SOCKET)

const replaced = (mounts: readonly Mount[], from: string, to: string): readonly Mount[] =>
  mounts.map(mount => {
    const { source } = mount
    return 'hostPath' in source && source.hostPath === from
      ? { ...mount, source: { ...source, hostPath: to } }
      : mount
  })
