/**
 * A process beside the node program. It outlives the program, and ends pods whose leases the program has not renewed in time. Each line of
 * its input is a `GuardOrder`, which it confirms with the order's number.
 */
import { existsSync } from 'node:fs'
import { createInterface } from 'node:readline'
import { engineAddressOf } from '../engine/address.ts'
import { podFolderOf } from '../host/container-folders.ts'
import type { FindRunning, GuardedPod } from '../pod-guard.ts'
import { bootMs } from './boot-clock.ts'
import { LeaseWatch } from './lease-watch.ts'

export type GuardOptions = {
  /** The address of the engine. Absent: the node has none. */
  readonly engine?: string
  /** The node's data directory, where it runs commands of the host. */
  readonly directory?: string
}

export type GuardOrder = { readonly number: number; readonly pods: readonly GuardedPod[] }

/** A machine that wakes up runs its pods for this time, and that of a kill. */
const CHECK_MS = 250

/** Without the program it ends when nothing has run for this time: the engine may still have the order to start a container. */
const LINGER_MS = 30_000
const SURVEY_MS = 5_000
/** An engine that has not answered for this time was removed. */
const ALONE_MS_MAX = 3_600_000

const { engine, directory } = JSON.parse(process.argv[2] ?? '') as GuardOptions

const findContainers =
  engine === undefined
    ? null
    : (await import('./in-engine.ts')).findInEngine(engineAddressOf(engine, process.env))

const loadProcesses = async (): Promise<FindRunning> =>
  (await import('./in-processes.ts')).findInProcesses(directory ?? '')

/** This part of the program is large, and seldom needed where an engine runs images. */
let findProcesses = findContainers === null ? await loadProcesses() : null

const findRunning: FindRunning = async pod => {
  const isProcess = directory !== undefined && existsSync(podFolderOf(directory, pod))
  if (!isProcess) return findContainers?.(pod) ?? []
  findProcesses ??= await loadProcesses()
  return findProcesses(pod)
}

const watch = new LeaseWatch(findRunning)
let isAlone = false
let overSinceMs: number | null = null

// The program may have ended before it has read an answer.
process.stdout.on('error', () => undefined)
const input = createInterface({ input: process.stdin })
input.on('line', line => {
  const { number, pods } = JSON.parse(line) as GuardOrder
  watch.hold(pods)
  // The engine may not answer when it matters.
  void watch.survey().then(() => process.stdout.write(`${number}\n`))
})
input.on('close', () => {
  isAlone = true
  setInterval(() => void watch.survey(), SURVEY_MS)
})

const check = (): void => {
  const nowMs = bootMs()
  watch.check(nowMs)
  overSinceMs = isAlone && watch.isOver() ? (overSinceMs ?? nowMs) : null
  if (overSinceMs !== null && nowMs - overSinceMs >= LINGER_MS) process.exit()
  if (isAlone && nowMs - watch.lastEndMs() >= ALONE_MS_MAX) process.exit()
  setTimeout(check, CHECK_MS)
}
check()
