/** Starts the guard's process when there is a pod to guard, and sends it the leases. */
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

/** It starts within a second, on a busy machine within a few. */
const ANSWER_MS = 10_000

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
      if (current === guard) log.warn('the guard of pods has ended', { code, signal })
      ended('its guard has ended')
    })
    child.stdin!.on('error', () => undefined)
    createInterface({ input: child.stdout! }).on('line', line => {
      guard.waiters.get(Number(line))?.resolve()
      guard.waiters.delete(Number(line))
    })
    // It does not keep the program alive.
    child.unref()
    for (const stream of [child.stdin, child.stdout]) (stream as Socket).unref()
    return guard
  }

  const order = async (guard: Guard, pods: GuardOrder['pods']): Promise<void> => {
    const number = ++lastNumber
    const { promise, resolve, reject } = Promise.withResolvers<void>()
    const timer = setTimeout(() => {
      guard.waiters.delete(number)
      reject(unguarded(`its guard did not answer within ${ANSWER_MS} ms`))
      guard.child.kill('SIGKILL')
    }, ANSWER_MS)
    guard.waiters.set(number, { resolve, reject })
    guard.child.stdin!.write(`${JSON.stringify({ number, pods } satisfies GuardOrder)}\n`)
    await promise.finally(() => clearTimeout(timer))
  }

  return {
    nowMs: bootMs,
    async hold(pods) {
      if (pods.length === 0) {
        // Nothing of its pods runs any more.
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
    message: 'Pods with unreachable.stopAfter cannot start: nothing would end them without this program.',
    why,
  })

/** In the data directory. */
const FILE = 'pod-guards'

type Guards = { readonly bootId: string; readonly guards: readonly ProcessIdentity[] }

/** Ends the guards of earlier runs of the program, which know only the leases of their time. Throws when the new one has ended already. */
const takeOver = (directory: string, pid: number, log: Log): void => {
  const own = identify(pid)
  if (own === null) throw new Error('the guard of pods has ended at once')
  const { startTicks } = own
  const former = read(directory).filter(guard => guard.pid !== pid && isAlive(guard))
  // A crash in between must leave none that is not known.
  if (former.length > 0) write(directory, [...former, { pid, startTicks }], log)
  for (const guard of former) if (isAlive(guard)) process.kill(guard.pid, 'SIGTERM')
  write(directory, [{ pid, startTicks }], log)
}

/** Without it, this guard ends the pods of a later run of the program, unless it ends before. */
const write = (directory: string, guards: readonly ProcessIdentity[], log: Log): void => {
  const text = JSON.stringify({ bootId: readBootId(), guards } satisfies Guards)
  try {
    writeFileSync(join(directory, FILE), text, { mode: 0o600 })
  } catch (thrown) {
    log.warn('the guard of pods could not be noted', { error: messageOf(thrown) })
  }
}

const read = (directory: string): readonly ProcessIdentity[] => {
  try {
    const { bootId, guards } = JSON.parse(readFileSync(join(directory, FILE), 'utf8')) as Guards
    return bootId === readBootId() ? guards : []
  } catch {
    // There was none yet.
    return []
  }
}
