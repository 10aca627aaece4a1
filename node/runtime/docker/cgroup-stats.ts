/** What the control group of a container uses, as the kernel tells it (cgroups(7)): version 2, or version 1 with its tree for each controller. */
import { readFile } from 'node:fs/promises'
import { totalmem } from 'node:os'
import type { ContainerStats } from '../runtime.ts'

export type GroupUse = Pick<
  ContainerStats,
  'cpuMs' | 'memoryBytes' | 'memoryLimitBytes' | 'readBytes' | 'writtenBytes' | 'processes'
>

const GROUPS = '/sys/fs/cgroup'

/** The text of a file below `/sys/fs/cgroup` or of `/proc`; empty: there is none. */
export type ReadText = (path: string) => Promise<string>
const readText: ReadText = path => readFile(path, 'utf8').catch(() => '')

const numberIn = (text: string): number | null => (/^\d+\s*$/.test(text) ? Number(text) : null)

/** Of a file with a name and a value in each line. */
const numberAfter = (text: string, name: string): number | null => {
  const found = new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1]
  return found === undefined ? null : Number(found)
}

const sumOf = (text: string, pattern: RegExp): number =>
  [...text.matchAll(pattern)].reduce((sum, [, bytes]) => sum + Number(bytes), 0)

/** Without the pages of files that the kernel gives back when memory is short, as the engine's clients count it. */
const memoryOf = (
  used: string,
  stat: string,
  cacheName: string,
  limit: string,
): Pick<GroupUse, 'memoryBytes' | 'memoryLimitBytes'> => {
  const usedBytes = numberIn(used)
  const limitBytes = numberIn(limit) ?? Number.POSITIVE_INFINITY
  return {
    memoryBytes: usedBytes === null ? null : Math.max(0, usedBytes - (numberAfter(stat, cacheName) ?? 0)),
    memoryLimitBytes: Math.min(limitBytes, totalmem()),
  }
}

const useOfOne = async (path: string, read: ReadText): Promise<GroupUse> => {
  const files = ['cpu.stat', 'memory.current', 'memory.stat', 'memory.max', 'io.stat', 'pids.current']
  const [cpu = '', used = '', stat = '', limit = '', io = '', pids = ''] = await Promise.all(
    files.map(name => read(`${GROUPS}${path}/${name}`)),
  )
  const cpuMicros = numberAfter(cpu, 'usage_usec')
  return {
    cpuMs: cpuMicros === null ? null : Math.round(cpuMicros / 1_000),
    ...memoryOf(used, stat, 'inactive_file', limit),
    readBytes: sumOf(io, /\brbytes=(\d+)/g),
    writtenBytes: sumOf(io, /\bwbytes=(\d+)/g),
    processes: numberIn(pids),
  }
}

const useOfSeveral = async (paths: ReadonlyMap<string, string>, read: ReadText): Promise<GroupUse> => {
  const files = [
    ['cpuacct', 'cpuacct.usage'],
    ['memory', 'memory.usage_in_bytes'],
    ['memory', 'memory.stat'],
    ['memory', 'memory.limit_in_bytes'],
    ['blkio', 'blkio.throttle.io_service_bytes_recursive'],
    ['pids', 'pids.current'],
  ] as const
  const [cpu = '', used = '', stat = '', limit = '', io = '', pids = ''] = await Promise.all(
    files.map(([controller, name]) => {
      const path = paths.get(controller)
      return path === undefined ? '' : read(`${GROUPS}/${controller}${path}/${name}`)
    }),
  )
  const cpuNanos = numberIn(cpu)
  return {
    cpuMs: cpuNanos === null ? null : Math.round(cpuNanos / 1_000_000),
    ...memoryOf(used, stat, 'total_inactive_file', limit),
    readBytes: sumOf(io, /^\d+:\d+ Read (\d+)$/gm),
    writtenBytes: sumOf(io, /^\d+:\d+ Write (\d+)$/gm),
    processes: numberIn(pids),
  }
}

/**
 * Of the container that the process is in. Its programs may have groups of their own below that of the container, whose name has its id.
 * Null: the process is on another machine, or has ended.
 */
export const groupUseOf = async (pid: number, id: string, read = readText): Promise<GroupUse | null> => {
  const paths = new Map<string, string>()
  for (const line of (await read(`/proc/${pid}/cgroup`)).split('\n')) {
    const [, controllers = '', ...rest] = line.split(':')
    const [path] = new RegExp(`^.*${id}[^/]*`).exec(rest.join(':')) ?? []
    if (path !== undefined) for (const controller of controllers.split(',')) paths.set(controller, path)
  }
  if (paths.has('memory') || paths.has('cpuacct')) return useOfSeveral(paths, read)
  const path = paths.get('')
  return path === undefined ? null : useOfOne(path, read)
}
