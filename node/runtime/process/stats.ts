/**
 * Reads the resource usage of a container's processes from /proc. They share the host's network and limits, so those
 * are not reported.
 */
import { readFile } from 'node:fs/promises'
import type { ContainerKey, ContainerStats } from '../runtime.ts'
import type { ProcessRow } from './process-tree.ts'

/** The kernel reports CPU times in this unit (USER_HZ) on all machines, whatever its internal tick rate. */
const TICK_MS = 10

type Usage = {
  readonly cpuMs: number
  readonly memoryBytes: number
  readonly readBytes: number | null
  readonly writtenBytes: number | null
}

/** Includes the usage of children that the process has reaped. Returns null if the process has exited. */
const readUsage = async ({ pid }: ProcessRow): Promise<Usage | null> => {
  const read = (name: string) => readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')
  const [stat, status, io] = await Promise.all([read('stat'), read('status'), read('io')])
  if (stat === '') return null
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const ticks = [11, 12, 13, 14].reduce((sum, position) => sum + Number(fields[position]), 0)
  return {
    cpuMs: ticks * TICK_MS,
    // Counts only anonymous memory. File-backed pages belong to the host's cache, and shared ones would count once per
    // process.
    memoryBytes: (numberIn(status, 'RssAnon') ?? 0) * 1_024,
    readBytes: numberIn(io, 'read_bytes'),
    writtenBytes: numberIn(io, 'write_bytes'),
  }
}

const numberIn = (text: string, name: string): number | null => {
  const found = new RegExp(`^${name}:\\s+(\\d+)`, 'm').exec(text)?.[1]
  return found === undefined ? null : Number(found)
}

export const statsOf = async (key: ContainerKey, members: readonly ProcessRow[]): Promise<ContainerStats> => {
  const all = (await Promise.all(members.map(readUsage))).filter(use => use !== null)
  const sum = (field: keyof Usage): number | null =>
    all.some(use => use[field] === null) ? null : all.reduce((total, use) => total + (use[field] ?? 0), 0)
  return {
    key,
    cpuMs: sum('cpuMs'),
    memoryBytes: sum('memoryBytes'),
    memoryLimitBytes: null,
    receivedBytes: null,
    sentBytes: null,
    readBytes: sum('readBytes'),
    writtenBytes: sum('writtenBytes'),
    processes: all.length,
  }
}
