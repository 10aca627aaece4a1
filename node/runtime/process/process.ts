/**
 * The process runtime: a container is a command on the host with all that it starts. NOT A SANDBOX: it sees the machine as
 * the node's user does, shares the host's network and disk, and no memory or cpu limit is enforced. What it keeps apart is
 * its session, its environment, its working folder and its output.
 */
import { existsSync, realpathSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { availableParallelism, totalmem } from 'node:os'
import { join } from 'node:path'
import type { Clock } from '../../async/clock.ts'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import { connectionsOf } from '../host/connections.ts'
import { folderOf, listFolders, removeFolder } from '../host/container-folders.ts'
import { createPodDirectories } from '../host/pod-directories.ts'
import { createKeyedLock } from '../keyed-lock.ts'
import { createKeptLogs, type KeptLogs, withEarlier } from '../logs/retained-logs.ts'
import type { PodNetwork } from '../pod-network.ts'
import type { ContainerKey, ContainerRun, ContainerState, Runtime, RuntimeEvent } from '../runtime.ts'
import { notRunning } from '../sessions/failures.ts'
import { execute, variablesOf } from './exec.ts'
import { type HostAbilities, hostAbilities } from './host-features.ts'
import { hasExecuted, isAlive, type ProcessIdentity, readBootId } from './identity.ts'
import { joining } from './launch.ts'
import { createLogLimit } from './log-limit.ts'
import { pastOutput, readLogs } from './logs.ts'
import { readMountFailure, updatePlace } from './mounts.ts'
import { createOwnNetworks, within } from './network-namespace.ts'
import { assertPortsFree } from './ports.ts'
import { createFamilies, type Lineage, MARK } from './process-tree.ts'
import {
  clearFolder,
  EXIT_FILE,
  type FoundProcess,
  hasKept,
  hasStarted,
  lineageOf,
  markOf,
  type ProcessRecord,
  readExitCode,
  readFound,
  runtimeIdOf,
  writeRecord,
} from './record.ts'
import { checkRun, type Host, planRun } from './run-plan.ts'
import { openSession } from './sessions/session.ts'
import { resume } from './sessions/signals.ts'
import { createSockets } from './sockets/sockets.ts'
import { type HostEnvironment, spawnSupervised } from './spawn.ts'
import { statsOf } from './stats.ts'
import { createVolumeStore } from './volumes.ts'

export type ProcessRuntimeOptions = {
  readonly owner: { readonly cluster: string; readonly node: string }
  /** The node's data directory; records and output go below `pods/`. */
  readonly directory: string
  readonly environment: HostEnvironment
  readonly clock: Clock
  readonly log: Log
  /** Absent: found out. */
  readonly abilities?: HostAbilities
  /** For pods that ask for a network of their own. Absent: they are refused. */
  readonly network?: PodNetwork
  /** Where the output of a run goes before the next one takes its place. Absent: below the data directory. */
  readonly kept?: KeptLogs
  /** The directory of a volume. Absent: below the data directory. */
  readonly findVolume?: (name: string) => Promise<string>
}

/** The interval for checking adopted processes. */
const POLL_INTERVAL_MS = 150
const STARTED_POLL_INTERVAL_MS = 3
const STARTED_DEADLINE_MS = 1_000
/** SIGKILL cannot be refused; a process that is still there sits in the kernel, waiting for a device. */
const KILL_DEADLINE_MS = 5_000
/** What a command left behind while no node was there has this long to end. */
const LEFTOVER_GRACE_MS = 10_000
const SIGKILL_CODE = 137
const STARTS_MAX = 8

type Watched = {
  readonly key: ContainerKey
  readonly folder: string
  readonly identity: ProcessIdentity
  readonly lineage: Lineage
  /** Its end causes a signal. That of an adopted process does not. */
  readonly isChild: boolean
  /** The telling of its end, once begun. */
  told: Promise<void> | null
}

export const machineCapacity = () => ({
  cpuMillis: availableParallelism() * 1_000,
  memoryBytes: totalmem(),
})

export const createProcessRuntime = (options: ProcessRuntimeOptions): Runtime => {
  const { owner, environment, clock, log } = options
  // As the kernel names the folders that processes work in.
  const directory = existsSync(options.directory) ? realpathSync(options.directory) : options.directory
  const bootId = readBootId()
  const listeners = new Set<(event: RuntimeEvent) => void>()
  const watched = new Map<string, Watched>()
  const abilities = options.abilities ?? hostAbilities(environment.PATH)
  const { findVolume } = options
  const directories = createPodDirectories(directory, findVolume === undefined ? {} : { findVolume })
  const host: Host = { abilities, environment, directories, directory }
  const networks = createOwnNetworks({ network: options.network ?? null, abilities, directory })
  const sockets = createSockets(clock, abilities)
  const turns = createKeyedLock({ concurrencyMax: STARTS_MAX })
  const families = createFamilies(clock)
  const logLimit = createLogLimit({ clock, log })
  const kept = options.kept ?? createKeptLogs({ directory, clock, log })
  /** Folders whose processes are being ended: their time is not cut short when the first of them has ended. */
  const halting = new Set<string>()
  let hasSwept = false
  let cancelPoll: (() => void) | null = null
  let isClosed = false

  const tell = (event: RuntimeEvent): void => {
    for (const listener of listeners) listener(event)
  }

  const inTurn = <T>(key: ContainerKey, act: (folder: string) => Promise<T>): Promise<T> => {
    const folder = folderOf(directory, key)
    return turns.withLock(folder, () => act(folder))
  }

  const watch = (record: ProcessRecord, folder: string, identity: ProcessIdentity, isChild = false): void => {
    if (!watched.has(folder) || watched.get(folder)?.identity.startTicks !== identity.startTicks)
      watched.set(folder, {
        key: record.key,
        folder,
        identity,
        lineage: lineageOf(record, folder, identity),
        isChild,
        told: null,
      })
    schedulePoll()
  }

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
    if (isClosed || halting.has(entry.folder) || (entry.told === null && isAlive(entry.identity))) return
    entry.told ??= tellEnd(entry)
    await entry.told
  }

  const tellEnd = async (entry: Watched): Promise<void> => {
    const { key, folder, identity, lineage } = entry
    // As in a container, nothing outlives the command, whatever session it has made for itself.
    await killAll(lineage, key).catch(thrown =>
      log.warn('a process that a command left behind does not end', { error: messageOf(thrown) }),
    )
    const exitCode = await readExitCode(folder)
    if (watched.get(folder) === entry) watched.delete(folder)
    if (isClosed) return
    const runtimeId = runtimeIdOf(identity)
    tell({ type: 'exited', key, runtimeId, exitCode, outOfMemory: false })
  }

  const wait = (delayMs: number): Promise<void> => new Promise(done => void clock.after(delayMs, done))

  const killAll = async (lineage: Lineage, key: ContainerKey): Promise<void> => {
    if (await families.kill(lineage, KILL_DEADLINE_MS)) return
    throw new Failure('E_TIMEOUT', {
      message: `The process of ${key.podName} does not end.`,
      why: 'it was killed, but the kernel still holds it, as with a device that does not answer',
    })
  }

  /** Ends the command, what it started and what it left behind. */
  const halt = async (folder: string, graceMs: number): Promise<void> => {
    const found = await readFound(folder, bootId)
    // Nothing survives a new start of the machine.
    if (found === null || found.record.bootId !== bootId) return
    halting.add(folder)
    try {
      await endAll(found, graceMs)
    } finally {
      halting.delete(folder)
    }
    const entry = watched.get(folder)
    if (entry !== undefined) await check(entry)
  }

  const endAll = async (
    { record, folder, identity, state }: FoundProcess,
    graceMs: number,
  ): Promise<void> => {
    // An end that was written down may be long ago: others can have its pid and its session by now.
    const lineage = lineageOf(record, folder, state.exitCode === null ? identity : null)
    if (state.isPaused) await resume(folder, families, lineage)
    if (graceMs > 0 && (await families.ask(lineage, graceMs, record.stopSignal))) return
    // The exit code first: the supervisor is killed, too. On a full disk the code stays unknown.
    if (identity !== null && isAlive(identity))
      await writeFile(join(folder, EXIT_FILE), `${SIGKILL_CODE}\n`).catch(thrown =>
        log.warn('an exit code could not be written down', { error: messageOf(thrown) }),
      )
    await killAll(lineage, record.key)
  }

  const forget = async (folder: string, { isKept = false } = {}): Promise<void> => {
    await halt(folder, 0)
    watched.delete(folder)
    await (isKept ? clearFolder(folder) : removeFolder(folder))
  }

  /** What commands left behind that ended while no node was there. */
  const sweep = (found: readonly FoundProcess[]): void => {
    if (hasSwept) return
    hasSwept = true
    for (const { record, state } of found)
      if (state.state === 'exited')
        void inTurn(record.key, folder => halt(folder, LEFTOVER_GRACE_MS)).catch(thrown =>
          log.warn('a process that a command left behind does not end', { error: messageOf(thrown) }),
        )
  }

  /**
   * Until a restarted node would find it, and the command has taken the place of the shell: a request to end that
   * came before would be swallowed by the shell's own handlers.
   */
  const settle = async (folder: string, identity: ProcessIdentity): Promise<void> => {
    const untilMs = clock.monotonicMs() + STARTED_DEADLINE_MS
    while (isAlive(identity) && clock.monotonicMs() < untilMs) {
      if ((await hasStarted(folder)) && hasExecuted(identity)) return
      await wait(STARTED_POLL_INTERVAL_MS)
    }
  }

  const start = async (asked: ContainerRun, folder: string): Promise<ContainerState> => {
    const former = await readFound(folder, bootId)
    if (former?.state.state === 'running' && former.identity !== null) {
      watch(former.record, folder, former.identity)
      return former.state
    }
    const own = await networks.open(asked)
    const run = within(asked, own)
    const { record: setting, start: plan, furnish } = await planRun(run, folder, host, own)
    if (former !== null) await kept.keep(run.key, former.state.runtimeId, pastOutput(folder, clock))
    await forget(folder, { isKept: former?.record.isKept === true })
    const given = await sockets.open(run)
    if (own === null) await assertPortsFree(run)
    const record: ProcessRecord = {
      key: run.key,
      address: run.address,
      ports: Object.fromEntries(run.ports.map(port => [port.name, port.host])),
      startedAtMs: clock.wallMs(),
      bootId,
      ...(own === null ? {} : { hostPorts: { hostAddress: asked.address, ports: asked.pod.ports } }),
      ...(asked.pod.keepsContainers ? { isKept: true } : {}),
      ...setting,
    }
    await writeRecord(folder, record)
    await furnish()
    const marked = { ...plan.environment, [MARK]: markOf(record) }
    const { child, identity } = spawnSupervised(folder, { ...plan, sockets: given, environment: marked })
    watch(record, folder, identity, true)
    child.once('exit', () => {
      const entry = watched.get(folder)
      if (entry?.identity.pid === identity.pid) void check(entry)
    })
    await settle(folder, identity)
    if (record.isApart === true && !isAlive(identity) && !(await hasStarted(folder))) {
      const failure = await readMountFailure(folder, run)
      watched.delete(folder)
      await removeFolder(folder)
      throw failure
    }
    return {
      key: run.key,
      runtimeId: runtimeIdOf(identity),
      state: 'running',
      exitCode: null,
      outOfMemory: false,
      startedAtMs: record.startedAtMs,
      ...(record.isKept ? { isKept: true } : {}),
      ...(own === null ? {} : { address: own.address }),
      probe: { address: record.address, ports: record.ports },
    }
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
      return turns.limited(folder, () => start(run, folder))
    },
    stop: (key, graceMs) =>
      inTurn(key, async folder => {
        await halt(folder, graceMs)
        return (await readFound(folder, bootId))?.state ?? null
      }),
    remove: key =>
      inTurn(key, async folder => {
        await forget(folder)
        await kept.forget(key)
        await directories.forget(key)
      }),
    async closePod(key) {
      sockets.close(key.pod)
      await networks.close(key)
      if (!(await hasKept(directory, key))) await directories.close(key)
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
      inTurn(key, async folder => updatePlace(await readFound(folder, bootId), directories, ...change)),
    volumes: createVolumeStore(directory),
    async list() {
      const folders = await listFolders(directory)
      const all = await Promise.all(folders.map(folder => readFound(folder, bootId)))
      const own = all.filter(found => found !== null).filter(isOwn)
      sweep(own)
      for (const { record, folder, identity, state } of own)
        if (identity !== null && state.state === 'running') {
          if (!watched.has(folder)) networks.resume(record)
          watch(record, folder, identity)
        }
      const states = own.map(found => found.state)
      await kept.forgetStrays(states.map(state => state.key))
      return states
    },
    async stats() {
      const running = [...watched.values()].filter(({ told }) => told === null)
      const members = await families.members(running.map(({ lineage }) => lineage))
      return Promise.all(running.map(({ key }, position) => statsOf(key, members[position] ?? [])))
    },
    async exec(key, command, { timeoutMs }) {
      const folder = folderOf(directory, key)
      const found = await readFound(folder, bootId)
      if (found?.identity == null || found.state.state !== 'running') throw notRunning(key)
      const cwd = found.record.workingFolder ?? join(folder, 'work')
      const enter = joining(found.record, found.identity, abilities)
      const env = await variablesOf(found.identity)
      return execute(enter?.(command, cwd) ?? command, { cwd: enter === null ? cwd : '/', env, timeoutMs })
    },
    open(key, request, { signal }) {
      const open = async (folder: string) => {
        const found = await readFound(folder, bootId)
        if (found === null) throw notRunning(key)
        const lineage = watched.get(folder)?.lineage ?? lineageOf(found.record, folder, found.identity)
        return openSession(found, request, { clock, signal, abilities, families, lineage, tell })
      }
      // A pause must not come between the signals of a stop.
      const isPause = request.type === 'pause' || request.type === 'unpause'
      return isPause ? inTurn(key, open) : open(folderOf(directory, key))
    },
    async runs(key) {
      const present = await readFound(folderOf(directory, key), bootId)
      return withEarlier(kept, key, present === null ? [] : [present.state.runtimeId])
    },
    async *logs(key, { run, follow, tail, sinceMs = 0, signal }) {
      const folder = folderOf(directory, key)
      const present = await readFound(folder, bootId)
      if (run !== undefined && run !== present?.state.runtimeId) return yield* kept.read(key, run, tail)
      const identity = present?.identity ?? null
      const isRunning = () => identity !== null && isAlive(identity)
      yield* readLogs(folder, { follow, tail, sinceMs, signal, clock, isRunning })
    },
    subscribe(listener) {
      listeners.add(listener)
      return () => listeners.delete(listener)
    },
    async close() {
      isClosed = true
      cancelPoll?.()
      sockets.end()
      listeners.clear()
    },
  }
}
