/**
 * The files that let a restarted daemon find a process. The daemon writes `run.json` before the start. The supervisor,
 * a small shell script that is the command's parent, writes `started` (its own /proc/PID/stat) and `exit` (the exit
 * code).
 */
import { mkdir, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { checksummedJson, parseChecksummedJson } from '../../files/atomic-write.ts'
import { podFolderOf, readFolder, readText } from '../host/container-folders.ts'
import type { HostPort } from '../pod-network.ts'
import type { ContainerKey, ContainerState, PodKey } from '../runtime.ts'
import { isAlive, type ProcessIdentity, parseStat } from './identity.ts'
import type { Lineage } from './process-tree.ts'
import type { RunUser } from './user.ts'

/** A mount of a command. */
export type MountPoint = {
  /** The path at which the command sees the mount. */
  readonly target: string
  /** A directory or file on the host. */
  readonly source: string
  /** No symlink in `source` may resolve to a path outside this directory. */
  readonly root: string
  readonly readOnly?: true
}

export type ProcessRecord = {
  readonly key: ContainerKey
  /** The address at which the process is reachable. */
  readonly address: string
  /**
   * The host ports of a pod with its own network namespace, in which case `address` is the pod's IP. Absent with host
   * networking.
   */
  readonly hostPorts?: { readonly hostAddress: string; readonly ports: readonly HostPort[] }
  /** The ports that the process listens on, by name. */
  readonly ports: Readonly<Record<string, number>>
  readonly startedAtMs: number
  readonly bootId: string
  /** Defaults to the daemon's user. */
  readonly user?: RunUser
  /** Defaults to the pod's working directory. */
  readonly workingFolder?: string
  /** Defaults to SIGTERM. */
  readonly stopSignal?: number
  /** The mounts. */
  readonly places?: readonly MountPoint[]
  /** Set if the process has a private mount namespace. */
  readonly isApart?: true
  /** Set if the command is an inetd-style acceptor, whose child processes serve the connections. */
  readonly hasConnections?: true
  /** Set for a kept container, whose working directory is reused by its next run and by the next pod. */
  readonly isKept?: true
}

/** A record with the process's current state. `identity` is null if the supervisor never started. */
export type FoundProcess = {
  readonly record: ProcessRecord
  readonly folder: string
  readonly identity: ProcessIdentity | null
  readonly state: ContainerState
}

const RECORD_FILE = 'run.json'
/** Format 1 had neither a format number nor a checksum. It is still read. */
const FORMAT = 2
const STARTED_FILE = 'started'
const WORK_FOLDER = 'work'
export const EXIT_FILE = 'exit'
/** This file exists while the processes are paused. */
export const PAUSED_FILE = 'paused'

/**
 * The marker for one run's processes. It includes the start time, so that the next run is not mistaken for a leftover
 * of this one.
 */
export const markOf = ({ key, startedAtMs }: ProcessRecord): string =>
  `${key.pod}/${key.container}/${startedAtMs}`

export const lineageOf = (
  record: ProcessRecord,
  folder: string,
  leader: ProcessIdentity | null,
): Lineage => ({
  leader,
  mark: markOf(record),
  folder,
  ...(record.hasConnections ? { hasConnections: true } : {}),
})

/**
 * The record is durable before the process exists. A crash in between leaves a record without a process, never the
 * reverse.
 */
export const writeRecord = async (folder: string, record: ProcessRecord): Promise<void> => {
  await mkdir(join(folder, WORK_FOLDER), { recursive: true, mode: 0o700 })
  const file = await open(join(folder, RECORD_FILE), 'w', 0o600)
  try {
    await file.writeFile(checksummedJson({ format: FORMAT, ...record }))
    await file.sync()
  } finally {
    await file.close()
  }
}

/** Returns null if the record is missing or invalid. Throws E_RUNTIME_UNAVAILABLE if it cannot be read. */
export const readFound = async (folder: string, bootId: string): Promise<FoundProcess | null> => {
  const record = parseRecord(await readText(join(folder, RECORD_FILE)))
  if (record === null) return null
  const identity = record.bootId === bootId ? parseStat(await readText(join(folder, STARTED_FILE))) : null
  const isRunning = identity !== null && isAlive(identity)
  const isPaused = isRunning && (await readText(join(folder, PAUSED_FILE))) !== ''
  const state: ContainerState = {
    ...runningStateOf(record, identity === null ? `never-${record.startedAtMs}` : runtimeIdOf(identity)),
    ...(isRunning ? {} : { state: 'exited', exitCode: await readExitCode(folder) }),
    ...(isPaused ? { isPaused } : {}),
  }
  return { record, folder, identity, state }
}

export const runningStateOf = (record: ProcessRecord, runtimeId: string): ContainerState => ({
  key: record.key,
  runtimeId,
  state: 'running',
  exitCode: null,
  outOfMemory: false,
  startedAtMs: record.startedAtMs,
  ...(record.isKept ? { isKept: true } : {}),
  ...(record.hostPorts === undefined ? {} : { address: record.address }),
  probe: { address: record.address, ports: record.ports },
})

/** Whether the supervisor has written its `started` file. */
export const hasStarted = async (folder: string): Promise<boolean> =>
  parseStat(await readText(join(folder, STARTED_FILE))) !== null

export const runtimeIdOf = ({ pid, startTicks }: ProcessIdentity): string => `${pid}-${startTicks}`

/** Returns null if the exit code is unknown, because the supervisor itself was killed. */
export const readExitCode = async (folder: string): Promise<number | null> => {
  const text = (await readText(join(folder, EXIT_FILE)).catch(() => '')).trim()
  return /^\d{1,3}$/.test(text) ? Number(text) : null
}

/** Whether the pod has kept containers, which the next pod will reuse. */
export const hasRetained = async (directory: string, key: PodKey): Promise<boolean> => {
  const folder = podFolderOf(directory, key)
  const texts = (await readFolder(folder)).map(name => readText(join(folder, name, RECORD_FILE)))
  return (await Promise.all(texts)).some(text => parseRecord(text)?.isKept === true)
}

/** Removes a run's records and logs, but keeps the working directory. */
export const clearFolder = async (folder: string): Promise<void> => {
  for (const name of await readFolder(folder))
    if (name !== WORK_FOLDER) await rm(join(folder, name), { recursive: true, force: true })
}

const parseRecord = (text: string): ProcessRecord | null => {
  const { format, ...read } = parseChecksummedJson(text) ?? {}
  const record = read as ProcessRecord
  const isKnown = format === undefined || format === FORMAT
  return isKnown && typeof record.key?.pod === 'string' && typeof record.bootId === 'string' ? record : null
}
