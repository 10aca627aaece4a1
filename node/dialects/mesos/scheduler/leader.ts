/** Forwards scheduler calls from any node to the leader, which alone holds the offers. */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { RouteResult } from '../../../api/requests/route.ts'
import { pause, withDeadline } from '../../../async/stream.ts'
import { Failure, failureOf } from '../../../diagnostics/errors.ts'
import { readBody, withBody } from '../messages/body.ts'
import { FRAMEWORK_BODY_MIB_MAX } from '../messages/limits.ts'
import { leaderRow } from '../views/master.ts'
import { HEARTBEAT_MS } from './session.ts'

export const STREAM_ID = 'mesos-stream-id'
/**
 * How long a call waits for a leader. An election takes seconds at most, and known clients give up for good after 10 s.
 */
const LEADER_WAIT_MS = 9_000
/**
 * A forwarded call waits less, because the forwarding node learns of the new leader sooner than a deposed leader does.
 */
const FORWARDED_WAIT_MS = 1_000
const RETRY_MS = 100
const IDLE_MS_MAX = 3 * HEARTBEAT_MS

/**
 * Relays the leader's event stream, and closes it cleanly if the leader fails or stops sending heartbeats. Some clients
 * notice only a clean close.
 */
async function* relayEvents<T>(events: AsyncIterable<T>, { clock, log }: DialectDeps): AsyncGenerator<T> {
  const late = (): Error => new Error(`no event within ${IDLE_MS_MAX} ms`)
  try {
    yield* withDeadline(events, IDLE_MS_MAX, clock, late)
  } catch (thrown) {
    log.debug('event stream from the leader was interrupted', { reason: failureOf(thrown).message })
  }
}

/**
 * Returns a handler that runs `act` if this node is the leader, and otherwise forwards the request. Retries during a
 * leader change.
 */
export const byLeader = (
  deps: DialectDeps,
  act: (request: ApiRequest, body: Uint8Array) => Promise<RouteResult>,
): ((request: ApiRequest) => Promise<RouteResult>) => {
  const { offers: book, peers, clock, node } = deps

  /** Waits for a leader and returns its node, or null if this node is the leader. Throws E_NO_LEADER at `untilMs`. */
  const awaitLeader = async (request: ApiRequest, untilMs: number) => {
    while (clock.monotonicMs() < untilMs && !request.signal.aborted) {
      if (book.isOpen) return null
      const leader = leaderRow(deps)
      if (leader !== null && leader.id !== node.id && !request.isForwarded) return leader
      await Promise.race([book.opened, pause(clock, RETRY_MS, request.signal)])
    }
    throw new Failure('E_NO_LEADER', { message: 'the cluster has no leader now', try: 'again in a moment' })
  }

  const attempt = async (request: ApiRequest, body: Uint8Array, untilMs: number): Promise<RouteResult> => {
    const leader = await awaitLeader(request, untilMs)
    if (leader === null) return act(request, body)
    const reply = await peers.forward(leader, request)
    if (reply.status === 503) throw new Failure('E_NO_LEADER', 'the leader has changed')
    if (!(STREAM_ID in reply.headers) || !('body' in reply)) return reply
    const { body: events } = reply
    return typeof events === 'string' || events instanceof Uint8Array
      ? reply
      : { ...reply, body: relayEvents(events, deps) }
  }

  return async incoming => {
    const body = await readBody(incoming, FRAMEWORK_BODY_MIB_MAX)
    const request = withBody(incoming, body)
    const untilMs = clock.monotonicMs() + (request.isForwarded ? FORWARDED_WAIT_MS : LEADER_WAIT_MS)
    for (;;)
      try {
        return await attempt(request, body, untilMs)
      } catch (thrown) {
        const isLate = clock.monotonicMs() >= untilMs || request.signal.aborted
        // Retrying is safe, because calls are idempotent: an offer can be used only once, and tasks have ids.
        if (isLate || !isTransient(thrown)) throw thrown
        await pause(clock, RETRY_MS, request.signal)
      }
  }
}

/** Whether the error is typical of a leader failure or an election. */
const isTransient = (thrown: unknown): boolean =>
  ['E_NO_LEADER', 'E_UNREACHABLE', 'E_NO_QUORUM', 'E_TIMEOUT'].includes(failureOf(thrown).code)
