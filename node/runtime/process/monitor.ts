/**
 * Monitors the running commands: detects and reports their exits, stops them, and caps their logs. The exit of a child of this daemon
 * arrives as an event. Commands that were adopted from an earlier daemon are polled.
 */

import type { ChildProcess } from 'node:child_process'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { ContainerKey, RuntimeEvent } from '../runtime.ts'
import { isAlive, type ProcessIdentity } from './identity.ts'
import { createLogLimit } from './log-limit.ts'
import type { Lineage, ProcessTrees } from './process-tree.ts'
import {
  EXIT_FILE,
  type FoundProcess,
  lineageOf,
  type ProcessRecord,
  readExitCode,
  readFound,
  runtimeIdOf,
} from './record.ts'
import { resume } from './sessions/signals.ts'

const POLL_INTERVAL_MS = 150
/** SIGKILL cannot be caught, so a process that outlasts this is blocked in the kernel, waiting for a device. */
const KILL_DEADLINE_MS = 5_000
const SIGKILL_CODE = 137

type Watched = {
  readonly key: ContainerKey
  readonly folder: string
  readonly identity: ProcessIdentity
  readonly lineage: Lineage
  readonly isChild: boolean
  /** Set once the exit is being reported, so that it is reported only once. */
  exitReport: Promise<void> | null
}

export type Monitor = {
  /** By container folder. */
  readonly watched: ReadonlyMap<string, Watched>
  /** Without `child`, the process is adopted. */
  watch(record: ProcessRecord, folder: string, identity: ProcessIdentity, child?: ChildProcess): void
  /** No exit is reported afterwards. */
  unwatch(folder: string): void
  /** Stops the command and all its descendants, orphans included. Throws E_TIMEOUT if one survives SIGKILL. */
  stop(folder: string, graceMs: number): Promise<void>
  close(): void
}

type MonitorDeps = {
  readonly bootId: string
  readonly trees: ProcessTrees
  readonly clock: Clock
  readonly log: Log
  readonly emit: (event: RuntimeEvent) => void
}

export const createMonitor = ({ bootId, trees, clock, log, emit }: MonitorDeps): Monitor => {
  const watched = new Map<string, Watched>()
  const logLimit = createLogLimit({ clock, log })
  /** Folders with a stop in progress. The first exit must not cut the grace period of the other processes short. */
  const stopping = new Set<string>()
  let cancelPoll: (() => void) | null = null
  let isClosed = false

  const schedulePoll = (): void => {
    if (cancelPoll !== null || isClosed || watched.size === 0) return
    cancelPoll = clock.after(POLL_INTERVAL_MS, () => {
      cancelPoll = null
      for (const entry of watched.values()) if (!entry.isChild) void check(entry)
      logLimit.hold([...watched.keys()])
      schedulePoll()
    })
  }

  const check = async (entry: Watched): Promise<void> => {
    if (isClosed || stopping.has(entry.folder)) return
    if (entry.exitReport === null && isAlive(entry.identity)) return
    entry.exitReport ??= reportExit(entry)
    await entry.exitReport
  }

  const reportExit = async (entry: Watched): Promise<void> => {
    const { key, folder, identity, lineage } = entry
    // As in a container, no process outlives the command, even one in a session of its own.
    await killAll(lineage, key).catch(thrown =>
      log.warn('an orphaned child process does not exit', { error: messageOf(thrown) }),
    )
    const exitCode = await readExitCode(folder)
    if (watched.get(folder) === entry) watched.delete(folder)
    if (!isClosed)
      emit({ type: 'exited', key, runtimeId: runtimeIdOf(identity), exitCode, outOfMemory: false })
  }

  const killAll = async (lineage: Lineage, key: ContainerKey): Promise<void> => {
    if (await trees.kill(lineage, KILL_DEADLINE_MS)) return
    throw new Failure('E_TIMEOUT', {
      message: `The process of ${key.podName} does not exit.`,
      why: 'it was killed, but is blocked in the kernel, for example on an unresponsive device',
    })
  }

  const terminate = async (found: FoundProcess, graceMs: number): Promise<void> => {
    const { record, folder, identity, state } = found
    // A recorded exit may be old, and its pid and session may have been reused.
    const lineage = lineageOf(record, folder, state.exitCode === null ? identity : null)
    if (state.isPaused) await resume(folder, trees, lineage)
    if (graceMs > 0 && (await trees.terminate(lineage, graceMs, record.stopSignal))) return
    // Writes the exit code first, because the supervisor is killed too. On a full disk the code stays unknown.
    if (identity !== null && isAlive(identity))
      await writeFile(join(folder, EXIT_FILE), `${SIGKILL_CODE}\n`).catch(thrown =>
        log.warn('an exit code could not be recorded', { error: messageOf(thrown) }),
      )
    await killAll(lineage, record.key)
  }

  return {
    watched,
    watch(record, folder, identity, child) {
      if (watched.get(folder)?.identity.startTicks !== identity.startTicks) {
        const lineage = lineageOf(record, folder, identity)
        const isChild = child !== undefined
        watched.set(folder, { key: record.key, folder, identity, lineage, isChild, exitReport: null })
      }
      schedulePoll()
      child?.once('exit', () => {
        const entry = watched.get(folder)
        if (entry?.identity.pid === identity.pid) void check(entry)
      })
    },
    unwatch: folder => void watched.delete(folder),
    async stop(folder, graceMs) {
      const found = await readFound(folder, bootId)
      // No process survives a reboot.
      if (found === null || found.record.bootId !== bootId) return
      stopping.add(folder)
      await terminate(found, graceMs).finally(() => stopping.delete(folder))
      const entry = watched.get(folder)
      if (entry !== undefined) await check(entry)
    },
    close() {
      isClosed = true
      cancelPoll?.()
    },
  }
}
