/**
 * Identifies a process reliably. A PID can be reused, but a PID together with its start time is unique within one boot.
 */
import { readFileSync } from 'node:fs'

export type ProcessIdentity = {
  readonly pid: number
  /** Clock ticks after boot: field 22 of /proc/PID/stat. */
  readonly startTicks: number
}

/**
 * Parses /proc/PID/stat. The parenthesised name may itself contain parentheses and spaces. Returns null if the line is
 * malformed.
 */
export const parseStat = (line: string): (ProcessIdentity & { readonly state: string }) | null => {
  const fields = line
    .slice(line.lastIndexOf(')') + 1)
    .trim()
    .split(/\s+/)
  const pid = Number.parseInt(line, 10)
  const startTicks = Number(fields[19])
  const state = fields[0]
  if (!Number.isInteger(pid) || !Number.isFinite(startTicks) || state === undefined || fields.length < 20)
    return null
  return { pid, startTicks, state }
}

/** Identifies the process that has this PID now. Returns null if there is none. */
export const identify = (pid: number): (ProcessIdentity & { readonly state: string }) | null =>
  parseStat(readProc(pid, 'stat') ?? '')

/** Whether this exact process is still running. A zombie is not. */
export const isAlive = ({ pid, startTicks }: ProcessIdentity): boolean => {
  const now = identify(pid)
  return now !== null && now.startTicks === startTicks && now.state !== 'Z' && now.state !== 'X'
}

/** Whether a shell's child has called exec. A fresh fork still has the shell's command line. */
export const hasExecuted = ({ pid }: ProcessIdentity): boolean => {
  const own = readProc(pid, 'cmdline')
  const children = readProc(pid, `task/${pid}/children`)
  // Some kernels do not list children. There is then nothing to wait for.
  if (children === null) return true
  const child = Number.parseInt(children, 10)
  return Number.isInteger(child) && readProc(child, 'cmdline') !== own
}

const readProc = (pid: number, name: string): string | null => {
  try {
    return readFileSync(`/proc/${pid}/${name}`, 'utf8')
  } catch {
    return null
  }
}

/** The boot ID changes with each boot, which invalidates all earlier process identities. */
export const readBootId = (): string => readFileSync('/proc/sys/kernel/random/boot_id', 'utf8').trim()
