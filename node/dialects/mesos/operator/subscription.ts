/**
 * The event stream of the operator call SUBSCRIBE. The leader serves it, because only the leader knows which schedulers
 * are connected.
 */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { JsonMap } from '../../../api/manifests/json.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import { createNotifier, pause } from '../../../async/stream.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import { recordOf, writeMessage } from '../messages/messages.ts'
import { frameworkOfChange } from '../model/task.ts'
import type { Viewer } from '../views/cluster.ts'
import type { FrameworkView } from '../views/framework.ts'
import { diffAgents, diffFramework } from './events.ts'
import { getState } from './state.ts'

/** The same interval as in Mesos. */
const HEARTBEAT_MS = 15_000
/** Polling catches what writes no log entry: scheduler connections, and statuses caused by timeouts. */
const POLL_MS = 1_000
/** Debounces bursts of changes. */
const DEBOUNCE_MS = 20
/** How long a subscription waits for a leader. An election normally takes about a second. */
const LEADER_WAIT_MS = 10_000

type Changes = {
  /**
   * Returns the namespaces that changed since the last call, or null if log entries were missed and any may have
   * changed.
   */
  take(): ReadonlySet<string> | null
  next(): Promise<void>
}

const followChanges = ({ gateway, clock, log }: DialectDeps, signal: AbortSignal): Changes => {
  const notifier = createNotifier()
  let changed = new Set<string>()
  let hasGap = false
  const follow = async (): Promise<void> => {
    const fromIndex = gateway.state().index + 1
    for await (const entry of gateway.entries({ fromIndex, follow: true, signal })) {
      if ('type' in entry) hasGap = true
      else for (const change of entry.changes) changed.add(frameworkOfChange(change) ?? '')
      notifier.notify()
    }
  }
  follow().catch(thrown => log.error('failed to read changes for operator subscriptions', { error: thrown }))
  return {
    take() {
      const taken = hasGap ? null : changed
      hasGap = false
      changed = new Set()
      return taken
    },
    async next() {
      const cancel = clock.after(POLL_MS, notifier.notify)
      signal.addEventListener('abort', notifier.notify)
      await notifier.next()
      signal.removeEventListener('abort', notifier.notify)
      cancel()
      await pause(clock, DEBOUNCE_MS, signal)
    },
  }
}

/** Opens the event stream. Throws E_NO_LEADER if this node does not become the leader in time. */
export const subscribe = async (
  deps: DialectDeps,
  viewer: Viewer,
  { signal, headers }: ApiRequest,
): Promise<AsyncIterable<Uint8Array>> => {
  const { offers: book, clock } = deps
  await Promise.race([book.opened, pause(clock, LEADER_WAIT_MS, signal)])
  if (!book.isOpen)
    throw new Failure('E_NO_LEADER', { message: 'the cluster has no leader now', try: 'again in a moment' })
  const record = (event: JsonMap): Uint8Array => recordOf(writeMessage('master.Event', event, headers.accept))
  return streamEvents(deps, viewer, signal, record)
}

async function* streamEvents(
  deps: DialectDeps,
  viewer: Viewer,
  signal: AbortSignal,
  record: (event: JsonMap) => Uint8Array,
): AsyncGenerator<Uint8Array> {
  const { offers: book, clock } = deps
  const ended = new AbortController()
  const changes = followChanges(deps, AbortSignal.any([signal, ended.signal]))
  try {
    const first = viewer.cluster()
    const known = new Map<string, FrameworkView>(first.frameworks.map(each => [each.id, each]))
    let { agents } = first
    yield record({
      type: 'SUBSCRIBED',
      subscribed: { get_state: getState(first), heartbeat_interval_seconds: HEARTBEAT_MS / 1_000 },
    })
    yield record({ type: 'HEARTBEAT' })
    let sentAtMs = clock.monotonicMs()
    while (!signal.aborted && book.isOpen) {
      await changes.next()
      const changed = changes.take()
      const members = viewer.agents()
      const events = [...diffAgents({ state: deps.gateway.state(), frameworks: [] }, agents, members)]
      agents = members
      for (const id of new Set([...viewer.frameworkIds(), ...known.keys()])) {
        const before = known.get(id) ?? null
        const isSame = before !== null && before.isConnected === book.isSeeking(id)
        if (changed !== null && isSame && !changed.has(id)) continue
        const after = viewer.framework(id)
        events.push(...diffFramework(deps.gateway.state(), before, after))
        if (after === null) known.delete(id)
        else known.set(id, after)
      }
      if (events.length === 0 && clock.monotonicMs() - sentAtMs >= HEARTBEAT_MS)
        events.push({ type: 'HEARTBEAT' })
      if (events.length > 0) sentAtMs = clock.monotonicMs()
      for (const event of events) yield record(event)
    }
  } finally {
    ended.abort()
  }
}
