/**
 * The pod guard: a watchdog process for fencing. It outlives the daemon, and stops pods whose leases the daemon has not
 * renewed in time. Each line on its stdin is a `GuardOrder`, which it acknowledges by printing the order's number.
 */
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { engineAddressOf } from '../engine/address.ts'
import { podFolderOf } from '../host/container-folders.ts'
import type { FindRunning, GuardedPod } from '../pod-guard.ts'
import { bootMs } from './boot-clock.ts'
import { LeaseWatch } from './lease-watch.ts'

export type GuardOptions = {
  /** The engine's address. Absent if the node has no engine. */
  readonly engine?: string
  /** The node's data directory. Set if the node runs host commands. */
  readonly directory?: string
}

export type GuardOrder = { readonly number: number; readonly pods: readonly GuardedPod[] }

/** After a resume from suspend, expired pods run for at most this long, plus the time that a kill takes. */
const CHECK_MS = 250

/**
 * Once the daemon is gone, the guard exits after no pod has run for this long. The engine may still be processing a
 * start request.
 */
const LINGER_MS = 30_000
const SURVEY_MS = 5_000
/**
 * Without a daemon, the guard exits this long after the last lease, assuming that an engine which never responded was
 * uninstalled.
 */
const ORPHANED_MS_MAX = 3_600_000

const { engine, directory } = JSON.parse(process.argv[2] ?? '') as GuardOptions

const findContainers =
  engine === undefined
    ? null
    : (await import('./in-engine.ts')).findInEngine(engineAddressOf(engine, process.env))

const loadProcesses = async (): Promise<FindRunning> =>
  (await import('./in-processes.ts')).findInProcesses(directory ?? '')

/** Loaded lazily, because the process runtime is large and rarely needed on a node with an engine. */
let findProcesses = findContainers === null ? await loadProcesses() : null

const findRunning: FindRunning = async pod => {
  const isProcess = directory !== undefined && existsSync(podFolderOf(directory, pod))
  if (!isProcess) return findContainers?.(pod) ?? []
  findProcesses ??= await loadProcesses()
  return findProcesses(pod)
}

const watch = new LeaseWatch(findRunning)
let isOrphaned = false
let overSinceMs: number | null = null

// The daemon may exit before it reads an acknowledgement.
process.stdout.on('error', () => undefined)
const input = createInterface({ input: process.stdin })
input.on('line', line => {
  const { number, pods } = JSON.parse(line) as GuardOrder
  watch.hold(pods)
  // Lists the containers now, because the engine may be unresponsive when a lease expires.
  void watch.survey().then(() => process.stdout.write(`${number}\n`))
})
input.on('close', () => {
  isOrphaned = true
  setInterval(() => void watch.survey(), SURVEY_MS)
})

const check = (): void => {
  const nowMs = bootMs()
  watch.check(nowMs)
  overSinceMs = isOrphaned && watch.isOver() ? (overSinceMs ?? nowMs) : null
  if (overSinceMs !== null && nowMs - overSinceMs >= LINGER_MS) process.exit()
  if (isOrphaned && nowMs - watch.lastEndMs() >= ORPHANED_MS_MAX) process.exit()
  setTimeout(check, CHECK_MS)
}
check()
