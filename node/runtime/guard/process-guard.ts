/**
 * Starts the pod guard on demand and sends it the leases. The guard is a watchdog process that stops pods whose leases
 * expire while the daemon is dead or frozen.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import type { Socket } from 'node:net'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { Failure, messageOf } from '../../diagnostics/errors.ts'
import type { Log } from '../../diagnostics/log.ts'
import type { PodGuard } from '../pod-guard.ts'
import { identify, isAlive, type ProcessIdentity, readBootId } from '../process/identity.ts'
import { bootMs } from './boot-clock.ts'
import type { GuardOptions, GuardOrder } from './guard-process.ts'

type ProcessGuardOptions = {
  /** The node's data directory. */
  readonly directory: string
  readonly runtime: GuardOptions
  readonly log: Log
}

/** The guard starts within a second, or a few seconds on a busy machine. */
const TIMEOUT_MS = 10_000

type Waiter = { readonly resolve: () => void; readonly reject: (failure: Failure) => void }
type Guard = { readonly child: ChildProcess; readonly waiters: Map<number, Waiter>; hasTakenOver: boolean }

export const createProcessGuard = ({ directory, runtime, log }: ProcessGuardOptions): PodGuard => {
  let current: Guard | null = null
  let lastNumber = 0

  const start = (): Guard => {
    const file = fileURLToPath(new URL('./guard-process.ts', import.meta.url))
    const child = spawn(process.execPath, ['--max-semi-space-size=1', file, JSON.stringify(runtime)], {
      cwd: '/',
      detached: true,
      stdio: ['pipe', 'pipe', 'ignore'],
    })
    const guard: Guard = { child, waiters: new Map(), hasTakenOver: false }
    const ended = (why: string): void => {
      if (current === guard) current = null
      for (const { reject } of guard.waiters.values()) reject(unguarded(why))
      guard.waiters.clear()
    }
    child.once('error', error => ended(messageOf(error)))
    child.once('exit', (code, signal) => {
      if (current === guard) log.warn('the pod guard has exited', { code, signal })
      ended('the pod guard has exited')
    })
    child.stdin!.on('error', () => undefined)
    createInterface({ input: child.stdout! }).on('line', line => {
      guard.waiters.get(Number(line))?.resolve()
      guard.waiters.delete(Number(line))
    })
    // The guard must not keep the daemon alive.
    child.unref()
    for (const stream of [child.stdin, child.stdout]) (stream as Socket).unref()
    return guard
  }

  const order = async (guard: Guard, pods: GuardOrder['pods']): Promise<void> => {
    const number = ++lastNumber
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const timer = setTimeout(() => {
      guard.waiters.delete(number)
      reject(unguarded(`the pod guard did not respond within ${TIMEOUT_MS} ms`))
      guard.child.kill('SIGKILL')
    }, TIMEOUT_MS)
    guard.waiters.set(number, { resolve, reject })
    guard.child.stdin!.write(`${JSON.stringify({ number, pods } satisfies GuardOrder)}\n`)
    await promise.finally(() => clearTimeout(timer))
  }

  return {
    nowMs: bootMs,
    async hold(pods) {
      if (pods.length === 0) {
        // No guarded pod is running, so the guard can exit.
        const last = current
        current = null
        if (last === null) return
        await order(last, pods)
        last.child.kill()
        return
      }
      current ??= start()
      const guard = current
      await order(guard, pods)
      if (guard.hasTakenOver) return
      takeOver(directory, guard.child.pid!, log)
      guard.hasTakenOver = true
    },
  }
}

const unguarded = (why: string): Failure =>
  new Failure('E_RUNTIME_UNAVAILABLE', {
    message: 'Pods with unreachable.stopAfter cannot start: nothing would stop them if the daemon failed.',
    why,
  })

/** The file in the data directory that lists the running guard processes. */
const FILE = 'pod-guards'

type Guards = { readonly bootId: string; readonly guards: readonly ProcessIdentity[] }

/** Terminates the guards of earlier daemons, whose leases are stale. Throws if the new guard has already exited. */
const takeOver = (directory: string, pid: number, log: Log): void => {
  const own = identify(pid)
  if (own === null) throw new Error('the pod guard exited immediately')
  const { startTicks } = own
  const stale = read(directory).filter(guard => guard.pid !== pid && isAlive(guard))
  // Records all guards first, so that a crash here leaves none unrecorded.
  if (stale.length > 0) write(directory, [...stale, { pid, startTicks }], log)
  for (const guard of stale) if (isAlive(guard)) process.kill(guard.pid, 'SIGTERM')
  write(directory, [{ pid, startTicks }], log)
}

/** If this write fails, the next daemon cannot terminate this guard, which may then stop that daemon's pods. */
const write = (directory: string, guards: readonly ProcessIdentity[], log: Log): void => {
  const text = JSON.stringify({ bootId: readBootId(), guards } satisfies Guards)
  try {
    writeFileSync(join(directory, FILE), text, { mode: 0o600 })
  } catch (thrown) {
    log.warn('the pod guard could not be recorded', { error: messageOf(thrown) })
  }
}

const read = (directory: string): readonly ProcessIdentity[] => {
  try {
    const { bootId, guards } = JSON.parse(readFileSync(join(directory, FILE), 'utf8')) as Guards
    return bootId === readBootId() ? guards : []
  } catch {
    // No guard has been recorded yet.
    return []
  }
}
