/** Calls on any node, which the leader answers: only it has the offers. */

import type { DialectDeps } from '../../../api/dialect.ts'
import type { ApiRequest } from '../../../api/requests/request.ts'
import type { Answer } from '../../../api/requests/route.ts'
import { pause, withDeadline } from '../../../async/stream.ts'
import { Failure, failureOf } from '../../../diagnostics/errors.ts'
import { readWhole } from '../messages/body.ts'
import { FRAMEWORK_BODY_MIB_MAX } from '../messages/limits.ts'
import { HEARTBEAT_MS } from './session.ts'

export const STREAM_ID = 'mesos-stream-id'
/** After the death of a leader there is a new one within seconds. Known clients wait 10 s, and then never ask again. */
const LEADER_WITHIN_MS = 9_000
/** The node that forwards a call knows the next leader sooner than a former one. */
const FORWARDED_WITHIN_MS = 1_000
const RETRY_MS = 100
const SILENCE_MS_MAX = 3 * HEARTBEAT_MS

/** The same request, with a body that can be read again. */
const withBody = async (request: ApiRequest): Promise<readonly [ApiRequest, Uint8Array]> => {
  const body = await readWhole(request, FRAMEWORK_BODY_MIB_MAX)
  async function* bytes() {
    yield body
  }
  return [{ ...request, bytes }, body]
}

/** The events of a framework from the leader. They end when it has died, because some clients notice only an end. */
async function* untilCut<T>(events: AsyncIterable<T>, { clock, log }: DialectDeps): AsyncGenerator<T> {
  const late = (): Error => new Error(`no event within ${SILENCE_MS_MAX} ms`)
  try {
    yield* withDeadline(events, SILENCE_MS_MAX, clock, late)
  } catch (thrown) {
    log.debug('the leader has left a framework', { reason: failureOf(thrown).message })
  }
}

/** `act`: on the leader. */
export const byLeader = (
  deps: DialectDeps,
  act: (request: ApiRequest, body: Uint8Array) => Promise<Answer>,
): ((request: ApiRequest) => Promise<Answer>) => {
  const { offers: book, gateway, peers, clock, node } = deps

  /** Null: this node leads. */
  const leaderOf = async (request: ApiRequest, untilMs: number) => {
    while (clock.monotonicMs() < untilMs && !request.signal.aborted) {
      if (book.isOpen) return null
      const { leader } = gateway.status()
      const row =
        leader === null ? undefined : [...gateway.state().nodes.values()].find(({ id }) => id === leader)
      if (row !== undefined && row.id !== node.id && !request.isForwarded) return row
      await Promise.race([book.opened, pause(clock, RETRY_MS, request.signal)])
    }
    throw new Failure('E_NO_LEADER', { message: 'the cluster has no leader now', try: 'again in a moment' })
  }

  const ask = async (request: ApiRequest, body: Uint8Array, untilMs: number): Promise<Answer> => {
    const leader = await leaderOf(request, untilMs)
    if (leader === null) return act(request, body)
    const reply = await peers.forward(leader, request)
    if (reply.status === 503) throw new Failure('E_NO_LEADER', 'the leader has changed')
    if (!(STREAM_ID in reply.headers) || !('body' in reply)) return reply
    const { body: events } = reply
    return typeof events === 'string' || events instanceof Uint8Array
      ? reply
      : { ...reply, body: untilCut(events, deps) }
  }

  return async incoming => {
    const [request, body] = await withBody(incoming)
    const untilMs = clock.monotonicMs() + (request.isForwarded ? FORWARDED_WITHIN_MS : LEADER_WITHIN_MS)
    for (;;)
      try {
        return await ask(request, body, untilMs)
      } catch (thrown) {
        const isLate = clock.monotonicMs() >= untilMs || request.signal.aborted
        // Each call may come twice: offers are taken once, and tasks have ids.
        if (isLate || !isPassing(thrown)) throw thrown
        await pause(clock, RETRY_MS, request.signal)
      }
  }
}

/** A leader that is just dying or being elected. */
const isPassing = (thrown: unknown): boolean =>
  ['E_NO_LEADER', 'E_UNREACHABLE', 'E_NO_QUORUM', 'E_TIMEOUT'].includes(failureOf(thrown).code)
