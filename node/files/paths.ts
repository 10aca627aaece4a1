/** The paths of the data directory and the API's socket, for the node and the CLI. */
import { homedir } from 'node:os'
import { dirname, join } from 'node:path'

export type PathEnvironment = {
  readonly TUTTI_DATA?: string | undefined
  readonly XDG_DATA_HOME?: string | undefined
  readonly HOME?: string | undefined
}

/**
 * Returns `$TUTTI_DATA` if set, else `/var/lib/tutti` for root, else `$XDG_DATA_HOME/tutti` or `~/.local/share/tutti`.
 */
export const defaultDataDirectory = (
  environment: PathEnvironment = process.env,
  isRoot: boolean = process.getuid?.() === 0,
): string => {
  if (environment.TUTTI_DATA) return environment.TUTTI_DATA
  if (isRoot) return '/var/lib/tutti'
  return join(environment.XDG_DATA_HOME || join(environment.HOME || homedir(), '.local', 'share'), 'tutti')
}

const SOCKET_NAME = 'tutti.sock'

/** The API's Unix socket. Its mode is 0600, and any client that can connect is an admin. */
export const socketPath = (dataDirectory: string): string => join(dataDirectory, SOCKET_NAME)

/** A directory that contains only the API socket, so that containers can mount it. */
export const sharedSocketFolder = (socket: string): string => join(dirname(socket), 'shared-socket')

/** A pod that mounts this host path gets the API socket, wherever the node's data directory is. */
export const MOUNTED_SOCKET = `/run/${SOCKET_NAME}`
