/** The default unix sockets of container engines, in order of preference. */
import { createHash } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { EngineEnvironment } from './address.ts'

const UNIX = 'unix://'

/**
 * Add new paths at the end, so that an upgraded node finds the same engine as before. `userId` is this process's user.
 */
export const defaultSockets = (
  environment: EngineEnvironment,
  userId: number | undefined = process.getuid?.(),
): readonly string[] => {
  const { HOME, XDG_RUNTIME_DIR } = environment
  const below = (folder: string | undefined, ...paths: readonly string[]): readonly string[] =>
    folder === undefined ? [] : paths.map(path => join(folder, path))
  const sockets = [
    ...chosenSocket(environment),
    '/var/run/docker.sock',
    // Docker Desktop on macOS.
    ...below(HOME, '.docker/run/docker.sock'),
    '/run/podman/podman.sock',
    ...below(XDG_RUNTIME_DIR, 'docker.sock', 'podman/podman.sock'),
    // A system service has no XDG_RUNTIME_DIR.
    ...below(userId ? `/run/user/${userId}` : undefined, 'docker.sock', 'podman/podman.sock'),
    ...contextSocket(environment),
    // Docker Desktop on Linux, Colima, Rancher Desktop.
    ...below(HOME, '.docker/desktop/docker.sock', '.colima/default/docker.sock', '.rd/docker.sock'),
  ]
  return [...new Set(sockets)].filter(path => path !== '')
}

/**
 * The unix socket in `DOCKER_HOST`, if any. A remote engine is used only on explicit request, because pods should run
 * on the node's machine.
 */
export const chosenSocket = ({ DOCKER_HOST }: EngineEnvironment): readonly string[] =>
  DOCKER_HOST?.startsWith(UNIX) ? [DOCKER_HOST.slice(UNIX.length)] : []

/** The socket of the context selected with `docker context use`, if it is local. */
const contextSocket = ({ HOME, DOCKER_CONFIG, DOCKER_CONTEXT }: EngineEnvironment): readonly string[] => {
  const folder = DOCKER_CONFIG || (HOME === undefined ? null : join(HOME, '.docker'))
  if (folder === null) return []
  try {
    const settings = DOCKER_CONTEXT ? null : readJson(join(folder, 'config.json'))
    const name = DOCKER_CONTEXT || (settings as { currentContext?: unknown }).currentContext
    if (typeof name !== 'string' || name === 'default') return []
    const id = createHash('sha256').update(name).digest('hex')
    const meta = readJson(join(folder, 'contexts', 'meta', id, 'meta.json')) as {
      Endpoints?: { docker?: { Host?: unknown } }
    }
    const host = meta.Endpoints?.docker?.Host
    return typeof host === 'string' && host.startsWith(UNIX) ? [host.slice(UNIX.length)] : []
  } catch {
    // The file is missing or not in Docker's format, so no context is selected.
    return []
  }
}

const readJson = (path: string): unknown => JSON.parse(readFileSync(path, 'utf8'))
