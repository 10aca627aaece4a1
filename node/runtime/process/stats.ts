/** What the processes of a container use, from /proc. They share the machine's network and limits, so those are not told. */
import { readFile } from 'node:fs/promises'
import type { ContainerKey, ContainerStats } from '../runtime.ts'
import type { ProcessRow } from './process-tree.ts'

/** The kernel reports times in this unit on all machines, whatever its own clock. */
const TICK_MS = 10

type Use = {
  readonly cpuMs: number
  readonly memoryBytes: number
  readonly readBytes: number | null
  readonly writtenBytes: number | null
}

/** With that of children which have ended: their parent was told. Null when the process has ended. */
const useOf = async ({ pid }: ProcessRow): Promise<Use | null> => {
  const read = (name: string) => readFile(`/proc/${pid}/${name}`, 'utf8').catch(() => '')
  const [stat, status, io] = await Promise.all([read('stat'), read('status'), read('io')])
  if (stat === '') return null
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  const ticks = [11, 12, 13, 14].reduce((sum, position) => sum + Number(fields[position]), 0)
  return {
    cpuMs: ticks * TICK_MS,
    // Pages of files are the machine's, and shared ones would count for each process.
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
  const uses = (await Promise.all(members.map(useOf))).filter(use => use !== null)
  const sum = (field: keyof Use): number | null =>
    uses.some(use => use[field] === null) ? null : uses.reduce((total, use) => total + (use[field] ?? 0), 0)
  return {
    key,
    cpuMs: sum('cpuMs'),
    memoryBytes: sum('memoryBytes'),
    memoryLimitBytes: null,
    receivedBytes: null,
    sentBytes: null,
    readBytes: sum('readBytes'),
    writtenBytes: sum('writtenBytes'),
    processes: uses.length,
  }
}
