/** The CPU time of tests, from `/proc/PID/stat` (proc_pid_stat(5)). Unlike their duration, it does not depend on the machine's load. */
import { readdirSync, readFileSync } from 'node:fs'

/** Positions among the fields after the program's name. */
const STATE_AT = 0
const GROUP_AT = 2
const TIMES_FROM = 11
const TICKS_PER_SECOND = 100

type Stat = { readonly group: number; readonly seconds: number; readonly isRunnable: boolean }

/**
 * The time includes children that have exited. Returns null if the process has exited, or the system has no `/proc`.
 */
const readStat = (pid: string): Stat | null => {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
    const ticks = fields.slice(TIMES_FROM, TIMES_FROM + 4).reduce((sum, field) => sum + Number(field), 0)
    return {
      group: Number(fields[GROUP_AT]),
      seconds: ticks / TICKS_PER_SECOND,
      isRunnable: fields[STATE_AT] === 'R',
    }
  } catch {
    return null
  }
}

export const readOwnCpuSeconds = (): number => readStat('self')?.seconds ?? 0

const listGroup = (group: number): readonly string[] =>
  readdirSync('/proc').filter(name => /^\d+$/.test(name) && readStat(name)?.group === group)

const listThreads = (pid: string): readonly string[] => {
  try {
    return readdirSync(`/proc/${pid}/task`).map(thread => `${pid}/task/${thread}`)
  } catch {
    return []
  }
}

/** Whether a thread of a process group is running, or waiting for a core. */
export const isGroupRunnable = (group: number): boolean =>
  listGroup(group)
    .flatMap(listThreads)
    .some(thread => readStat(thread)?.isRunnable)

/** Sums the CPU time of a process group. Returns null if the group leader cannot be read. */
export const readGroupCpuSeconds = (group: number): number | null => {
  if (readStat(String(group)) === null) return null
  return listGroup(group).reduce((sum, pid) => sum + (readStat(pid)?.seconds ?? 0), 0)
}
