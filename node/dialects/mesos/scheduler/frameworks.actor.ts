/**
 * Enforces the failover timeout, on the leader. Briefly holds the fair share of a framework whose scheduler has
 * disconnected, because most schedulers reconnect after a node failure. Removes a framework that stays disconnected,
 * with all its tasks.
 */

import { type ObjectRow, type OfferBook, objectKey } from '../../../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../../../actor/actor.ts'
import { pipeEnd } from '../../../actor/pipe-end.ts'
import type { Consensus } from '../../../consensus/consensus.ts'
import { FRAMEWORK_KIND } from '../model/frameworks.ts'

export type FrameworksDeps = {
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit'>
  readonly offers: Pick<OfferBook, 'isSeeking' | 'seek'>
}

export type FrameworksMessage =
  | { readonly type: 'frameworks/Check' }
  | { readonly type: 'frameworks/Removed'; readonly key: string }

const CHECK_MS = 1_000
const SUBMIT_TIMEOUT_MS = 5_000
/**
 * The minimum failover timeout. It gives a scheduler time to find another node after the leader or the forwarding node
 * fails.
 */
const FAILOVER_MS_MIN = 30_000
/**
 * How long offers are held for a disconnected framework. Otherwise other frameworks would take its share and not
 * release it.
 */
const SHARE_HELD_MS = 10_000

export const frameworksActor = ({ consensus, offers }: FrameworksDeps): Behavior<FrameworksMessage> => {
  const removing = new Set<string>()
  /** When each framework was first seen disconnected, on the monotonic clock. */
  const awaySinceMs = new Map<string, number>()
  /**
   * The frameworks whose share is held by a placeholder subscription, each with the function that cancels it. A
   * reconnecting scheduler replaces the placeholder.
   */
  const held = new Map<string, () => void>()

  const release = (key: string): void => {
    held.get(key)?.()
    held.delete(key)
  }

  const check = ({ spec, modifiedIndex }: ObjectRow, ctx: ActorContext<FrameworksMessage>) => {
    const key = objectKey(spec)
    if (removing.has(key)) return
    const id = spec.name.slice(0, spec.name.indexOf('/'))
    if (offers.isSeeking(id) && !held.has(key)) return void awaySinceMs.delete(key)
    const nowMs = ctx.monotonicMs()
    const sinceMs = awaySinceMs.get(key)
    if (sinceMs === undefined) {
      awaySinceMs.set(key, nowMs)
      const roles = spec.role === undefined ? [] : [spec.role]
      held.set(key, offers.seek(id, { roles, suppressed: [], listener: () => undefined }))
      return
    }
    if (nowMs - sinceMs >= SHARE_HELD_MS) {
      release(key)
      if (offers.isSeeking(id)) return void awaySinceMs.delete(key)
    }
    if (nowMs - sinceMs < Math.max(FAILOVER_MS_MIN, spec.failoverMs ?? 0)) return
    removing.add(key)
    ctx.log.info('framework removed, because its scheduler did not come back', { key })
    const command = { type: 'object/Remove', atMs: ctx.wallMs(), key, checkIndex: modifiedIndex } as const
    const work = consensus.submit(command, { timeoutMs: SUBMIT_TIMEOUT_MS })
    pipeEnd(ctx, work, { type: 'frameworks/Removed', key }, 'not removed', { key })
  }

  return {
    start(ctx) {
      ctx.self.send({ type: 'frameworks/Check' })
    },
    receive(message, ctx) {
      if (message.type === 'frameworks/Removed') {
        removing.delete(message.key)
        awaySinceMs.delete(message.key)
        return
      }
      ctx.after(CHECK_MS, { type: 'frameworks/Check' })
      if (consensus.status().role !== 'leader') return
      const { objects } = consensus.state()
      for (const key of held.keys()) if (!objects.has(key)) release(key)
      for (const row of FRAMEWORK_KIND.list({ objects })) check(row, ctx)
    },
  }
}
