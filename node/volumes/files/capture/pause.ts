/**
 * Pauses containers with SIGSTOP. Unlike the cgroup freezer behind `docker pause`, that is invisible to the engine, is
 * independent of a user's pause, and never delays SIGKILL, so fencing works during a pause. A watchdog process sends
 * SIGCONT if the daemon dies or stalls.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readdirSync, readFileSync } from 'node:fs'
import type { Clock } from '../../../async/clock.ts'
import { pause } from '../../../async/stream.ts'
import type { VolumeUser, VolumeUsers } from '../../../runtime/pod-sandbox.ts'
import { identify, isAlive, type ProcessIdentity, parseStat } from '../../../runtime/process/identity.ts'

const POLL_MS = 2
/** The watchdog acts this long after the daemon should have. */
const WATCHDOG_DELAY_SECONDS = 2
/** Reads PIDs until its input closes or the time is up, and continues them in reverse order. */
const WATCHDOG = 'for pid in $(timeout "$1" cat); do all="$pid $all"; done; kill -CONT $all'

export type Pause = {
  /** Stops the containers' processes, and waits until none of them runs. Call it again for those that started since. */
  stop(signal: AbortSignal): Promise<void>
  /** Whether every process that `stop` found is still stopped, or has exited. */
  isIntact(): boolean
  /** Idempotent. */
  resume(): Promise<void>
}

export const preparePause = async (
  writers: readonly VolumeUser[],
  { users, clock, limitMs }: { readonly users: VolumeUsers; readonly clock: Clock; readonly limitMs: number },
): Promise<Pause> => {
  const seconds = String(Math.ceil(limitMs / 1_000) + WATCHDOG_DELAY_SECONDS)
  const watchdog = spawn('sh', ['-c', WATCHDOG, 'sh', seconds], {
    detached: true,
    stdio: ['pipe', 'ignore', 'ignore'],
  })
  watchdog.stdin.on('error', () => undefined)
  await once(watchdog, 'spawn')
  const seen = new Map<number, ProcessIdentity>()
  /** In the order of their stop. Processes that somebody else had stopped are not among them. */
  const stopped: (ProcessIdentity & { readonly writer: VolumeUser })[] = []
  let resuming: Promise<void> | null = null

  const notePaused = (isPaused: boolean): void => {
    for (const { pod } of writers) if (pod !== null) users.notePaused(pod, isPaused)
  }

  /** Returns false if there was no new process. */
  const stopNew = async (signal: AbortSignal): Promise<boolean> => {
    const lists = await Promise.all(
      writers.map(async writer =>
        (await writer.listPids()).flatMap(pid => {
          const found = seen.has(pid) ? null : identify(pid)
          return found === null ? [] : [{ ...found, writer }]
        }),
      ),
    )
    // Parents stop first and continue last, so that a shell does not see its job stop.
    const found = lists.flat().sort((a, b) => a.startTicks - b.startTicks || a.pid - b.pid)
    const running = found.filter(({ state }) => state !== 'T')
    await new Promise(done => watchdog.stdin.write(running.map(({ pid }) => `${pid}\n`).join(''), done))
    signal.throwIfAborted()
    for (const each of found) seen.set(each.pid, each)
    for (const each of running) send(each, 'SIGSTOP')
    stopped.push(...running)
    return found.length > 0
  }

  const resume = async (): Promise<void> => {
    const staying = await Promise.all(writers.map(writer => writer.mustStayStopped?.().catch(() => false)))
    for (const each of stopped.toReversed()) if (!staying[writers.indexOf(each.writer)]) send(each, 'SIGCONT')
    notePaused(false)
    // Killed before its input closes, or it would continue the processes that must stay stopped.
    watchdog.kill('SIGKILL')
    watchdog.stdin.destroy()
  }

  const isIntact = (): boolean => [...seen.values()].every(isQuiet)

  return {
    isIntact,
    async stop(signal) {
      notePaused(true)
      // Repeats, because a process may have forked before it stopped.
      while (await stopNew(signal))
        while (!isIntact()) {
          await pause(clock, POLL_MS, signal)
          signal.throwIfAborted()
          // Somebody else's SIGCONT cancels a stop.
          for (const each of stopped) if (!isQuiet(each)) send(each, 'SIGSTOP')
        }
    },
    resume() {
      resuming ??= resume()
      return resuming
    },
  }
}

const send = (target: ProcessIdentity, signal: 'SIGSTOP' | 'SIGCONT'): void => {
  try {
    if (isAlive(target)) process.kill(target.pid, signal)
  } catch {
    // The process has exited. If it belongs to another user, it never stops, and the pause reaches its limit.
  }
}

/**
 * Whether no thread of the process can run its own code. A thread that is blocked in the kernel (D), as in fsync or
 * vfork, stops on return, provided that the stop has begun for its process. Its call is not acknowledged, so a crash
 * could have left any part of it too.
 */
const isQuiet = (target: ProcessIdentity): boolean => {
  if (identify(target.pid)?.startTicks !== target.startTicks) return true
  const states = readThreadStates(target.pid).filter(state => state !== 'Z' && state !== 'X')
  const blockedCount = states.filter(state => state === 'D').length
  const stoppedCount = states.filter(state => state === 'T' || state === 't').length
  return blockedCount + stoppedCount === states.length && (stoppedCount > 0 || blockedCount <= 1)
}

const readThreadStates = (pid: number): readonly string[] => {
  const orNothing = <T>(read: () => readonly T[]): readonly T[] => {
    try {
      return read()
    } catch {
      // The thread or its process has exited.
      return []
    }
  }
  return orNothing(() => readdirSync(`/proc/${pid}/task`)).flatMap(thread =>
    orNothing(() => [parseStat(readFileSync(`/proc/${pid}/task/${thread}/stat`, 'latin1'))?.state ?? 'X']),
  )
}
