/** Views of tokens, without their secrets, and of events. */
import type { ClusterEvent, Token } from '../../../../scheduler/index.ts'
import type { Gap } from '../../../api/gateway/watch.ts'
import { isVolumeHiddenFrom } from '../../../api/operations/tenancy/mesos-volumes.ts'
import { isoTime, type ViewInput } from '../../../api/operations/view-input.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { Caller } from '../../../peers/caller.ts'
import type { TokenView } from '../schema/access.ts'
import type { EventView } from '../schema/api.ts'

/** Newest first. */
export const tokensView = ({ state, nowMs }: ViewInput): readonly TokenView[] =>
  [...state.tokens.values()]
    .sort((a, b) => b.createdAtMs - a.createdAtMs)
    .map(token => tokenView(token, nowMs))

const tokenView = (token: Token, nowMs: number): TokenView => ({
  id: token.id,
  kind: token.kind,
  name: token.name ?? null,
  role: token.role,
  namespace: token.namespace ?? null,
  grants: token.grants ?? [],
  usesLeft: token.usesLeft,
  expiresAt: isoTime(token.expiresAtMs),
  state: tokenState(token, nowMs),
})

export const tokenState = (token: Token, nowMs: number): TokenView['state'] => {
  if (token.revoked) return 'revoked'
  if (token.expiresAtMs <= nowMs) return 'expired'
  return token.usesLeft === 0 ? 'spent' : 'valid'
}

const eventView = (event: ClusterEvent): EventView => ({
  index: event.index,
  at: isoTime(event.atMs),
  subject: event.subject,
  verb: event.verb,
  text: event.text,
})

/** Workload, pod and volume events belong to a namespace. A namespace-scoped caller sees only those of its own. */
const isVisible = ({ subject }: ClusterEvent, caller: Caller): boolean => {
  if (caller.namespace === null) return true
  const [, kind, name] = /^(workload|pod|volume)\/(.+)$/.exec(subject) ?? []
  return name !== undefined && isOwn(name, caller) && !(kind === 'volume' && isVolumeHiddenFrom(caller, name))
}

/** A gap in the retained events is reported as an event, so that clients notice it. */
export async function* eventsView(
  watched: AsyncIterable<ClusterEvent | Gap>,
  { nowMs, caller }: { nowMs(): number; readonly caller: Caller },
): AsyncGenerator<EventView> {
  for await (const item of watched) {
    if (!('type' in item)) {
      if (isVisible(item, caller)) yield eventView(item)
    } else
      yield {
        index: item.fromIndex,
        at: isoTime(nowMs()),
        subject: 'events',
        verb: 'gap',
        text: `events from index ${item.fromIndex} on are no longer kept`,
      }
  }
}
