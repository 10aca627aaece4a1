/**
 * On the leader: keeps the share of frameworks whose schedulers have just gone, because most of them come back after the death of a node. Removes
 * those that have been away for too long, with all that they run.
 */

import { type ObjectRow, type OfferBook, objectKey } from '../../../../scheduler/index.ts'
import type { ActorContext, Behavior } from '../../../actor/actor.ts'
import { pipeEnd } from '../../../actor/pipe-end.ts'
import type { Consensus } from '../../../consensus/consensus.ts'
import { FRAMEWORK_KIND } from './frameworks.ts'

export type FrameworksDeps = {
  readonly consensus: Pick<Consensus, 'state' | 'status' | 'submit'>
  readonly offers: Pick<OfferBook, 'isSeeking' | 'seek'>
}

export type FrameworksMessage =
  | { readonly type: 'frameworks/Check' }
  | { readonly type: 'frameworks/Removed'; readonly key: string }

const CHECK_MS = 1_000
const SUBMIT_TIMEOUT_MS = 5_000
/** So long each of them may take to find another node after the death of the leader, or of the one in between. */
const AWAY_MS_MIN = 30_000
/** Without its offers, others would take its share and not give it back. */
const SHARE_KEPT_MS = 10_000

export const frameworksActor = ({ consensus, offers }: FrameworksDeps): Behavior<FrameworksMessage> => {
  const removing = new Set<string>()
  /** On the monotonic clock. */
  const awaySinceMs = new Map<string, number>()
  /** Those whose share is kept, and what ends it. A scheduler that comes back takes its place. */
  const kept = new Map<string, () => void>()

  const release = (key: string): void => {
    kept.get(key)?.()
    kept.delete(key)
  }

  const check = ({ spec, modifiedIndex }: ObjectRow, ctx: ActorContext<FrameworksMessage>) => {
    const key = objectKey(spec)
    if (removing.has(key)) return
    const id = spec.name.slice(0, spec.name.indexOf('/'))
    if (offers.isSeeking(id) && !kept.has(key)) return void awaySinceMs.delete(key)
    const nowMs = ctx.monotonicMs()
    const sinceMs = awaySinceMs.get(key)
    if (sinceMs === undefined) {
      awaySinceMs.set(key, nowMs)
      const roles = spec.role === undefined ? [] : [spec.role]
      kept.set(key, offers.seek(id, { roles, suppressed: [], listener: () => undefined }))
      return
    }
    if (nowMs - sinceMs >= SHARE_KEPT_MS) {
      release(key)
      if (offers.isSeeking(id)) return void awaySinceMs.delete(key)
    }
    if (nowMs - sinceMs < Math.max(AWAY_MS_MIN, spec.failoverMs ?? 0)) return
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
      for (const key of kept.keys()) if (!objects.has(key)) release(key)
      for (const row of FRAMEWORK_KIND.list({ objects })) check(row, ctx)
    },
  }
}
