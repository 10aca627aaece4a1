/** What a program that runs in a container itself has in common with its engine. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs'

const ENGINES = /^(dockerd|podman|containerd)$/

export const isInContainer = (): boolean => existsSync('/.dockerenv') || existsSync('/run/.containerenv')

/** An engine outside of this container has its pods there, too. */
export const seesEngine = (): boolean => findEngine(() => true)

/** In a container of its own, a command would find the files of that container only, and end with it. */
export const sharesFilesWithEngine = (): boolean => {
  if (!isInContainer()) return true
  const own = statSync('/')
  return findEngine(pid => {
    const { dev, ino } = statSync(`/proc/${pid}/root/`)
    return dev === own.dev && ino === own.ino
  })
}

const findEngine = (fits: (pid: string) => boolean): boolean =>
  readdirSync('/proc').some(pid => {
    if (!/^\d+$/.test(pid)) return false
    try {
      return ENGINES.test(readFileSync(`/proc/${pid}/comm`, 'utf8').trim()) && fits(pid)
    } catch {
      // It has just ended, or is another user's.
      return false
    }
  })
