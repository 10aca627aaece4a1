/** The background traffic of a chaos run: test writes, HTTP load, and polls of the cluster state. */
import { randomUUID } from 'node:crypto'
import { setTimeout as wait } from 'node:timers/promises'
import type { Assertion } from './assertion.ts'
import type { Checker } from './checker.ts'
import { firstResponse, type NodeClient } from './node-clients.ts'

export type Watched = {
  readonly nodes: readonly NodeClient[]
  readonly checker: Checker
  readonly assertions: readonly Assertion[]
  /** The URL that receives the HTTP load. Null if there is no load. */
  readonly load: string | null
  readonly signal: AbortSignal
}

const WRITE_EVERY_MS = 200
const REQUEST_EVERY_MS = 50
const POLL_EVERY_MS = 250
const TIMEOUT_MS = 2_000
/** How often the audit trail is read. It retains only the last 4,000 changes of all clients. */
const RECORDED_EVERY_MS = 60_000

/** The name of the config that the test writes update. */
export const CONFIG = 'chaos-judge'

/** Sleeps, and resolves early when the signal aborts. */
export const pause = (ms: number, signal: AbortSignal): Promise<void> =>
  wait(Math.max(0, ms), undefined, { signal }).catch(() => undefined)

const repeat = async (signal: AbortSignal, everyMs: number, act: () => Promise<void>): Promise<void> => {
  while (!signal.aborted) {
    await act()
    await pause(everyMs, signal)
  }
}

/** Runs the traffic until the signal aborts, and resolves once the requests in flight have completed. */
export const watchAll = async ({ nodes, checker, assertions, load, signal }: Watched): Promise<void> => {
  let offset = 0
  /** Round robin over the nodes, because real clients may connect to any node. */
  const rotated = (): readonly NodeClient[] => {
    const first = offset++ % nodes.length
    return [...nodes.slice(first), ...nodes.slice(0, first)]
  }
  const write = async (): Promise<void> => {
    const id = `chaos-${randomUUID()}`
    const data = { value: Buffer.from(id).toString('base64') }
    const done = await firstResponse(rotated(), TIMEOUT_MS, client =>
      client.with({ requestId: id }).putConfig('config', { name: CONFIG, data }),
    )
    checker.write(id, done !== null, performance.now())
  }
  const request = async (url: string): Promise<void> => {
    const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS) }).catch(() => null)
    await response?.arrayBuffer().catch(() => null)
    checker.request(response !== null && response.status < 500, performance.now())
  }
  const poll = async (): Promise<void> => {
    const found = await firstResponse(rotated(), TIMEOUT_MS, async client => ({
      status: await client.status(),
      workloads: await client.workloads(),
    }))
    if (found === null) return
    checker.leader(found.status.term)
    for (const assertion of assertions) {
      const workload = found.workloads.find(({ name }) => name === assertion.workload)
      const holds = workload !== undefined && assertion.holds(workload)
      checker.assertion(assertion.text, holds, performance.now())
    }
  }
  const record = async (): Promise<void> => checker.recorded((await recordedWrites(rotated())) ?? new Set())
  await Promise.all([
    repeat(signal, WRITE_EVERY_MS, write),
    repeat(signal, RECORDED_EVERY_MS, record),
    repeat(signal, POLL_EVERY_MS, poll),
    ...(load === null ? [] : [repeat(signal, REQUEST_EVERY_MS, () => request(load))]),
  ])
}

/** Returns the request ids of the successful writes that are still in the audit trail. Null if no node responds. */
export const recordedWrites = async (nodes: readonly NodeClient[]): Promise<ReadonlySet<string> | null> =>
  firstResponse(nodes, 30_000, async client => {
    const ids = new Set<string>()
    for await (const line of client.with({ consistency: 'linear' }).audit({ follow: false }))
      if (line.type === 'record') {
        const { requestId, outcome } = JSON.parse(line.text) as { requestId: string; outcome: string }
        if (outcome === 'ok') ids.add(requestId)
      }
    return ids
  })
