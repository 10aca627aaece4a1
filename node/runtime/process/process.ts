/**
 * The process runtime, in which a container is a host command and all its descendants. NOT A SANDBOX: the command has
 * the same view of the machine as the daemon's user, shares the host's network and disk, and has no memory or CPU
 * limit. Only its session, environment, working directory and output are separate.
 *
 * Each command runs below a supervisor that outlives the daemon. `start.ts` records it on disk and spawns it,
 * `monitor.ts` reports its exit, and a restarted daemon adopts it from the record at the first `list`.
 */
import { existsSync, realpathSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { connectionsOf } from '../host/connections.ts'
import { folderOf, listFolders } from '../host/container-folders.ts'
import { createPodDirectories } from '../host/pod-directories.ts'
import { createKeyedLock } from '../keyed-lock.ts'
import { createRetainedLogs, type RetainedLogs, withEarlier } from '../logs/retained-logs.ts'
import type { PodNetwork } from '../pod-network.ts'
import type { ContainerKey, Runtime, RuntimeEvent } from '../runtime.ts'
import { notRunning } from '../sessions/failures.ts'
import { execute, variablesOf } from './exec.ts'
import { type HostAbilities, hostAbilities } from './host-features.ts'
import { isAlive, readBootId } from './identity.ts'
import { enterRun } from './launch.ts'
import { readLogs } from './logs.ts'
import { createMonitor } from './monitor.ts'
import { updateMount } from './mounts.ts'
import { createOwnNetworks, within } from './network-namespace.ts'
import { createProcessTrees } from './process-tree.ts'
import { type FoundProcess, hasRetained, lineageOf, readFound } from './record.ts'
import { checkRun, type Host } from './run-plan.ts'
import { openSession } from './sessions/session.ts'
import { createSockets } from './sockets/sockets.ts'
import type { HostEnvironment } from './spawn.ts'
import { discardRun, type StartDeps, startRun } from './start.ts'
import { statsOf } from './stats.ts'
import { findVolumeUsers } from './volume-users.ts'
import { createVolumeStore } from './volumes.ts'

export type ProcessRuntimeOptions = {
  readonly owner: { readonly cluster: string; readonly node: string }
  /** The node's data directory; records and output go below `pods/`. */
  readonly directory: string
  readonly environment: HostEnvironment
  readonly clock: Clock
  readonly log: Log
  /** Detected by default. */
  readonly abilities?: HostAbilities
  /** The pod network, for pods that request their own IP. If absent, such pods are rejected. */
  readonly network?: PodNetwork
  /** Stores a run's logs before the next run replaces it. Defaults to a store in the data directory. */
  readonly kept?: RetainedLogs
  /** Returns a volume's directory. Defaults to one in the data directory. */
  readonly findVolume?: (name: string) => Promise<string>
}

/** The grace period for the orphaned children of a command that exited while the daemon was down. */
const LEFTOVER_GRACE_MS = 10_000
const STARTS_MAX = 8

export const machineCapacity = () => ({
  cpuMillis: availableParallelism() * 1_000,
  memoryBytes: totalmem(),
})

export const createProcessRuntime = (options: ProcessRuntimeOptions): Runtime => {
  const { owner, environment, clock, log } = options
  // Resolves symlinks, so that the path matches the working directories that /proc reports.
  const directory = existsSync(options.directory) ? realpathSync(options.directory) : options.directory
  const bootId = readBootId()
  const listeners = new Set<(event: RuntimeEvent) => void>()
  const abilities = options.abilities ?? hostAbilities(environment.PATH)
  const { findVolume } = options
  const directories = createPodDirectories(directory, findVolume === undefined ? {} : { findVolume })
  const host: Host = { abilities, environment, directories, directory }
  const networks = createOwnNetworks({ network: options.network ?? null, abilities, directory })
  const sockets = createSockets(clock, abilities)
  const locks = createKeyedLock({ concurrencyMax: STARTS_MAX })
  const trees = createProcessTrees(clock)
  const kept = options.kept ?? createRetainedLogs({ directory, clock, log })
  let hasSwept = false

  const emit = (event: RuntimeEvent): void => {
    for (const listener of listeners) listener(event)
  }

  const monitor = createMonitor({ bootId, trees, clock, log, emit })
  const { watched } = monitor
  const startDeps: StartDeps = { bootId, host, monitor, networks, sockets, kept, clock }

  const locked = <T>(key: ContainerKey, act: (folder: string) => Promise<T>): Promise<T> => {
    const folder = folderOf(directory, key)
    return locks.withLock(folder, () => act(folder))
  }

  /** Stops the orphaned children of commands that exited while the daemon was down. */
  const sweep = (found: readonly FoundProcess[]): void => {
    if (hasSwept) return
    hasSwept = true
    for (const { record, state } of found)
      if (state.state === 'exited')
        void locked(record.key, folder => monitor.stop(folder, LEFTOVER_GRACE_MS)).catch(thrown =>
          log.warn('an orphaned child process does not exit', { error: messageOf(thrown) }),
        )
  }

  const isOwn = ({ record }: FoundProcess): boolean =>
    record.key.cluster === owner.cluster && record.key.node === owner.node

  return {
    capacity: async () => machineCapacity(),
    async prepare(run, { signal }) {
      signal.throwIfAborted()
      const own = await networks.open(run)
      return checkRun(within(run, own), folderOf(directory, run.key), host, own)
    },
    start(run) {
      const folder = folderOf(directory, run.key)
      return locks.limited(folder, () => startRun(startDeps, run, folder))
    },
    stop: (key, graceMs) =>
      locked(key, async folder => {
        await monitor.stop(folder, graceMs)
        return (await readFound(folder, bootId))?.state ?? null
      }),
    remove: key =>
      locked(key, async folder => {
        await discardRun(monitor, folder)
        await kept.forget(key)
        await directories.forget(key)
      }),
    async closePod(key) {
      sockets.close(key.pod)
      await networks.close(key)
      if (!(await hasRetained(directory, key))) await directories.close(key)
    },
    openPods: async () => (await directories.pods()).map(pod => ({ ...owner, pod, podName: pod })),
    async connections({ pod }, ports) {
      const own = networks.has(pod) ? [...watched.values()].find(({ key }) => key.pod === pod) : undefined
      if (own !== undefined) return connectionsOf(own.identity.pid, null)
      return connectionsOf(
        'self',
        ports.map(({ host }) => host),
      )
    },
    updateFiles: (key, ...change) =>
      locked(key, async folder => updateMount(await readFound(folder, bootId), directories, ...change)),
    volumes: createVolumeStore(directory, findVolumeUsers(directory, bootId, trees)),
    async list() {
      const folders = await listFolders(directory)
      const all = await Promise.all(folders.map(folder => readFound(folder, bootId)))
      const own = all.filter(found => found !== null).filter(isOwn)
      sweep(own)
      for (const { record, folder, identity, state } of own)
        if (identity !== null && state.state === 'running') {
          if (!watched.has(folder)) networks.resume(record)
          monitor.watch(record, folder, identity)
        }
      const states = own.map(found => found.state)
      await kept.forgetStrays(states.map(state => state.key))
      return states
    },
    async stats() {
      const running = [...watched.values()].filter(({ exitReport }) => exitReport === null)
      const members = await trees.members(running.map(({ lineage }) => lineage))
      return Promise.all(running.map(({ key }, position) => statsOf(key, members[position] ?? [])))
    },
    async exec(key, command, { timeoutMs }) {
      const folder = folderOf(directory, key)
      const found = await readFound(folder, bootId)
      if (found?.identity == null || found.state.state !== 'running') throw notRunning(key)
      const cwd = found.record.workingFolder ?? join(folder, 'work')
      const enter = enterRun(found.record, found.identity, abilities)
      const env = await variablesOf(found.identity)
      return execute(enter?.(command, cwd) ?? command, { cwd: enter === null ? cwd : '/', env, timeoutMs })
    },
    open(key, request, { signal }) {
      const open = async (folder: string) => {
        const found = await readFound(folder, bootId)
        if (found === null) throw notRunning(key)
        const lineage = watched.get(folder)?.lineage ?? lineageOf(found.record, folder, found.identity)
        return openSession(found, request, { clock, signal, abilities, trees, lineage, emit })
      }
      // Takes the lock, so that a pause cannot fall between the signals of a stop.
      const isPause = request.type === 'pause' || request.type === 'unpause'
      return isPause ? locked(key, open) : open(folderOf(directory, key))
    },
    async runs(key) {
      const current = await readFound(folderOf(directory, key), bootId)
      return withEarlier(kept, key, current === null ? [] : [current.state.runtimeId])
    },
    async *logs(key, { run, follow, tail, sinceMs = 0, signal }) {
      const folder = folderOf(directory, key)
      const current = await readFound(folder, bootId)
      if (run !== undefined && run !== current?.state.runtimeId) return yield* kept.read(key, run, tail)
      const identity = current?.identity ?? null
      const isRunning = () => identity !== null && isAlive(identity)
      yield* readLogs(folder, { follow, tail, sinceMs, signal, clock, isRunning })
    },
    subscribe(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    async close() {
      monitor.close()
      sockets.end()
      listeners.clear()
    },
  }
}
