/**
 * Tells from /proc whether processes have exited. A dying process loses its command line, environment and working
 * directory before it closes its sockets and releases its locks, so their absence proves nothing. Without /proc, there
 * are no processes.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'

/** The kernel's flag of a thread that has begun to exit. */
const PF_EXITING = 0x4

export type LiveProcess = { readonly pid: number; readonly group: number; readonly isExiting: boolean }

/** Returns null once the process has exited and closed its files, even if its parent has not reaped it. */
export const readLiveProcess = (pid: number): LiveProcess | null => {
  const stat = readOrEmpty(() => readFileSync(`/proc/${pid}/stat`, 'latin1'))
  if (stat === '') return null
  // The fields of proc_pid_stat(5) after the command name, which may contain spaces.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const [state, group, flags, threadCount] = [fields[0], fields[2], fields[6], fields[17]]
  // The main thread can be a zombie while other threads still hold the files.
  if ((state === 'Z' || state === 'X') && Number(threadCount) <= 1) return null
  return { pid, group: Number(group), isExiting: (Number(flags) & PF_EXITING) !== 0 }
}

export const listLiveProcesses = (): readonly LiveProcess[] =>
  (existsSync('/proc') ? readdirSync('/proc') : [])
    .filter(name => /^\d+$/.test(name))
    .flatMap(name => readLiveProcess(Number(name)) ?? [])

/** Returns an empty string if the read fails, as it does when the process has exited or belongs to another user. */
export const readOrEmpty = (read: () => string): string => {
  try {
    return read()
  } catch {
    return ''
  }
}
