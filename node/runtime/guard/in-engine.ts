/**
 * Lets the pod guard (a fencing watchdog) stop an engine's containers. Uses plain HTTP, because dockerode needs three
 * times the memory of the whole guard.
 */
import { readdirSync, readFileSync } from 'node:fs'
import { LABEL, ownerFilter } from '../docker/containers.ts'
import type { EngineAddress } from '../engine/address.ts'
import { fetchFromEngine } from '../engine/http.ts'
import type { FindRunning } from '../pod-guard.ts'
import type { PodKey } from '../runtime.ts'

/** A busy engine may take this long to respond. */
const TIMEOUT_MS = 3_000
/** If a listing takes longer than this, the previous listing is used. */
const LIST_MS = 1_000
const OK_STATUSES: ReadonlySet<number> = new Set([200, 204, 304, 404, 409])

export const findInEngine = (engine: EngineAddress): FindRunning => {
  /** The last listing, by pod ID. The engine may be down when a lease expires. */
  let known: ReadonlyMap<string, readonly Listed[]> | null = null
  let listing: Promise<void> | null = null

  const call = async (method: 'GET' | 'POST', path: string, timeoutMs: number): Promise<string> => {
    const { status, body } = await fetchFromEngine(engine, method, path, timeoutMs)
    if (!OK_STATUSES.has(status)) throw new Error(`status ${status}`)
    return body
  }

  const end = async (id: string, graceMs: number): Promise<void> => {
    const seconds = Math.max(1, Math.floor(graceMs / 1_000))
    const path = graceMs > 0 ? `stop?t=${seconds}` : 'kill?signal=SIGKILL'
    // Kills the processes directly first, because the engine may not respond.
    if (graceMs === 0) killByCgroup(id)
    await call('POST', `/containers/${id}/${path}`, graceMs + TIMEOUT_MS)
  }

  const list = async (pod: PodKey): Promise<void> => {
    const filters = JSON.stringify({ label: [...ownerFilter(pod), LABEL.container] })
    const text = await call('GET', `/containers/json?filters=${encodeURIComponent(filters)}`, LIST_MS)
    known = Map.groupBy(JSON.parse(text) as readonly Listed[], ({ Labels }) => Labels[LABEL.pod] ?? '')
  }

  return async pod => {
    // Single-flight: concurrent lookups share one listing.
    listing ??= list(pod).finally(() => {
      listing = null
    })
    await listing.catch((thrown: unknown) => {
      if (known === null) throw thrown
    })
    return (known?.get(pod.pod) ?? []).map(({ Id }) => ({ end: graceMs => end(Id, graceMs) }))
  }
}

type Listed = { readonly Id: string; readonly Labels: Readonly<Record<string, string>> }

const CONTAINER_ID = /^[0-9a-f]{64}$/

/** Kills a container without the engine, by finding its ID in each process's cgroup path. Requires root. */
const killByCgroup = (container: string): void => {
  if (!CONTAINER_ID.test(container)) return
  for (const pid of readdirSync('/proc').filter(name => /^\d+$/.test(name)))
    try {
      if (readFileSync(`/proc/${pid}/cgroup`, 'utf8').includes(container))
        process.kill(Number(pid), 'SIGKILL')
    } catch {
      // The process has exited, or belongs to another user.
    }
}
