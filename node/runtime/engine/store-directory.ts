/** Finds the directory in which an engine keeps its images, so that the node watches the right disk. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'

export type StoreInfo = {
  readonly DockerRootDir?: string
  readonly DriverStatus?: readonly (readonly string[])[] | null
  /** Since Docker 27. */
  readonly Containerd?: { readonly Address?: string }
}

const SNAPSHOTTER = 'io.containerd.snapshotter.v1'
const SYSTEM_SOCKET = /^(\/var)?\/run\/containerd\//
const SYSTEM_ROOT = '/var/lib/containerd'

/**
 * With containerd's image store, `data-root` applies only to a containerd that the engine started itself. The system's
 * containerd has its own root (docs.docker.com/engine/daemon). Returns null if the engine reports no directory.
 */
export const findImageDirectory = (
  { DockerRootDir, DriverStatus, Containerd }: StoreInfo,
  containerdConfig = '/etc/containerd/config.toml',
): string | null => {
  if (!DockerRootDir) return null
  if (!DriverStatus?.some(([, value]) => value === SNAPSHOTTER)) return DockerRootDir
  const isSystem = Containerd?.Address
    ? SYSTEM_SOCKET.test(Containerd.Address)
    : !existsSync(join(DockerRootDir, 'containerd', 'daemon'))
  return isSystem ? (readRoot(containerdConfig) ?? SYSTEM_ROOT) : DockerRootDir
}

const readRoot = (config: string): string | null => {
  try {
    // Reads only the top level, because the plugins' TOML tables also have `root` keys.
    const [topLevel = ''] = readFileSync(config, 'utf8').split(/^[ \t]*\[/m)
    return /^[ \t]*root[ \t]*=[ \t]*["']([^"']+)["']/m.exec(topLevel)?.[1] ?? null
  } catch {
    return null
  }
}
