/** The Event kind of `events.k8s.io/v1`: the same objects as in the core group, with some fields renamed. */
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import type { Kind } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'

/** Pairs of a field's name in the core group and its name in `events.k8s.io`. */
const RENAMED: readonly (readonly [core: string, own: string])[] = [
  ['involvedObject', 'regarding'],
  ['message', 'note'],
  ['reportingComponent', 'reportingController'],
  ['source', 'deprecatedSource'],
  ['firstTimestamp', 'deprecatedFirstTimestamp'],
  ['lastTimestamp', 'deprecatedLastTimestamp'],
  ['count', 'deprecatedCount'],
]

const OWN_NAMES = new Map(RENAMED)
const CORE_NAMES = new Map(RENAMED.map(([core, own]) => [own, core]))

const renamed = (
  object: KubernetesObject,
  apiVersion: string,
  names: ReadonlyMap<string, string>,
): KubernetesObject => {
  const fields = Object.entries(object).map(([name, value]) => [names.get(name) ?? name, value])
  return { ...(Object.fromEntries(fields) as KubernetesObject), apiVersion }
}

const toOwn = (event: KubernetesObject): KubernetesObject =>
  renamed({ eventTime: null, ...event }, 'events.k8s.io/v1', OWN_NAMES)

/** Converts an event to the core group, whose clients expect `involvedObject` and `lastTimestamp` to be set. */
const toCore = (event: KubernetesObject): KubernetesObject => {
  const core = renamed(event, 'v1', CORE_NAMES)
  const { lastObservedTime, count } = (event.series ?? {}) as JsonMap
  const { involvedObject = {} as Json, lastTimestamp = event.eventTime ?? null } = core
  return {
    ...core,
    involvedObject,
    lastTimestamp: lastObservedTime ?? lastTimestamp,
    ...(count === undefined ? {} : { count }),
  } as KubernetesObject
}

/** `core` is the Event kind of the core group. */
export const eventsV1 = (core: Kind): Kind => {
  const own = (event: KubernetesObject | null): KubernetesObject | null => event && toOwn(event)
  return {
    ...core,
    group: 'events.k8s.io',
    columns: core.columns.map(column => ({
      ...column,
      cell: (event, nowMs) => column.cell(toCore(event), nowMs),
    })),
    *list(state, namespace) {
      for (const event of core.list(state, namespace)) yield toOwn(event)
    },
    get: (state, namespace, name) => own(core.get(state, namespace, name)),
    *changes(state, entry) {
      for (const { before, after } of core.changes(state, entry))
        yield { before: own(before), after: own(after) }
    },
    put: input =>
      core.put!({ ...input, document: toCore(input.document), before: input.before && toCore(input.before) }),
    remove: input => core.remove!({ ...input, object: toCore(input.object) }),
  }
}
