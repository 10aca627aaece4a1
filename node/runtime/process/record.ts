/**
 * What is written beside a process so that a restarted node finds it: `run.json` (before the start, by the node),
 * `started` (by the supervisor: its own line of /proc) and `exit` (by the supervisor: the exit code).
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
  /** Where the command finds it. */
  readonly target: string
  /** A directory or file of the machine. */
  readonly source: string
  /** No link may lead the source out of here. */
  readonly root: string
  readonly readOnly?: true
}

export type ProcessRecord = {
  readonly key: ContainerKey
  /** Where it answers. */
  readonly address: string
  /** Of a pod with a network of its own, whose address this is: its ports of the machine. Absent: it is in the machine's network. */
  readonly hostPorts?: { readonly hostAddress: string; readonly ports: readonly HostPort[] }
  /** By port name, where the process listens. */
  readonly ports: Readonly<Record<string, number>>
  readonly startedAtMs: number
  readonly bootId: string
  /** Absent: as the node. */
  readonly user?: RunUser
  /** Where the command begins. Absent: in the pod's working folder. */
  readonly workingFolder?: string
  /** Absent: SIGTERM. */
  readonly stopSignal?: number
  readonly places?: readonly MountPoint[]
  /** It has mounts that nothing else sees. */
  readonly isApart?: true
  /** The command takes connections, and other processes serve them. */
  readonly hasConnections?: true
  /** Its files stay for its next run, and for that of the next pod. */
  readonly isKept?: true
}

/** A record with what became of it. `identity` is null when its supervisor never came to life. */
export type FoundProcess = {
  readonly record: ProcessRecord
  readonly folder: string
  readonly identity: ProcessIdentity | null
  readonly state: ContainerState
}

const RECORD_FILE = 'run.json'
/** The first one said neither its number nor a checksum; it is still read. */
const FORMAT = 2
const STARTED_FILE = 'started'
const WORK_FOLDER = 'work'
export const EXIT_FILE = 'exit'
/** There while the processes are paused. */
export const PAUSED_FILE = 'paused'

/** Of one run: the next one of the same container must not be taken for a remnant of it. */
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

/** Durable before the process exists: a crash in between leaves a record without a process, never the reverse. */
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

/** Null when nothing, or nothing that makes sense, is there. Throws E_RUNTIME_UNAVAILABLE when that cannot be found out. */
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

/** Whether the supervisor has said who it is. */
export const hasStarted = async (folder: string): Promise<boolean> =>
  parseStat(await readText(join(folder, STARTED_FILE))) !== null

export const runtimeIdOf = ({ pid, startTicks }: ProcessIdentity): string => `${pid}-${startTicks}`

/** Null when it is not known: the supervisor itself was killed. */
export const readExitCode = async (folder: string): Promise<number | null> => {
  const text = (await readText(join(folder, EXIT_FILE)).catch(() => '')).trim()
  return /^\d{1,3}$/.test(text) ? Number(text) : null
}

/** Whether containers of the pod wait for the next one. */
export const hasKept = async (directory: string, key: PodKey): Promise<boolean> => {
  const folder = podFolderOf(directory, key)
  const texts = (await readFolder(folder)).map(name => readText(join(folder, name, RECORD_FILE)))
  return (await Promise.all(texts)).some(text => parseRecord(text)?.isKept === true)
}

/** Removes what is of one run, but not the files of the command. */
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
