/** The route that streams live updates of the cluster's status, nodes and workloads. */

import type { DialectDeps } from '../../../api/dialect.ts'
import { VIEWER } from '../../../api/operations/operation.ts'
import { viewInputOf } from '../../../api/operations/view-input.ts'
import { jsonLines } from '../../../api/requests/reply.ts'
import { type ApiRequest, queryFlag } from '../../../api/requests/request.ts'
import type { Route } from '../../../api/requests/route.ts'
import { createNotifier, pause } from '../../../async/stream.ts'
import type { LiveUpdate } from '../schema/live.ts'
import { createLiveView } from '../views/live.ts'
import { prepareTimes } from '../views/schedules.ts'
import { route } from './endpoint.ts'

/** The minimum interval between updates. Users would not notice faster ones. */
const PAUSE_MS = 100
/**
 * The heartbeat interval. Gossip and the state's staleness change without a log entry, and the client learns that the
 * node is still up.
 */
const BEAT_MS = 1_000

export const liveRoutes = (deps: DialectDeps): readonly Route[] => [
  route('GET', '/live', VIEWER, request => jsonLines(updates(deps, request, queryFlag(request, 'follow')))),
]

async function* updates(
  deps: DialectDeps,
  { caller, signal }: Pick<ApiRequest, 'caller' | 'signal'>,
  follow: boolean,
): AsyncGenerator<LiveUpdate> {
  const { gateway, clock } = deps
  const poll = createLiveView(caller)
  const notifier = createNotifier()
  const unsubscribe = gateway.subscribe(notifier.notify)
  try {
    while (!signal.aborted) {
      const changed = notifier.next()
      await prepareTimes(gateway.state())
      for (const update of poll(viewInputOf(deps))) {
        yield update
        await new Promise(resolve => setImmediate(resolve))
      }
      if (!follow) return
      await pause(clock, PAUSE_MS, signal)
      const beat = new AbortController()
      await Promise.race([changed, pause(clock, BEAT_MS - PAUSE_MS, AbortSignal.any([signal, beat.signal]))])
      beat.abort()
    }
  } finally {
    unsubscribe()
  }
}
