/**
 * The Event kind. The cluster's own events are not stored: they are derived from the recent log changes that each node
 * retains. Events that clients create are stored, and each write deletes a few expired ones.
 */
import type { State } from '../../../../../scheduler/index.ts'
import type { Json, JsonMap } from '../../../../api/manifests/json.ts'
import { ageOf, NAME } from '../../core/columns.ts'
import { type Column, type Kind, type KubernetesDeps, kindNames } from '../../core/kind.ts'
import type { KubernetesObject } from '../../core/object.ts'
import { storedKind } from '../../stored/stored-kind.ts'
import { cacheDeletedWorkloads } from '../workloads/deleted-workloads.ts'
import { logEventsOf } from './log-events.ts'

/** The time to live of an event, as in kube-apiserver. */
const TTL_MS = 3_600_000
const ENTRIES_READ_MAX = 10_000
/** The most expired events that one write deletes. */
const PRUNED_MAX = 2

export const eventKind = (deps: KubernetesDeps): Kind => {
  const { consensus, gateway, clock } = deps
  const stored = storedKind(deps, {
    ...kindNames('v1', 'Event', { shortNames: ['ev'] }),
    columns: COLUMNS,
  })
  const isExpired = ({ metadata }: KubernetesObject): boolean =>
    Date.parse(metadata.creationTimestamp ?? '') < clock.wallMs() - TTL_MS

  function* list(state: State, namespace: string | null): Generator<KubernetesObject> {
    cacheDeletedWorkloads(deps, state)
    const changes = consensus.changes()
    const entries = changes.from(changes.firstIndex, ENTRIES_READ_MAX)
    const written = [...stored.list(state, null)]
    const isListed = (event: KubernetesObject): boolean =>
      (namespace === null || event.metadata.namespace === namespace) && !isExpired(event)
    const oldestMs = clock.wallMs() - TTL_MS
    for (const entry of entries)
      if ((entry.changes[0]?.atMs ?? 0) >= oldestMs) yield* logEventsOf(state, entry).filter(isListed)
    yield* written.filter(isListed)
  }

  return {
    ...stored,
    list,
    get: (state, namespace, name) =>
      stored.get(state, namespace, name) ??
      [...list(state, namespace)].find(({ metadata }) => metadata.name === name) ??
      null,
    *changes(state, entry) {
      cacheDeletedWorkloads(deps, state)
      for (const after of logEventsOf(state, entry)) yield { before: null, after }
      yield* stored.changes(state, entry)
    },
    async put(input) {
      const warnings = await stored.put!(input)
      const old = [...stored.list(gateway.state(), null)].filter(isExpired).slice(0, PRUNED_MAX)
      for (const [position, object] of old.entries()) {
        // Each write needs its own request id.
        const request = { ...input.request, requestId: `${input.request.requestId}.old.${position}` }
        const { isDryRun } = input
        await stored.remove!({ request, object, graceSeconds: null, propagation: 'Background', isDryRun })
      }
      return warnings
    },
  }
}

type Event = {
  readonly involvedObject?: { readonly kind?: string; readonly name?: string; readonly fieldPath?: string }
  readonly source?: { readonly component?: string; readonly host?: string }
  readonly firstTimestamp?: string | null
  readonly lastTimestamp?: string | null
  readonly eventTime?: string | null
  readonly count?: number
}

const fieldsOf = (object: KubernetesObject): Event => object as unknown as Event
const firstTimeOf = (object: KubernetesObject): string | null | undefined =>
  fieldsOf(object).firstTimestamp ?? fieldsOf(object).eventTime
const text = (value: Json | undefined): string => (value === undefined || value === null ? '' : String(value))

const COLUMNS: readonly Column[] = [
  {
    name: 'Last Seen',
    cell: (object, nowMs) => ageOf(fieldsOf(object).lastTimestamp ?? firstTimeOf(object), nowMs),
  },
  { name: 'Type', cell: ({ type }) => text(type as Json) },
  { name: 'Reason', cell: ({ reason }) => text(reason as Json) },
  {
    name: 'Object',
    cell(object) {
      const { kind = '', name } = fieldsOf(object).involvedObject ?? {}
      return name === undefined ? kind.toLowerCase() : `${kind.toLowerCase()}/${name}`
    },
  },
  { name: 'Subobject', isWide: true, cell: object => fieldsOf(object).involvedObject?.fieldPath ?? '' },
  {
    name: 'Source',
    isWide: true,
    cell(object) {
      const { component = '', host } = fieldsOf(object).source ?? {}
      return host ? `${component}, ${host}` : component
    },
  },
  { name: 'Message', cell: ({ message }) => text(message as Json).trim() },
  { name: 'First Seen', isWide: true, cell: (object, nowMs) => ageOf(firstTimeOf(object), nowMs) },
  { name: 'Count', isWide: true, cell: ({ count }) => text((count as JsonMap[string]) ?? 1) },
  { ...NAME, isWide: true },
]
