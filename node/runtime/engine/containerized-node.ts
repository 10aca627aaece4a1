/** Detects what a daemon that itself runs in a container shares with its engine. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'

const ENGINES = /^(dockerd|podman|containerd)$/

export const isInContainer = (): boolean => existsSync('/.dockerenv') || existsSync('/run/.containerenv')

/**
 * Whether an engine process is visible in this PID namespace. If the engine is outside this container, so are its pods.
 */
export const seesEngine = (): boolean => findEngine(() => true)

/**
 * Whether the daemon and the engine have the same root filesystem. If not, a host command would see only the daemon's
 * container, and die with it.
 */
export const sharesFilesWithEngine = (): boolean => {
  if (!isInContainer()) return true
  const own = statSync('/')
  return findEngine(pid => {
    const { dev, ino } = statSync(`/proc/${pid}/root/`)
    return dev === own.dev && ino === own.ino
  })
}

const findEngine = (matches: (pid: string) => boolean): boolean =>
  readdirSync('/proc').some(pid => {
    if (!/^\d+$/.test(pid)) return false
    try {
      return ENGINES.test(readFileSync(`/proc/${pid}/comm`, 'utf8').trim()) && matches(pid)
    } catch {
      // The process has just exited, or belongs to another user.
      return false
    }
  })
