/**
 * `docker events`: streams the events of containers, images, networks, volumes, services and nodes, as one JSON object
 * per line.
 */
import type { RowChange } from '../../../../scheduler/index.ts'
import { isOwn } from '../../../api/requests/access.ts'
import type { ApiRequest, Caller } from '../../../api/requests/request.ts'
import { type Route, route } from '../../../api/requests/route.ts'
import { Failure } from '../../../diagnostics/errors.ts'
import type { DockerDeps } from '../protocol/deps.ts'
import { hasLabels, requestFilter } from '../protocol/filters.ts'
import { instantOf } from '../protocol/parameters.ts'
import { clientApiOf } from '../protocol/versions.ts'
import { verbEvents } from './verbs.ts'
import { type DockerEvent, eventAt, eventsOf, NANOS_PER_MS, type Removed } from './view-events.ts'

/**
 * A timer longer than about 24 days would fire at once. For a later `until`, the first event after that time ends the
 * stream instead.
 */
const DELAY_MS_MAX = 2 ** 31 - 1

type Matches = (event: DockerEvent, values: readonly string[]) => boolean

const isActor =
  (type: DockerEvent['Type']): Matches =>
  ({ Type, Actor: { ID, Attributes } }, values) =>
    Type === type && values.some(text => ID.startsWith(text) || Attributes.name === text)

/** The filter for object types that have no events here. */
const never: Matches = () => false

const FILTERS: Readonly<Record<string, Matches>> = {
  container: isActor('container'),
  service: isActor('service'),
  node: isActor('node'),
  type: ({ Type }, values) => values.includes(Type),
  scope: ({ scope }, values) => values.includes(scope),
  // `health_status` matches both `health_status: healthy` and `health_status: unhealthy`.
  event: ({ Action }, values) => values.includes(Action) || values.includes(Action.split(':')[0]!),
  image: ({ Type, Actor: { ID, Attributes } }, values) => {
    const { image = '' } = Type === 'image' ? { image: Attributes.name } : Attributes
    const names = [image, image.split(':')[0], ...(Type === 'image' ? [ID] : [])]
    return values.some(value => names.includes(value))
  },
  label: ({ Actor }, values) => hasLabels(Actor.Attributes, values),
  config: never,
  daemon: never,
  network: isActor('network'),
  plugin: never,
  secret: never,
  volume: isActor('volume'),
}

type Selection = {
  matches(event: DockerEvent): boolean
  readonly sinceMs: number | null
  readonly untilMs: number | null
}

export const eventRoutes = ({ gateway, clock }: DockerDeps): readonly Route[] => {
  /** Collects the removed workloads, because past events refer to containers that no longer exist. */
  const readRemoved = async (removed: Removed, signal: AbortSignal): Promise<void> => {
    for await (const change of gateway.changes({ fromIndex: 0, follow: false, signal }))
      if (!('type' in change) && change.table === 'workload' && change.after === null)
        removed.set(change.before!.spec.name, { workload: change.before!, hasPod: false })
  }

  /** Streams the events. With `until`, the stream ends at that time even if no event occurs. */
  async function* read(
    { caller, signal }: ApiRequest,
    textOf: EventForm['textOf'],
    { matches, sinceMs, untilMs }: Selection,
  ): AsyncGenerator<string> {
    const deadline = new AbortController()
    const removed: Removed = new Map()
    const nowMs = clock.wallMs()
    const follow = untilMs === null || untilMs > nowMs
    const isTimed = untilMs !== null && follow && untilMs - nowMs <= DELAY_MS_MAX
    const cancel = isTimed ? clock.after(untilMs - nowMs, () => deadline.abort()) : null
    const entries = gateway.entries({
      fromIndex: sinceMs === null ? gateway.state().index + 1 : 0,
      follow,
      signal: AbortSignal.any([signal, deadline.signal]),
    })
    try {
      if (sinceMs !== null) await readRemoved(removed, signal)
      for await (const entry of entries) {
        if ('type' in entry) throw tooSlow()
        const state = gateway.state()
        const events = [
          ...verbEvents(state, entry)
            .filter(({ workload }) => workload === null || isOwn(workload, caller))
            .map(({ event, atMs }) => eventAt(event, atMs)),
          ...entry.changes
            .filter(change => isVisible(change, caller))
            .flatMap(change => eventsOf(state, change, removed)),
        ]
        for (const event of events) {
          const atMs = event.timeNano / NANOS_PER_MS
          if (sinceMs !== null && atMs < sinceMs) continue
          if (untilMs !== null && atMs > untilMs) return
          const text = matches(event) ? textOf(event) : null
          if (text !== null) yield text
        }
      }
    } finally {
      cancel?.()
    }
  }
  return [
    route('GET', '/events', { role: 'viewer', scope: 'namespace' }, request => {
      const { contentType, textOf } = eventFormOf(request)
      return {
        status: 200,
        headers: { 'content-type': contentType },
        body: read(request, textOf, {
          matches: requestFilter(request, FILTERS),
          sinceMs: instantOf(request, 'since'),
          untilMs: instantOf(request, 'until'),
        }),
      }
    }),
  ]
}

/** Whether the caller may see the change. Nodes belong to no namespace, so namespace-scoped callers do not see them. */
const isVisible = (change: RowChange, caller: Caller): boolean => {
  switch (change.table) {
    case 'pod':
      return isOwn((change.after ?? change.before)!.workload, caller)
    case 'workload':
      return isOwn((change.after ?? change.before)!.spec.name, caller)
    case 'object':
      return isOwn((change.after ?? change.before)!.spec.name, caller)
    default:
      return caller.namespace === null
  }
}

/** The stream fails instead of skipping events, so that a client that caches a list knows to fetch it again. */
const tooSlow = (): Failure =>
  new Failure('E_BUSY', 'the client read too slowly, and the next events are no longer retained')

const LINES = 'application/x-ndjson'
/** JSON text sequences (RFC 7464), in which each record starts with the `RECORD` byte. */
const SEQUENCE = 'application/json-seq'
const RECORD = '\u001e'
const OFFERED = ['application/jsonl', LINES, SEQUENCE]

type EventForm = {
  readonly contentType: string
  /** Formats an event. Returns null if the client's API version does not have it. */
  textOf(event: DockerEvent): string | null
}

export const eventFormOf = (request: ApiRequest): EventForm => {
  const { isBelow, keepsFieldsOf } = clientApiOf(request)
  const accepted = (request.headers.accept ?? '').split(',').map(each => each.replace(/;.*$/s, '').trim())
  const isOld = keepsFieldsOf('1.52')
  const contentType = OFFERED.find(type => accepted.includes(type)) ?? (isOld ? 'application/json' : LINES)
  const start = contentType === SEQUENCE ? RECORD : ''
  return {
    contentType,
    textOf(event) {
      if (event.Type === 'image' && event.Action === 'create' && isBelow('1.46')) return null
      const { status: _status, id: _id, from: _from, ...rest } = event
      return `${start}${JSON.stringify(isOld ? event : rest)}\n`
    },
  }
}
