/** Starts a run of a command: discards the previous run, writes the record, and spawns the supervisor. */
import type { Clock } from '../../async/clock.ts'
import { removeFolder } from '../host/container-folders.ts'
import type { RetainedLogs } from '../logs/retained-logs.ts'
import type { ContainerRun, ContainerState } from '../runtime.ts'
import { hasExecuted, isAlive, type ProcessIdentity } from './identity.ts'
import { pastOutput } from './logs.ts'
import type { Monitor } from './monitor.ts'
import { readMountFailure } from './mounts.ts'
import { type createOwnNetworks, within } from './network-namespace.ts'
import { assertPortsFree } from './ports.ts'
import { MARK } from './process-tree.ts'
import {
  clearFolder,
  hasStarted,
  markOf,
  type ProcessRecord,
  readFound,
  runningStateOf,
  runtimeIdOf,
  writeRecord,
} from './record.ts'
import { type Host, planRun } from './run-plan.ts'
import type { createSockets } from './sockets/sockets.ts'
import { spawnSupervised } from './spawn.ts'

const STARTED_POLL_INTERVAL_MS = 3
/** Long enough for a busy machine. Until the supervisor has written its start marker, the run is listed as exited. */
const STARTED_DEADLINE_MS = 10_000

export type StartDeps = {
  readonly bootId: string
  readonly host: Host
  readonly monitor: Monitor
  readonly networks: ReturnType<typeof createOwnNetworks>
  readonly sockets: ReturnType<typeof createSockets>
  readonly kept: RetainedLogs
  readonly clock: Clock
}

/** Idempotent: adopts a command that already runs. The caller holds the lock of `folder`. */
export const startRun = async (
  deps: StartDeps,
  requested: ContainerRun,
  folder: string,
): Promise<ContainerState> => {
  const { bootId, host, monitor, networks, sockets, kept, clock } = deps
  const previous = await readFound(folder, bootId)
  if (previous?.state.state === 'running' && previous.identity !== null) {
    monitor.watch(previous.record, folder, previous.identity)
    return previous.state
  }
  const own = await networks.open(requested)
  const run = within(requested, own)
  const { record: setting, start: plan, populate } = await planRun(run, folder, host, own)
  if (previous !== null) await kept.keep(run.key, previous.state.runtimeId, pastOutput(folder, clock))
  await discardRun(monitor, folder, { isKept: previous?.record.isKept === true })
  const given = await sockets.open(run)
  if (own === null) await assertPortsFree(run)
  const record: ProcessRecord = {
    key: run.key,
    address: run.address,
    ports: Object.fromEntries(run.ports.map(port => [port.name, port.host])),
    startedAtMs: clock.wallMs(),
    bootId,
    ...(own === null ? {} : { hostPorts: { hostAddress: requested.address, ports: requested.pod.ports } }),
    ...(requested.pod.keepsContainers ? { isKept: true } : {}),
    ...setting,
  }
  await writeRecord(folder, record)
  await populate()
  const marked = { ...plan.environment, [MARK]: markOf(record) }
  const { child, identity } = spawnSupervised(folder, { ...plan, sockets: given, environment: marked })
  monitor.watch(record, folder, identity, child)
  await waitForExec(clock, folder, identity)
  if (record.isApart === true && !isAlive(identity) && !(await hasStarted(folder))) {
    const failure = await readMountFailure(folder, run)
    monitor.unwatch(folder)
    await removeFolder(folder)
    throw failure
  }
  return runningStateOf(record, runtimeIdOf(identity))
}

/** Kills the run and deletes its files. With `isKept`, the working directory stays for the next run. */
export const discardRun = async (
  monitor: Monitor,
  folder: string,
  { isKept = false } = {},
): Promise<void> => {
  await monitor.stop(folder, 0)
  monitor.unwatch(folder)
  await (isKept ? clearFolder(folder) : removeFolder(folder))
}

/**
 * Waits until the supervisor shell has written its start marker (by which a restarted daemon finds the process) and has
 * called exec for the command. Before exec, the shell's own signal handlers would swallow a stop signal.
 */
const waitForExec = async (clock: Clock, folder: string, identity: ProcessIdentity): Promise<void> => {
  const untilMs = clock.monotonicMs() + STARTED_DEADLINE_MS
  while (isAlive(identity) && clock.monotonicMs() < untilMs) {
    if ((await hasStarted(folder)) && hasExecuted(identity)) return
    await new Promise<void>(done => clock.after(STARTED_POLL_INTERVAL_MS, done))
  }
}
