/** The doctor's probes of this machine: its disk and its open ports. Every probe has a timeout. */
import { open, rm, stat, statfs } from 'node:fs/promises'
import { createConnection } from 'node:net'
import { join } from 'node:path'
import type { Clock } from '../../../async/clock.ts'
import type { Findings } from './doctor.ts'

const ENGINE_PORT = 2375
const PORT_TIMEOUT_MS = 300
const SYNC_TRIES = 5
const SYNC_BYTES = 4_096
/** Bounds the measurement on a stalled disk. The writes completed until then are used. */
const SYNC_MS_MAX = 3_000

export const readFreeSpace = async (path: string): Promise<Findings['freeDisk']> => {
  const found = await statfs(path).catch(() => null)
  return found === null ? null : { bytes: found.bavail * found.bsize, totalBytes: found.blocks * found.bsize }
}

export const readMode = async (path: string): Promise<Findings['dataDirectory']> => {
  const found = await stat(path).catch(() => null)
  return found === null ? null : { path, mode: found.mode }
}

/** Times several small fsynced writes. Returns null if the directory is not writable. */
export const measureFsync = async (directory: string, clock: Clock): Promise<Findings['sync']> => {
  const path = join(directory, `doctor-${process.pid}-${Math.round(clock.monotonicMs())}.tmp`)
  const tookMs: number[] = []
  let file: Awaited<ReturnType<typeof open>> | null = null
  try {
    file = await open(path, 'wx', 0o600)
    const sinceMs = clock.monotonicMs()
    while (tookMs.length < SYNC_TRIES && clock.monotonicMs() - sinceMs < SYNC_MS_MAX) {
      const startedMs = clock.monotonicMs()
      await file.write(Buffer.alloc(SYNC_BYTES, tookMs.length), 0, SYNC_BYTES, 0)
      await file.datasync()
      tookMs.push(clock.monotonicMs() - startedMs)
    }
  } catch {
    return null
  } finally {
    await file?.close().catch(() => undefined)
    await rm(path, { force: true }).catch(() => undefined)
  }
  const sorted = tookMs.toSorted((left, right) => left - right)
  return { usualMs: sorted[sorted.length >> 1] ?? 0, worstMs: sorted.at(-1) ?? 0 }
}

/** Returns the addresses at which a container engine accepts commands without authentication. */
export const findOpenEngines = async (hosts: readonly string[]): Promise<readonly string[]> => {
  const unique = [...new Set(hosts)]
  const open = await Promise.all(unique.map(host => isOpen(host, ENGINE_PORT)))
  return unique.filter((_, position) => open[position]).map(host => `${host}:${ENGINE_PORT}`)
}

/** Checks whether each `host:port` accepts connections from this machine. */
export const probeListeners = (
  addresses: readonly { readonly what: string; readonly address: string }[],
): Promise<Findings['listening']> =>
  Promise.all(
    addresses.map(async ({ what, address }) => {
      const { hostname, port } = new URL(`tcp://${address}`)
      const host = hostname.replace(/^\[|\]$/g, '')
      return { what, address, isOpen: await isOpen(host, Number(port)) }
    }),
  )

/** Resolves with null if the connection is neither accepted nor refused in time. */
const isOpen = (host: string, port: number): Promise<boolean | null> =>
  new Promise(resolve => {
    const probe = createConnection({ host, port, timeout: PORT_TIMEOUT_MS })
    const settle = (isAccepted: boolean | null): void => {
      probe.destroy()
      resolve(isAccepted)
    }
    probe.once('connect', () => settle(true))
    // After a stall, timers run before the event loop reads the result of the handshake.
    probe.once('timeout', () => setImmediate(() => settle(null)))
    probe.once('error', () => settle(false))
  })
