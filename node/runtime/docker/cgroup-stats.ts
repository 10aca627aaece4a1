/**
 * Reads a container's resource usage from its cgroup (cgroups(7)). Supports cgroup v2, and cgroup v1 with one hierarchy
 * per controller.
 */
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { totalmem } from 'node:os'
import type { ContainerStats } from '../runtime.ts'

export type CgroupUsage = Pick<
  ContainerStats,
  'cpuMs' | 'memoryBytes' | 'memoryLimitBytes' | 'readBytes' | 'writtenBytes' | 'processes'
>

const GROUPS = '/sys/fs/cgroup'

/** Reads a file below `/sys/fs/cgroup` or `/proc`. Returns an empty string if the file is missing. */
export type ReadText = (path: string) => Promise<string>
const readText: ReadText = path => readFile(path, 'utf8').catch(() => '')

const numberIn = (text: string): number | null => (/^\d+\s*$/.test(text) ? Number(text) : null)

/** Parses one value from a file of `name value` lines. */
const numberAfter = (text: string, name: string): number | null => {
  const found = new RegExp(`^${name} (\\d+)$`, 'm').exec(text)?.[1]
  return found === undefined ? null : Number(found)
}

const sumOf = (text: string, pattern: RegExp): number =>
  [...text.matchAll(pattern)].reduce((sum, [, bytes]) => sum + Number(bytes), 0)

/** Memory usage without the reclaimable page cache, as `docker stats` counts it. */
const memoryOf = (
  used: string,
  stat: string,
  cacheName: string,
  limit: string,
): Pick<CgroupUsage, 'memoryBytes' | 'memoryLimitBytes'> => {
  const usedBytes = numberIn(used)
  const limitBytes = numberIn(limit) ?? Number.POSITIVE_INFINITY
  return {
    memoryBytes: usedBytes === null ? null : Math.max(0, usedBytes - (numberAfter(stat, cacheName) ?? 0)),
    memoryLimitBytes: Math.min(limitBytes, totalmem()),
  }
}

const readV2 = async (path: string, read: ReadText): Promise<CgroupUsage> => {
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

const readV1 = async (paths: ReadonlyMap<string, string>, read: ReadText): Promise<CgroupUsage> => {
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

/** The path of a container's cgroup by controller. The name of cgroup v2's only hierarchy is empty. */
export type Cgroup = ReadonlyMap<string, string>

const isV1 = (cgroup: Cgroup): boolean => cgroup.has('memory') || cgroup.has('cpuacct')

/**
 * Finds the cgroup of container `id`, which contains the process `pid`. The process may be in a child cgroup, so the
 * path is cut after the component that contains the container ID. Returns null if the process is on another machine or
 * has exited.
 */
export const findCgroup = async (pid: number, id: string, read = readText): Promise<Cgroup | null> => {
  const paths = new Map<string, string>()
  for (const line of (await read(`/proc/${pid}/cgroup`)).split('\n')) {
    const [, controllers = '', ...rest] = line.split(':')
    const [path] = new RegExp(`^.*${id}[^/]*`).exec(rest.join(':')) ?? []
    if (path !== undefined) for (const controller of controllers.split(',')) paths.set(controller, path)
  }
  return isV1(paths) || paths.has('') ? paths : null
}

const readUsage = (cgroup: Cgroup, read: ReadText): Promise<CgroupUsage> =>
  isV1(cgroup) ? readV1(cgroup, read) : readV2(cgroup.get('') ?? '', read)

/** Returns null if `findCgroup` does. */
export const readCgroupUsage = async (
  pid: number,
  id: string,
  read = readText,
): Promise<CgroupUsage | null> => {
  const cgroup = await findCgroup(pid, id, read)
  return cgroup === null ? null : readUsage(cgroup, read)
}

const BRIEF_FILES = /\/(?:cpu\.stat|cpuacct\.usage|memory\.(?:current|usage_in_bytes|stat))$/

/** Reads synchronously: these files are in memory, and the thread pool would cost several times as much. */
const readBriefFile: ReadText = async path => {
  try {
    return BRIEF_FILES.test(path) ? readFileSync(path, 'utf8') : ''
  } catch {
    return ''
  }
}

/** Reads only `cpuMs` and `memoryBytes`. */
export const readBriefUsage = async (cgroup: Cgroup): Promise<CgroupUsage> => {
  const { cpuMs, memoryBytes } = await readUsage(cgroup, readBriefFile)
  return { cpuMs, memoryBytes, memoryLimitBytes: null, readBytes: null, writtenBytes: null, processes: null }
}
